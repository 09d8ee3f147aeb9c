//go:build !linux

package diagnose

import "errors"

func clockSynchronized() (bool, error) { return false, errors.ErrUnsupported }
