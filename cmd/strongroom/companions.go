//go:build !serveronly

package main

import (
	"context"
	"os"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/kubectl"
	"github.com/strongroom/strongroom/internal/csi"
	"github.com/strongroom/strongroom/internal/injector"
	"github.com/strongroom/strongroom/internal/server"
)

// companions returns the subcommands that deliver secrets to workloads.
func companions() map[string]cli.Program {
	process := csi.Process{Version: server.Version, Stdout: os.Stdout, Stderr: os.Stderr}
	return map[string]cli.Program{
		"agent":        func(ctx context.Context, args []string) int { return agent.Main(ctx, args, os.Stdout, os.Stderr) },
		"proxy":        func(ctx context.Context, args []string) int { return agent.Proxy(ctx, args, os.Stdout, os.Stderr) },
		"csi-driver":   func(ctx context.Context, args []string) int { return csi.Driver(ctx, args, process) },
		"csi-provider": func(ctx context.Context, args []string) int { return csi.Provider(ctx, args, process) },
		"injector": func(ctx context.Context, args []string) int {
			return injector.Main(ctx, args, os.LookupEnv, os.Stdout, os.Stderr)
		},
		"kubectl": func(ctx context.Context, args []string) int {
			login := func() (*api.Client, error) { return cli.CurrentClient(cli.ProcessIO()) }
			return kubectl.Main(ctx, args, kubectl.IO{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv, Login: login})
		},
	}
}
