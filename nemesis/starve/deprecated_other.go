//go:build !linux

package starve

import "errors"

var errNoAffinity = errors.New("only Linux can bind threads to processors")

func affinity(int) (CPUs, error)  { return nil, errNoAffinity }
func setAffinity(int, CPUs) error { return errNoAffinity }
func yields(int) error            { return errNoAffinity }
