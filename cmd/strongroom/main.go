// Command strongroom is the server and its command line in one binary. Called
// as vault it is the same program, and called as kubectl-strongroom the plugin of
// kubectl. The container image also links pkill and pgrep to it.
package main

import (
	"context"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/strongroom/strongroom/internal/agent/pkill"
	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/commands"
	"github.com/strongroom/strongroom/internal/kube/tlssecret"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/server"
	"github.com/strongroom/strongroom/internal/server/diagnose"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
)

// maxJWKBits is OpenSSL's limit for RSA keys. go-jose's default of 4096 would lock out the users of an issuer with a larger key.
const maxJWKBits = 16384

func main() {
	jose.MaxRSAModulusBits = maxJWKBits

	if name := filepath.Base(os.Args[0]); name == "pkill" || name == "pgrep" {
		os.Exit(pkill.Main(name, os.Args[1:], os.Stdout, os.Stderr))
	}
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	ctx, cancel := context.WithCancel(context.Background())
	go heed(signals, cancel, os.Exit)
	build := cli.Build{API: sys.APIVersion, Version: server.Version, Revision: server.Revision, Date: server.BuildDate}
	programs := companions()
	if isPlugin(os.Args[0]) {
		os.Exit(programs["kubectl"](ctx, os.Args[1:]))
	}
	programs["server"] = func(ctx context.Context, args []string) int { return server.Main(ctx, args, os.Stdout, os.Stderr) }
	programs["diagnose"] = func(ctx context.Context, args []string) int { return diagnose.Main(ctx, args, os.Stdout, os.Stderr) }
	programs["tls"] = func(ctx context.Context, args []string) int {
		return tlssecret.Main(ctx, server.BuildDate, args, os.Stdout, os.Stderr)
	}
	for _, name := range []string{"server", "injector", "csi-driver", "csi-provider"} { // the agent and the proxy do this themselves
		programs[name] = surviveClosedLog(programs[name])
	}
	process := cli.ProcessIO()
	process.UnwrapOldSeal, process.UnwrapUnsealKey = sealconfig.UnwrapOldSeal, sealconfig.UnwrapUnsealKey
	process.DryRunTakeover = diagnose.DryRunTakeover
	os.Exit(cli.Run(ctx, os.Args, process, commands.Table(build), programs))
}

// surviveClosedLog keeps a daemon running when the reader of its output exits. Its writes then fail, so an audit device on stdout fails closed.
// Unlike signal.Ignore, Notify is not inherited by child processes.
func surviveClosedLog(daemon cli.Program) cli.Program {
	return func(ctx context.Context, args []string) int {
		signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
		return daemon(ctx, args)
	}
}

// isPlugin tells whether the program is called as kubectl calls its plugins.
func isPlugin(name string) bool {
	name = strings.TrimSuffix(filepath.Base(name), ".exe")
	return name == "kubectl-strongroom" || name == "kubectl_strongroom"
}

// termGap is how long another SIGTERM is the same request as the first: the preStop hook of charts sends one, and the kubelet its own right after.
const termGap = 3 * time.Second

// heed has the program end by itself at the first signal, and at once, with code 1, at another: a second interrupt is a person who does not want
// to wait, and so is a SIGTERM that comes after termGap.
func heed(signals <-chan os.Signal, cancel func(), exit func(code int)) {
	<-signals
	first := time.Now()
	cancel()
	for s := range signals {
		if s == os.Interrupt || time.Since(first) >= termGap {
			exit(1)
			return
		}
	}
}
