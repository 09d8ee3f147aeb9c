package handover

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	vault "github.com/hashicorp/vault/api"
	corev1 "k8s.io/api/core/v1"

	"github.com/strongroom/strongroom/internal/base/minjson"
)

// maxSecretJSON is the KV engine's limit. That of a Secret is the same, but counts neither base64 nor JSON.
const maxSecretJSON = 1 << 20

// A kvStore is the mount that receives the values.
type kvStore struct {
	client *vault.Client
	mount  string
}

// openStore checks that a mount is KV version 2, whose check-and-set keeps a write from replacing anything.
func openStore(ctx context.Context, client *vault.Client, mount string) (*kvStore, error) {
	mount = strings.Trim(mount, "/")
	info, err := client.Logical().ReadWithContext(ctx, "sys/internal/ui/mounts/"+mount)
	if err != nil {
		reason := serverError(err)
		if response, ok := errors.AsType[*vault.ResponseError](err); ok && response.StatusCode == http.StatusForbidden {
			reason += ". Check that it exists, and that you are logged in"
		}
		return nil, fmt.Errorf("look up the mount %s/ at %s: %s", mount, client.Address(), reason)
	}

	isKV2 := info != nil && field(info.Data, "path") == mount+"/" && field(info.Data, "options", "version") == "2"
	if !isKV2 {
		return nil, fmt.Errorf("%s/ at %s is not a KV version 2 mount: choose one with -mount", mount, client.Address())
	}
	return &kvStore{client: client, mount: mount}, nil
}

// serverError returns an error of the server on one line.
func serverError(err error) string {
	if response, ok := errors.AsType[*vault.ResponseError](err); ok && len(response.Errors) > 0 {
		return strings.Join(strings.Fields(strings.Join(response.Errors, "; ")), " ")
	}
	return err.Error()
}

// path is where the role apps lets the Secret's namespace read.
func (s *kvStore) path(secret *corev1.Secret) string { return s.mount + "/apps/" + fullName(secret) }

func (s *kvStore) apiPath(secret *corev1.Secret) string {
	return s.mount + "/data/apps/" + fullName(secret)
}

// isBinary reports whether a value is not text that JSON can carry and a person can edit.
func isBinary(value []byte) bool {
	isControl := func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\n\r", r) }
	return !utf8.Valid(value) || bytes.ContainsFunc(value, isControl)
}

// encodeValues returns a Secret's data as the server stores it, and the keys that are in base64.
func encodeValues(data map[string][]byte) (values map[string]string, base64Keys []string) {
	values = make(map[string]string, len(data))
	for _, key := range slices.Sorted(maps.Keys(data)) {
		if isBinary(data[key]) {
			values[key] = base64.StdEncoding.EncodeToString(data[key])
			base64Keys = append(base64Keys, key)
		} else {
			values[key] = string(data[key])
		}
	}
	return values, base64Keys
}

// storedSize returns the size that the server compares with its limit, if that is exceeded. Otherwise it may be a little larger.
func storedSize(data map[string][]byte) int {
	values, _ := encodeValues(data)
	encoded, _ := json.Marshal(values) // strings cannot fail
	return len(minjson.Fit(encoded, maxSecretJSON))
}

// compare reports whether the server has the Secret's values. If it has others, the error names the keys.
func (s *kvStore) compare(ctx context.Context, secret *corev1.Secret) (isStored bool, err error) {
	response, err := s.client.Logical().ReadWithContext(ctx, s.apiPath(secret))
	if err != nil {
		return false, fmt.Errorf("read %s: %s", s.path(secret), serverError(err))
	}
	if response == nil || response.Data["metadata"] == nil {
		return false, nil
	}

	stored, isCurrent := response.Data["data"].(map[string]any)
	if !isCurrent {
		return false, fmt.Errorf("%s has a deleted version: if you no longer need it, delete that path's metadata", s.path(secret))
	}

	values, _ := encodeValues(secret.Data)
	isEqual := func(ours string, theirs any) bool { return ours == fmt.Sprint(theirs) } // a number or a boolean syncs as its text
	if keys := differingKeys(values, stored, isEqual); len(keys) > 0 {
		return false, fmt.Errorf("%s has different data in %q: correct it, or move it with `vault kv mv`", s.path(secret), keys)
	}
	return true, nil
}

// differingKeys returns the keys that only one map has, or whose values differ.
func differingKeys[A, B any](a map[string]A, b map[string]B, isEqual func(A, B) bool) []string {
	var keys []string
	for key, value := range a {
		if other, found := b[key]; !found || !isEqual(value, other) {
			keys = append(keys, key)
		}
	}
	for key := range b {
		if _, found := a[key]; !found {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// checkCreate fails if the login is known to lack permission to store the Secret.
func (s *kvStore) checkCreate(ctx context.Context, secret *corev1.Secret) error {
	granted, err := s.client.Sys().CapabilitiesSelfWithContext(ctx, s.apiPath(secret))
	isUnknown := err != nil // a token without the default policy cannot ask
	if isUnknown || slices.Contains(granted, "create") || slices.Contains(granted, "root") {
		return nil
	}
	return fmt.Errorf("your login may not create %s", s.path(secret))
}

// create writes the values unless the path exists, and reads them back. The read decides, because a write can succeed unreported.
func (s *kvStore) create(ctx context.Context, secret *corev1.Secret) error {
	values, _ := encodeValues(secret.Data)
	body := map[string]any{"data": values, "options": map[string]any{"cas": 0}}
	_, writeErr := s.client.Logical().WriteWithContext(ctx, s.apiPath(secret), body)

	isStored, err := s.compare(ctx, secret)
	switch {
	case err != nil:
		return err
	case isStored:
		return nil
	case writeErr != nil:
		return fmt.Errorf("write %s: %s", s.path(secret), serverError(writeErr))
	}
	return fmt.Errorf("%s was deleted right after the write", s.path(secret))
}
