//go:build cgo

package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/openbao/go-kms-wrapping/plugin/v2"
	wrapping "github.com/openbao/go-kms-wrapping/v2"
)

// exitTimeout bounds the wait for a library that hangs.
const exitTimeout = 3 * time.Second

func main() {
	// A crash in the vendor's library must not write the PIN to a core file.
	_ = syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{})

	libs := new(libraries)
	exitOnSIGTERM(libs)
	plugin.Serve(&plugin.ServeOpts{WrapperFactoryFunc: func() wrapping.Wrapper { return &wrapper{libraries: libs} }})
}

// exitOnSIGTERM waits for the call in flight. SoftHSM rewrites the token's file at each login, and an interruption destroys the token.
func exitOnSIGTERM(libs *libraries) {
	terminated, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	signal.Ignore(syscall.SIGPIPE) // standard error is a pipe to the server, which may be gone
	context.AfterFunc(terminated, func() {
		time.AfterFunc(exitTimeout, func() { os.Exit(1) })
		libs.mu.Lock() // never unlocked, so that no further call starts
		os.Exit(0)
	})
}
