package apiproxy

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/diskcache"
	"github.com/strongroom/strongroom/internal/agent/lease"
	"github.com/strongroom/strongroom/internal/agent/remote"
)

// recordPrefix is what the names of recordPrefix begin with in the file that outlives the agent.
const recordPrefix = "answer/"

func (e *entry) recordName() string { return recordName(e.key) }

func recordName(key string) string { return fmt.Sprintf("%s%x", recordPrefix, key) }

// owningToken is the token that an answer is good as long as: the one in it, or that of the request.
func (e *entry) owningToken() string {
	if e.issuedToken != "" {
		return e.issuedToken
	}
	return e.Token
}

// attachDiskCache takes over what the last agent left in a file. It is called before requests come.
func (c *cache) attachDiskCache(file *diskcache.File) {
	c.diskCache, c.restoring = file, map[string]chan struct{}{}
	for _, name := range file.InheritedNames(recordPrefix) {
		if key, err := hex.DecodeString(strings.TrimPrefix(name, recordPrefix)); err == nil {
			c.restoring[string(key)] = make(chan struct{})
		}
	}
}

// lookup is what is remembered for a key, or nil. It waits while the server is asked about an answer from before a restart:
// another request would be lent the same thing twice.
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

// restore brings back what was remembered before a restart.
func (c *cache) restore() {
	for key, checked := range c.restoring {
		var a cachedResponse
		if !c.diskCache.GetInherited(recordName(key), &a) {
			close(checked)
			continue
		}
		go c.restoreEntry(key, a, sync.OnceFunc(func() { close(checked) })) // ends with the answer, or with the gateway
	}
}

// restoreEntry serves an answer again once the server has confirmed that it is still good. It calls asked after the first try.
func (c *cache) restoreEntry(key string, a cachedResponse, markChecked func()) {
	defer markChecked()
	secret, err := api.ParseSecret(bytes.NewReader(a.Body))
	if err != nil {
		return
	}
	ctx, e := newEntry(a, secret)
	defer e.cancel()
	e.key = key
	client, err := remote.CloneWith(c.client, e.Namespace, e.owningToken())
	if err != nil {
		return
	}
	record := lease.Record{Secret: secret, At: e.At}
	backoff := remote.Backoff{Min: lease.MaxRetryDelay / 10, Max: lease.MaxRetryDelay}
	for err = record.Resume(c.ctx, client); err != nil; err = record.Resume(c.ctx, client) {
		if errors.Is(err, lease.ErrExpired) {
			c.logger.Debug("forgetting what was lent before the start", "path", e.Path, "error", err)
			c.diskCache.Delete(e.recordName())
			return
		}
		markChecked()
		if !remote.Sleep(c.ctx, backoff.Next()) {
			return
		}
	}
	if !c.has(func(other *entry) bool { return other.key == key }) { // it was not asked for meanwhile
		c.add(e)
		markChecked()
		c.renew(ctx, e, secret)
	}
}
