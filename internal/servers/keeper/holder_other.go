//go:build !linux

package keeper

import (
	"errors"
	"net/netip"
)

func addAddress(netip.Addr) error { return errors.ErrUnsupported }
