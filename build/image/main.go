// Command image builds the container images of the server and of the operator, without a container engine and without a
// registry: it compiles both programs, takes busybox and the CA certificates from Debian or Ubuntu, and writes OCI
// archives that `ctr images import`, `k3s ctr images import` and `podman load` take (`docker load` where Docker keeps
// its images in containerd), with a list of what is in them (SPDX) beside each. The same commit, origin and packages give the same bytes.
//
// NAME-VERSION.tar has the version as its only tag. NAME.tar also has the tag of -alias, so podman and skopeo need oci-archive:FILE:TAG.
//
//	go run ./build/image -version 0.1.0 -arch amd64,arm64 -out dist
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"github.com/strongroom/strongroom/build/program"
	"github.com/strongroom/strongroom/build/sbom"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	o, err := parse(os.Args[1:], os.Stderr)
	if err == nil {
		err = o.build(ctx, os.Stdout)
	}
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
}

// options are the flags.
type options struct {
	version       string
	alias         string
	architectures []string
	out           string
	programs      string // folder that keeps what was compiled; "": none
	rootfs        bool
}

func parse(args []string, stderr io.Writer) (options, error) {
	var o options
	var architectures string
	flags := flag.NewFlagSet("image", flag.ContinueOnError)
	flags.SetOutput(stderr)
	flags.StringVar(&o.version, "version", "", "`version` of the binaries, and tag of the images")
	flags.StringVar(&o.alias, "alias", "", "second `tag` of the images, in the archives that have no version in their names")
	flags.StringVar(&architectures, "arch", "amd64,arm64", "`architectures` to build for, separated by commas")
	flags.StringVar(&o.out, "out", "dist", "`directory` to write to")
	flags.StringVar(&o.programs, "programs", "", "`directory` that caches the binaries, so that the next run links only the binaries that have changed")
	flags.BoolVar(&o.rootfs, "rootfs", false, "write each image's files to a plain tar file instead of building the image. Supports only one architecture. The Dockerfile uses this flag")
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	o.architectures = strings.Split(architectures, ",")
	slices.Sort(o.architectures)
	for _, arch := range o.architectures {
		if arch != "amd64" && arch != "arm64" {
			return o, fmt.Errorf("-arch %q is not amd64 or arm64", arch)
		}
	}
	switch {
	case o.version == "":
		return o, errors.New("a version is required, such as -version 0.1.0")
	case flags.NArg() > 0:
		return o, fmt.Errorf("unexpected argument %q; see -h", flags.Arg(0))
	case len(slices.Compact(slices.Clone(o.architectures))) != len(o.architectures):
		return o, fmt.Errorf("-arch %s lists an architecture twice", architectures)
	case o.rootfs && len(o.architectures) != 1:
		return o, errors.New("-rootfs supports only one architecture: choose it with -arch")
	}
	return o, nil
}

// contents is what was made for one image.
type contents struct {
	kind
	images   map[string]v1.Image // by architecture
	programs []program.Program
	debs     []deb
}

// build makes both images and says on progress what it wrote.
func (o options) build(ctx context.Context, progress io.Writer) error {
	src, err := program.Find(ctx, o.version)
	if err != nil {
		return err
	}

	osRelease, _ := os.ReadFile("/etc/os-release") // a system without it is not Ubuntu
	debs := map[string]packages{}
	for _, arch := range o.architectures {
		debs[arch], err = fetchPackages(ctx, progress, arch, ubuntuSources(string(osRelease), arch))
		if err != nil {
			return err
		}
	}

	if err := os.MkdirAll(o.out, 0o755); err != nil {
		return err
	}
	programs := o.programs
	if programs == "" {
		if programs, err = os.MkdirTemp("", "strongroom-image-"); err != nil {
			return err
		}
		defer os.RemoveAll(programs)
	}
	serverKind, operatorKind := kinds()
	server, operator := &contents{kind: serverKind, images: map[string]v1.Image{}}, &contents{kind: operatorKind, images: map[string]v1.Image{}}
	for _, arch := range o.architectures {
		fmt.Fprintf(progress, "compiling for linux/%s\n", arch)
		if err := o.buildArch(ctx, src, arch, filepath.Join(programs, arch), debs[arch], server, operator); err != nil {
			return err
		}
	}
	return errors.Join(o.write(ctx, progress, src, server), o.write(ctx, progress, src, operator))
}

// buildArch adds the images of one architecture to server and operator.
func (o options) buildArch(ctx context.Context, src program.Source, arch, dir string, debs packages, server, operator *contents) error {
	serverSystem, err := debs.serverSystem()
	if err != nil {
		return err
	}
	operatorSystem, err := debs.system(operatorPasswd, operatorGroup)
	if err != nil {
		return err
	}

	programs, err := src.Compile(ctx, "linux", arch, dir, "strongroom", "strongroom-operator")
	if err != nil {
		return err
	}

	serverFiles, err := serverLayer(ctx, src, programs[0])
	if err != nil {
		return err
	}
	operatorFiles, err := programLayer(ctx, src, programs[1], "strongroom-operator")
	if err != nil {
		return err
	}
	server.programs, operator.programs = append(server.programs, programs[0]), append(operator.programs, programs[1])
	server.debs, operator.debs = append(server.debs, debs.busybox, debs.certificates), append(operator.debs, debs.certificates)
	if server.images[arch], err = server.image(arch, o.version, src, serverSystem, serverFiles); err != nil {
		return err
	}
	operator.images[arch], err = operator.image(arch, o.version, src, operatorSystem, operatorFiles)
	return err
}

// write writes one image's archives and SBOM.
func (o options) write(ctx context.Context, progress io.Writer, src program.Source, c *contents) error {
	unversioned := filepath.Join(o.out, c.name+".tar")
	if o.rootfs {
		return writeRootFS(ctx, unversioned, c.images[o.architectures[0]])
	}

	index := index(c.images, o.architectures, src.Annotations())
	digest, err := index.Digest()
	if err != nil {
		return err
	}
	native := cmp.Or(c.images[runtime.GOARCH], c.images[o.architectures[0]])

	versioned := filepath.Join(o.out, c.name+"-"+o.version+".tar")
	tags := []string{o.version}
	if err := writeArchive(versioned, index, native, c.name, tags); err != nil {
		return err
	}
	fmt.Fprintf(progress, "%s: %s:%s for %s, %s\n", versioned, c.name, o.version, strings.Join(o.architectures, " and "), digest)

	// Builds share the alias, so it belongs only in the file that each build replaces. At every start, K3s imports
	// all archives in the order of their names, which could move the alias back to an older build.
	if o.alias != "" && o.alias != o.version {
		tags = append(tags, o.alias)
	}
	if err := writeArchive(unversioned, index, native, c.name, tags); err != nil {
		return err
	}
	fmt.Fprintf(progress, "%s: the same image, as %s:%s\n", unversioned, c.name, strings.Join(tags, " and :"))

	bill, err := sbom.New(ctx, src, c.name+"-image", o.version, c.programs)
	if err != nil {
		return err
	}
	for _, d := range c.debs {
		bill.AddDeb(d.describe())
	}
	return bill.Write(filepath.Join(o.out, c.name+".spdx.json"))
}
