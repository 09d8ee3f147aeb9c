//go:build !linux

package trust

import (
	"context"
	"syscall"
)

func setTCPUserTimeout(context.Context, string, string, syscall.RawConn) error { return nil }
