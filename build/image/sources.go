package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
)

// fetchPackages gets one architecture's packages from the machine's apt sources, or else from the sources.list in fallback, if any.
func fetchPackages(ctx context.Context, progress io.Writer, arch, fallback string) (packages, error) {
	debs, machineErr := fetchFrom(ctx, arch, "")
	if machineErr == nil || fallback == "" || ctx.Err() != nil {
		return debs, machineErr
	}

	fmt.Fprintf(progress, "this machine's apt sources did not provide the packages for %s; trying:\n%s", arch, fallback)
	debs, err := fetchFrom(ctx, arch, fallback)
	if err != nil {
		return packages{}, errors.Join(machineErr, err)
	}
	return debs, nil
}

// Derivatives such as Linux Mint set this too.
var ubuntuCodename = regexp.MustCompile(`(?m)^UBUNTU_CODENAME="?([a-z]+)"?$`)

// ubuntuSources returns a sources.list with Ubuntu's archive for arch, or "" if osRelease describes another distribution.
// Ubuntu has separate archives for amd64 and arm64, and a machine's sources name only one.
func ubuntuSources(osRelease, arch string) string {
	codename := ubuntuCodename.FindStringSubmatch(osRelease)
	if codename == nil {
		return ""
	}

	archive := "http://archive.ubuntu.com/ubuntu"
	if arch == "arm64" {
		archive = "http://ports.ubuntu.com/ubuntu-ports"
	}

	var sources strings.Builder
	for _, pocket := range []string{"", "-updates", "-security"} {
		fmt.Fprintf(&sources, "deb [signed-by=/usr/share/keyrings/ubuntu-archive-keyring.gpg] %s %s%s main\n", archive, codename[1], pocket)
	}
	return sources.String()
}
