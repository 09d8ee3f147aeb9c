package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"oras.land/oras-go/v2/errdef"
	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/retry"
)

// checkPush uploads a tiny blob to each repository. A valid login does not show that the registry accepts their names.
// The upload also creates a repository on Quay, which denies all reads until then.
func (d destination) checkPush(ctx context.Context) error {
	for _, c := range components {
		if err := d.pushEmptyBlob(ctx, c.image); err != nil {
			return d.withAdvice(err)
		}
	}

	for _, c := range components {
		err := d.pushEmptyBlob(ctx, chartFolder+c.chart)
		if hasStatus(err, http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound) {
			return fmt.Errorf("%w. Your login works for the images. Docker Hub allows no nested paths, so use another registry, "+
				"such as ghcr.io or quay.io. Elsewhere, create that repository, and let your user push to it", err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (d destination) pushEmptyBlob(ctx context.Context, name string) error {
	blob := ocispec.DescriptorEmptyJSON
	if err := d.repository(name).Blobs().Push(ctx, blob, bytes.NewReader(blob.Data)); err != nil {
		return fmt.Errorf("cannot push to %s/%s: %w", d.prefix(), name, err)
	}
	return nil
}

// reportAnonymousPulls says whether nodes need a login. Hosted registries make a new repository private.
func (d destination) reportAnonymousPulls(ctx context.Context, artifacts []artifact, out io.Writer) {
	d.client = &auth.Client{Client: retry.DefaultClient}

	var failures []string
	for _, a := range artifacts {
		_, manifest, err := d.repository(a.name).FetchReference(ctx, a.tag)
		switch {
		case err == nil:
			manifest.Close()
		case isDenied(err), errors.Is(err, errdef.ErrNotFound):
			failures = append(failures, d.reference(a))
		default:
			failures = append(failures, fmt.Sprintf("%s (%v)", d.reference(a), err))
		}
	}

	if len(failures) == 0 {
		fmt.Fprintln(out, "The images and charts can be pulled without a login.")
		return
	}
	fmt.Fprintf(out, "Warning: these cannot be pulled without a login, so an installation needs one:\n  %s\n"+
		"Make them public in the registry's settings. Otherwise Helm needs a login for the charts, and the nodes need a "+
		"pull secret for the images: see docs/guides/install.md#publish\n",
		strings.Join(failures, "\n  "))
}
