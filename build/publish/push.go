package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"oras.land/oras-go/v2"
	"oras.land/oras-go/v2/errdef"
	"oras.land/oras-go/v2/registry"
)

// push uploads the artifacts, and then tags them in order. If one conflicts with a published version, it tags none.
func (d destination) push(ctx context.Context, artifacts []artifact, progress io.Writer) error {
	var untagged []artifact
	for _, a := range artifacts {
		fmt.Fprintln(progress, "uploading", d.reference(a))
		if err := oras.CopyGraph(ctx, a.store, d.repository(a.name), a.root, oras.DefaultCopyGraphOptions); err != nil {
			return fmt.Errorf("upload %s: %w", d.reference(a), d.withAdvice(err))
		}

		published, err := d.isPublished(ctx, a)
		if err != nil {
			return err
		}
		if published {
			continue
		}

		if err := d.checkSortable(ctx, a); err != nil {
			return err
		}
		untagged = append(untagged, a)
	}

	for _, a := range untagged {
		if err := d.repository(a.name).Tag(ctx, a.root, a.tag); err != nil {
			return fmt.Errorf("tag %s: %w", d.reference(a), d.withAdvice(err))
		}
	}
	return nil
}

// isPublished reports whether the artifact has its tag. It fails if other content has it, because nodes cache images by tag.
func (d destination) isPublished(ctx context.Context, a artifact) (bool, error) {
	existing, err := d.repository(a.name).Resolve(ctx, a.tag)
	if errors.Is(err, errdef.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("look up %s: %w", d.reference(a), d.withAdvice(err))
	}

	if existing.Digest != a.root.Digest {
		return false, fmt.Errorf("%s already exists with different content, perhaps from another ARCH, Go version or Git remote. "+
			"No tag was changed. Add a commit, or set a higher VERSION", d.reference(a))
	}
	return true, nil
}

// checkSortable refuses a chart whose version differs from a published one only in build metadata.
// Helm would choose either, so a recovery could install the older server.
func (d destination) checkSortable(ctx context.Context, a artifact) error {
	if !strings.HasPrefix(a.name, chartFolder) {
		return nil
	}

	tags, err := registry.Tags(ctx, d.repository(a.name))
	if err != nil && !hasStatus(err, http.StatusNotFound) {
		return fmt.Errorf("list the versions of %s: %w", a.name, d.withAdvice(err))
	}

	version, _, _ := strings.Cut(a.tag, "_") // in a tag, _ starts the build metadata
	for _, tag := range tags {
		if other, _, _ := strings.Cut(tag, "_"); other == version {
			return fmt.Errorf("%s has the same version number as the published %s, so Helm cannot tell which is newer. "+
				"No tag was changed. Add a commit in a full clone, or set a higher VERSION", d.reference(a), tag)
		}
	}
	return nil
}
