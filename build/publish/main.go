// Command publish pushes the images from build/image, and charts that name them, to an OCI registry.
// It prints their references with digests. It uses the login that Helm or Docker has stored.
//
//	go run ./build/publish -version 0.1.0 -registry ghcr.io/OWNER
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/Masterminds/semver/v3"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "publish:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	flags := flag.NewFlagSet("publish", flag.ContinueOnError)
	flags.SetOutput(stderr)
	version := flags.String("version", "", "`version` of the images")
	prefix := flags.String("registry", "", "`HOST/OWNER` to push to")
	images := flags.String("images", "dist", "`directory` with the images' archives")
	plainHTTP := flags.Bool("plain-http", false, "connect without TLS. On loopback, this is detected")
	check := flags.Bool("check", false, "only check the flags, and that the registry accepts uploads")
	if err := flags.Parse(args); err != nil {
		return err
	}

	if flags.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q; see -h", flags.Arg(0))
	}
	if v, err := semver.StrictNewVersion(*version); err != nil || v.Metadata() != "" {
		return fmt.Errorf("VERSION %q is not a version like 1.2.3 or 1.2.3-rc.1", *version)
	}

	dest, err := connect(ctx, *prefix, *plainHTTP)
	if err != nil {
		return err
	}
	if err := dest.checkPush(ctx); err != nil {
		return err
	}
	if *check {
		return nil
	}

	artifacts, err := loadArtifacts(ctx, dest, *images, *version)
	if err != nil {
		return err
	}
	if err := dest.push(ctx, artifacts, stderr); err != nil {
		return err
	}

	for _, a := range artifacts {
		fmt.Fprintf(stdout, "%s@%s\n", dest.reference(a), a.root.Digest)
	}
	fmt.Fprintf(stderr, "To install, follow docs/guides/install.md with CHARTS=oci://%s/charts\n", dest.prefix())
	if dest.plainHTTP {
		fmt.Fprintln(stderr, "This registry has no TLS, so Helm needs --plain-http, and the nodes must allow HTTP for it.")
	}

	dest.reportAnonymousPulls(ctx, artifacts, stderr)
	return nil
}
