// Sample is a secrets engine or an auth method on Vault's SDK, for the tests in test/integration/plugins.
//
// The directory that -dir names stands for the outside world:
//
//	events   one line of JSON for each start, setup, request and cleanup
//	users/   one file for each credential that exists
//	fault    written by a test: the storage call at which the next matching request exits or waits
//	release  written by a test: lets a waiting request continue
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"sync"
	"time"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
	"github.com/hashicorp/vault/sdk/plugin"
)

var (
	dir     = flag.String("dir", "", "directory for events and credentials")
	isAuth  = flag.Bool("auth", false, "be an auth method, not a secrets engine")
	single  = flag.Bool("single", false, "serve one mount, without multiplexing")
	version = flag.String("version", "", "version to report")
	walAge  = flag.Duration("rollback-age", time.Nanosecond, "age at which unfinished work is rolled back")
)

func main() {
	flag.Parse()
	record(event{Kind: "start", Env: os.Environ()})
	serve := plugin.ServeMultiplex
	if *single {
		serve = plugin.Serve
	}
	if err := serve(&plugin.ServeOpts{BackendFactoryFunc: newBackend}); err != nil {
		log.Fatal(err)
	}
}

type backend struct {
	*framework.Backend

	mu     sync.Mutex
	config *string // cached, as most plugins cache their client

	// inUse has the users whose request is in flight or has succeeded. A real plugin relies on the age of its WAL entries instead.
	inUse sync.Map
}

func newBackend(ctx context.Context, conf *logical.BackendConfig) (logical.Backend, error) {
	b := &backend{}
	b.Backend = &framework.Backend{
		Help:           "A sample plugin.",
		BackendType:    logical.TypeLogical,
		RunningVersion: *version,
		PathsSpecial: &logical.Paths{
			Root:            []string{"admin", "admin/*"},
			Unauthenticated: []string{"login", "public", "public/+/key"},
		},
		Paths:             b.paths(),
		Secrets:           []*framework.Secret{{Type: "user", Renew: b.renewUser, Revoke: b.revokeUser}},
		WALRollback:       b.rollBackUser,
		WALRollbackMinAge: *walAge,
		PeriodicFunc:      b.periodic,
		InitializeFunc: func(context.Context, *logical.InitializationRequest) error {
			record(event{Kind: "initialize"})
			return nil
		},
		Clean:      func(context.Context) { record(event{Kind: "cleanup"}) },
		Invalidate: func(context.Context, string) { b.dropCache() },
	}
	if *isAuth {
		b.BackendType, b.AuthRenew = logical.TypeCredential, b.renewToken
	}
	record(event{Kind: "setup", Config: conf.Config})
	return b, b.Setup(ctx, conf)
}

// HandleRequest records the request, and injects the fault that a test has ordered for it.
func (b *backend) HandleRequest(ctx context.Context, req *logical.Request) (*logical.Response, error) {
	recordRequest(req)
	if f := takeFault(req); f != nil {
		req.Storage = &faultyStorage{Storage: req.Storage, fault: f}
	}
	resp, err := b.Backend.HandleRequest(ctx, req)
	record(event{Kind: "done", Operation: string(req.Operation), Path: req.Path})
	return resp, err
}

func (b *backend) periodic(ctx context.Context, req *logical.Request) error {
	return put(ctx, req.Storage, "data/periodic", "ran")
}

func (b *backend) dropCache() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.config = nil
}

// get returns "" for a key that does not exist.
func get(ctx context.Context, s logical.Storage, key string) (string, error) {
	entry, err := s.Get(ctx, key)
	if entry == nil {
		return "", err
	}
	return string(entry.Value), err
}

func put(ctx context.Context, s logical.Storage, key, value string) error {
	return s.Put(ctx, &logical.StorageEntry{Key: key, Value: []byte(value)})
}
