package kv

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

var (
	errNotKVResponse  = errors.New("the response is not from a KV engine: check the address and any proxy")
	errCachedResponse = errors.New("the response is from a proxy's cache, and may be stale: use the server's own address")
)

// unservedPathError has the server's reason for a response without data, such as a missing mount.
type unservedPathError string

func (e unservedPathError) Error() string { return string(e) }

// unknownOutcomeError is the error of a write that the server may have applied.
type unknownOutcomeError struct{ cause error }

func (e unknownOutcomeError) Unwrap() error { return e.cause }

func (e unknownOutcomeError) Error() string {
	const notice = "the request may or may not have taken effect"
	text := e.cause.Error()
	if strings.Contains(text, notice) { // from a standby that lost its leader
		return text
	}
	return notice + ": " + text
}

// kvClient sends the requests of commands that work on many secrets. It is safe for concurrent use.
type kvClient struct {
	logical *api.Logical
	status  *cli.StatusLine
	turn    sync.RWMutex              // see retryRateLimited
	date    atomic.Pointer[time.Time] // of the last response
}

// kvWriteKey marks the context of a request that must not be sent twice.
type kvWriteKey struct{}

// newClient refuses the options that apply only to a single request, and replaces client's retry policy.
func newClient(c *cli.Call, client *api.Client) (*kvClient, error) {
	switch o := c.Options; {
	case o.Curl, o.Policy:
		return nil, cli.Usagef("This command sends many requests: leave out -output-curl-string and -output-policy")
	case o.WrapTTL.Duration != 0:
		return nil, cli.Usagef("This command cannot wrap its responses: leave out -wrap-ttl, and unset VAULT_WRAP_TTL")
	case !slices.Contains([]string{"table", "json", "yaml"}, o.Format):
		return nil, cli.Usagef("This command does not support -format=%s: use table, json or yaml", o.Format)
	}

	client.SetCheckRetry(func(ctx context.Context, resp *http.Response, err error) (bool, error) {
		isWrite := ctx.Value(kvWriteKey{}) != nil // a repeat could overwrite or delete what someone wrote in between
		isRateLimited := resp != nil && resp.StatusCode == http.StatusTooManyRequests
		if isWrite || isRateLimited {
			return false, nil
		}
		return cli.MayRetry(ctx, resp, err)
	})
	return &kvClient{logical: client.Logical(), status: c.StatusLine}, nil
}

// get returns a response's data, or nil if the engine has nothing at path.
func (k *kvClient) get(ctx context.Context, path string, query url.Values) (data map[string]any, err error) {
	err = k.retryRateLimited(ctx, func(ctx context.Context) error {
		data, err = k.getOnce(ctx, path, query)
		return err
	})
	return data, err
}

// getOnce reads the raw response, because Vault's client also treats the 404 of a missing mount or a wrong KV version as success.
func (k *kvClient) getOnce(ctx context.Context, path string, query url.Values) (map[string]any, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // releases the timer of the client's timeout

	resp, err := k.logical.ReadRawWithDataWithContext(ctx, path, query)
	if resp != nil {
		defer resp.Body.Close()
	}
	notFound := cli.IsStatus(err, http.StatusNotFound)
	if err != nil && !notFound {
		return nil, err
	}
	if resp.Header.Get("X-Cache") == "HIT" {
		return nil, errCachedResponse
	}
	if date, err := http.ParseTime(resp.Header.Get("Date")); err == nil {
		k.date.Store(&date)
	}

	var body struct {
		Data             map[string]any
		Errors, Warnings []string
	}
	if err := resp.DecodeJSON(&body); err != nil {
		return nil, errNotKVResponse // err may quote the body
	}

	switch reasons := slices.Concat(body.Errors, body.Warnings); {
	case body.Data != nil:
		return body.Data, nil
	case len(reasons) > 0:
		return nil, unservedPathError(cli.Printable(strings.Join(reasons, " ")))
	case notFound && body.Errors != nil:
		return nil, nil
	}
	return nil, errNotKVResponse
}

// mayUpdate asks the server whether the token may write to path. isKnown is false without the default policy.
func (k *kvClient) mayUpdate(ctx context.Context, path string) (isAllowed, isKnown bool) {
	data, _ := cli.DataOf(k.logical.WriteWithContext(ctx, "sys/capabilities-self", map[string]any{"path": path}))
	capabilities := cli.Strings(data["capabilities"])
	return slices.Contains(capabilities, "update") || slices.Contains(capabilities, "root"), len(capabilities) > 0
}

// undeleteWarning returns "" unless the token is known to lack the right to undelete a secret.
func (k *kvClient) undeleteWarning(ctx context.Context, secret cli.KVPath) string {
	path := secret.APIPath("undelete")
	if isAllowed, isKnown := k.mayUpdate(ctx, path); isAllowed || !isKnown {
		return ""
	}
	return "Restoring needs update on " + cli.VisibleName(path) + ", which your token lacks."
}

