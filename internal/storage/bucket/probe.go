package bucket

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"
)

const probeTimeout = 15 * time.Second

// Probe writes, reads, lists and deletes a small object below the prefix, within 15 seconds.
// A failure to delete is only a warning, because locked buckets and tokens that cannot delete still keep backups.
func (b *Bucket) Probe(ctx context.Context) (warnings []string, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, probeTimeout, &causeError{ErrUnavailable,
		fmt.Sprintf("no response from %s within %v; check the endpoint's address, "+
			"and make sure that firewalls and network policies allow the connection", b.endpoint.Host, probeTimeout)})
	defer cancel()

	content := rand.Text()
	key := b.Prefix() + "strongroom-probe-" + content[:10]
	if err := b.Put(ctx, key, strings.NewReader(content), int64(len(content))); err != nil {
		return nil, err
	}

	err = b.findProbe(ctx, key, content)
	deleteErr := b.Delete(ctx, key)
	if err != nil {
		return nil, err
	}
	if deleteErr != nil {
		warnings = append(warnings, fmt.Sprintf("A test object could not be deleted from the bucket, "+
			"so old snapshots may accumulate unless a lifecycle rule expires them: %v", deleteErr))
	}
	return warnings, nil
}

func (b *Bucket) findProbe(ctx context.Context, key, content string) error {
	got, err := b.ReadAll(ctx, key, int64(len(content))+1)
	differs := err == nil && string(got) != content
	if errors.Is(err, ErrNotFound) || differs {
		return fmt.Errorf("read %s: %w", b.URL(key), &causeError{ErrRefused, "a test object was just written, " +
			"but was missing or different when read back; check the endpoint and any proxy in front of it"})
	}
	if err != nil {
		return err
	}

	// A policy may allow listing only the exact prefix, so send the same request as a catalog.
	for object, err := range b.List(ctx, b.Prefix()) {
		if err != nil {
			return err
		}
		if object.Key == key {
			return nil
		}
	}
	return fmt.Errorf("list %s: %w", b.URL(b.Prefix()), &causeError{ErrRefused, "a test object was just written, " +
		"but the bucket does not list it; check that the endpoint does not contain the bucket's name"})
}
