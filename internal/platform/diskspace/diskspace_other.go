//go:build !linux

package diskspace

import "errors"

// Of is not supported on this system.
func Of(string) (Space, error) { return Space{}, errors.ErrUnsupported }
