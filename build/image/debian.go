package main

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/build/program"
	"github.com/strongroom/strongroom/build/sbom"
)

// deb is one Debian package.
type deb struct {
	name, version, arch string
	distribution        string            // Debian or Ubuntu
	source              string            // name and version of its source package
	builtUsing          string            // sources of what is linked into it
	files               map[string][]byte // regular files by path, without the leading slash
}

// describe returns d's entry in an SBOM.
func (d deb) describe() sbom.Deb {
	licences := map[string]string{"busybox-static": "GPL-2.0-only", "ca-certificates": "MPL-2.0"}

	source := "from " + d.distribution + "'s source package " + d.source
	if d.builtUsing != "" {
		source += "; linked with: " + d.builtUsing
	}
	return sbom.Deb{Distribution: d.distribution, Name: d.name, Version: d.version, Arch: d.arch, Licence: licences[d.name], Source: source}
}

// unpack reads a package's description and its files.
func unpack(ctx context.Context, file string) (deb, error) {
	fields, err := program.Output(ctx, "", "dpkg-deb", "--show", "--showformat",
		"${Package}\n${Version}\n${Architecture}\n${source:Package} ${source:Version}\n${Built-Using}\n${Maintainer}\n.", file)
	if err != nil {
		return deb{}, err
	}
	lines := strings.Split(fields, "\n")
	d := deb{name: lines[0], version: lines[1], arch: lines[2], source: lines[3], builtUsing: lines[4], files: map[string][]byte{}}

	// Ubuntu replaces the maintainer even in packages that keep Debian's version.
	d.distribution = "Debian"
	if strings.Contains(lines[5], "ubuntu.com>") {
		d.distribution = "Ubuntu"
	}

	content, err := program.Capture(ctx, "", "dpkg-deb", "--fsys-tarfile", file)
	if err != nil {
		return deb{}, err
	}
	for archive := tar.NewReader(bytes.NewReader(content)); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return d, nil
		}
		if err != nil {
			return deb{}, fmt.Errorf("%s: %w", file, err)
		}
		if header.Typeflag != tar.TypeReg {
			continue
		}
		content, err := io.ReadAll(archive)
		if err != nil {
			return deb{}, fmt.Errorf("%s: %w", file, err)
		}
		d.files[strings.TrimPrefix(header.Name, "./")] = content
	}
}

// file returns the content of the first of paths that d has.
func (d deb) file(paths ...string) ([]byte, error) {
	for _, path := range paths {
		if content, ok := d.files[path]; ok {
			return content, nil
		}
	}
	return nil, fmt.Errorf("the package %s %s has no /%s", d.name, d.version, strings.Join(paths, " and no /"))
}

// certificates are the certificate authorities of the package ca-certificates,
// in one file, as update-ca-certificates makes it on a machine that trusts them
// all. The machine's own file is not taken: it may trust who the image must not.
func (d deb) certificates() ([]byte, error) {
	var bundle bytes.Buffer
	for _, path := range slices.Sorted(maps.Keys(d.files)) {
		if ok, _ := filepath.Match("usr/share/ca-certificates/mozilla/*.crt", path); ok {
			bundle.Write(bytes.TrimSpace(d.files[path]))
			bundle.WriteByte('\n')
		}
	}
	if bundle.Len() == 0 {
		return nil, fmt.Errorf("the package %s %s contains no certificates", d.name, d.version)
	}
	return bundle.Bytes(), nil
}
