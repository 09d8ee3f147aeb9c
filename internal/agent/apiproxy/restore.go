package apiproxy

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/diskcache"
	"github.com/strongroom/strongroom/internal/agent/lease"
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/base/timing"
)

const recordPrefix = "answer/"

func (e *entry) recordName() string { return recordName(e.key) }

func recordName(key string) string { return fmt.Sprintf("%s%x", recordPrefix, key) }

// owningToken returns the token whose lifetime limits the entry: the token in the response, or else the request's token.
func (e *entry) owningToken() string {
	if e.issuedToken != "" {
		return e.issuedToken
	}
	return e.Token
}

// attachDiskCache marks the responses from before the restart as being restored, so that lookup waits for them. It must be called before
// the first request.
func (c *cache) attachDiskCache(file *diskcache.File) {
	c.diskCache = file
	c.restoring = map[string]chan struct{}{}
	for _, name := range file.InheritedNames(recordPrefix) {
		if key, err := hex.DecodeString(strings.TrimPrefix(name, recordPrefix)); err == nil {
			c.restoring[string(key)] = make(chan struct{})
		}
	}
}

// lookup returns the entry for key, or nil. If the entry is being restored after a restart, lookup waits for the first attempt
// to validate it with the server. Without this wait, the request would be forwarded, and the server would issue a duplicate
// token or lease.
func (c *cache) lookup(ctx context.Context, key string) *entry {
	if checked := c.restoring[key]; checked != nil {
		select {
		case <-checked:
		case <-ctx.Done():
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	return c.entries[key]
}

func (c *cache) restore() {
	for key, checked := range c.restoring {
		var response cachedResponse
		found := c.diskCache.GetInherited(recordName(key), &response)
		if !found || renewalPath.MatchString(response.Path) { // old caches contain renewals
			c.diskCache.Delete(recordName(key))
			close(checked)
			continue
		}

		markChecked := sync.OnceFunc(func() { close(checked) })
		go c.restoreEntry(key, response, markChecked) // exits when the entry is dropped or the proxy stops
	}
}

// restoreEntry puts a response back in the cache once the server confirms that the response's token or lease is valid. It calls
// markChecked after its first attempt to ask the server, even if that attempt fails.
func (c *cache) restoreEntry(key string, response cachedResponse, markChecked func()) {
	defer markChecked()

	secret, err := api.ParseSecret(bytes.NewReader(response.Body))
	if err != nil {
		return
	}

	ctx, e := newEntry(response, secret)
	defer e.cancel()
	e.key = key

	client, err := remote.CloneWith(c.client, e.Namespace, e.owningToken())
	if err != nil {
		return
	}

	record := lease.Record{Secret: secret, At: e.At}
	var backoff time.Duration
	for {
		err := e.tryNamespaces(client, func(client *api.Client) error { return record.Resume(c.ctx, client) })
		if err == nil {
			break
		}
		if errors.Is(err, lease.ErrExpired) {
			c.logger.Debug("evicting a response that was cached before the restart", "path", e.Path, "error", err)
			c.diskCache.Delete(e.recordName())
			return
		}

		markChecked()
		backoff = timing.NextBackoff(backoff, lease.MaxRetryDelay/10, lease.MaxRetryDelay)
		if !timing.Sleep(c.ctx, remote.Jitter(backoff)) {
			return
		}
	}

	if c.find(func(other *entry) bool { return other.key == key }) != nil {
		return // a request has cached a newer response in the meantime
	}

	c.add(e)
	markChecked()
	c.renew(ctx, e, secret)
}