// serverTime returns the time of the last response by the server's clock, rounded up. The local clock may be wrong.
func (k *kvClient) serverTime() time.Time {
	if date := k.date.Load(); date != nil {
		return date.Add(time.Second)
	}
	return time.Now()
}

// kvSecret is the current version of a secret. KV version 1 has only data.
type kvSecret struct {
	data           map[string]any // nil if the secret is missing or deleted
	version        int64          // also set for a deleted version
	expires        time.Time
	lifetime       time.Duration // from the write until it expires
	customMetadata map[string]any
}

func (s kvSecret) exists() bool { return s.data != nil }

func (s kvSecret) hasDataOf(other kvSecret) bool {
	return s.exists() == other.exists() && equalValues(s.data, other.data)
}

func (s kvSecret) isExpiring() bool { return !s.expires.IsZero() }

func (s kvSecret) expiresBefore(other kvSecret) bool {
	if !s.isExpiring() {
		return false
	}
	return !other.isExpiring() || s.expires.Before(other.expires)
}

func (k *kvClient) read(ctx context.Context, l cli.KVPath) (kvSecret, error) {
	data, err := k.get(ctx, l.APIPath("data"), nil)
	if err != nil {
		return kvSecret{}, fmt.Errorf("cannot read %s: %w", l, err)
	}
	if !l.V2 || data == nil {
		return kvSecret{data: data}, nil
	}

	var secret kvSecret
	metadata, _ := data["metadata"].(map[string]any)
	secret.data, _ = data["data"].(map[string]any)
	secret.customMetadata, _ = metadata["custom_metadata"].(map[string]any)

	version, _ := metadata["version"].(json.Number)
	if secret.version, err = version.Int64(); err != nil {
		return kvSecret{}, fmt.Errorf("cannot read the version of %s: %w", l, errNotKVResponse)
	}

	deletion, _ := metadata["deletion_time"].(string)
	if deletion == "" {
		return secret, nil
	}
	if secret.expires, err = time.Parse(time.RFC3339, deletion); err != nil {
		return kvSecret{}, fmt.Errorf("cannot read the deletion time of %s: %w", l, errNotKVResponse)
	}

	creation, _ := metadata["created_time"].(string)
	created, err := time.Parse(time.RFC3339, creation)
	if err != nil {
		return kvSecret{}, fmt.Errorf("cannot read the creation time of %s: %w", l, errNotKVResponse)
	}
	secret.lifetime = secret.expires.Sub(created).Round(time.Second)
	return secret, nil
}

func (k *kvClient) put(ctx context.Context, path string, body map[string]any) error {
	return sendWrite(ctx, func(ctx context.Context) (*api.Secret, error) { return k.logical.WriteWithContext(ctx, path, body) })
}

func (k *kvClient) delete(ctx context.Context, path string) error {
	return sendWrite(ctx, func(ctx context.Context) (*api.Secret, error) { return k.logical.DeleteWithContext(ctx, path) })
}

// sendWrite sends a write once. Its error is an unknownOutcomeError, unless the write certainly had no effect.
func sendWrite(ctx context.Context, send func(context.Context) (*api.Secret, error)) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	_, err := send(context.WithValue(ctx, kvWriteKey{}, true))
	response, hasResponse := errors.AsType[*api.ResponseError](err)
	wasRejected := hasResponse && response.StatusCode < http.StatusInternalServerError
	if err == nil || wasRejected {
		return err
	}
	return unknownOutcomeError{err}
}

// locate resolves an argument. It refuses other engines than KV, where a read could issue credentials.
func (k *kvClient) locate(ctx context.Context, mount, arg string) (cli.KVPath, error) {
	if slices.Contains(strings.Split(arg, "/"), "..") {
		return cli.KVPath{}, cli.Usagef(`The path %s contains "..": write it in full`, cli.VisibleName(arg))
	}
	full := strings.TrimPrefix(path.Join("/", cli.CleanPath(mount), arg), "/")
	if full == "" {
		return cli.KVPath{}, cli.Usagef("The path is empty: name a secret or folder, such as secret/app")
	}

	engine, err := k.get(ctx, "sys/internal/ui/mounts/"+full, nil)
	if err != nil {
		return cli.KVPath{}, cli.APIError("Error finding the engine of "+cli.VisibleName(full), err)
	}
	if engine["type"] != "kv" && engine["type"] != "generic" {
		return cli.KVPath{}, cli.Usagef(`%s is not in a KV engine. To see the engines, run "vault secrets list"`, cli.VisibleName(full))
	}

	location := cli.MountOf(engine)
	key, isInMount := strings.CutPrefix(full+"/", location.Mount)
	if !isInMount {
		return cli.KVPath{}, cli.Usagef("%s does not start with its mount, %s: pass the namespace with -namespace",
			cli.VisibleName(full), location)
	}
	location.Key = strings.TrimSuffix(key, "/")
	return location, nil
}
