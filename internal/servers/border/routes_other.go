//go:build !linux

package border

import "errors"

// Guard needs Linux.
func Guard(Rules) (*Border, error) { return nil, errors.ErrUnsupported }
