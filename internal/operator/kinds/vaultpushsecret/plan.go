package vaultpushsecret

import (
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/base/printable"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/target"
	"github.com/strongroom/strongroom/internal/operator/transform"
)

// The custom_metadata of KV v2 that marks a secret as a resource's own: KIND/NAMESPACE/NAME, and its UID. With a claim
// beside it the mark is but of a resource that is about to write, and what is there may be somebody else's. Both a claim and
// a key are, in base64, the key of the HMAC that the resource's status holds while it writes.
const (
	ownerMark = "strongroom-owner"
	uidMark   = "strongroom-owner-uid"
	claimMark = "strongroom-claim"
	keyMark   = "strongroom-key" // with driftPolicy Report, and there to stay
)

// remote is a secret of the server as it is. It must not be logged.
type remote struct {
	data    map[string]any    // nil: none, or its latest version is deleted
	version int               // of KV v2; 0: none was ever written
	custom  map[string]string // its custom_metadata
}

// GoString keeps %#v from printing the data.
func (r remote) GoString() string { return fmt.Sprintf("version %d", r.version) }

// String keeps %v from printing the data.
func (r remote) String() string { return r.GoString() }

// of tells whether it bears a resource's mark.
func (r remote) of(s self) bool { return r.custom[ownerMark] == s.owner && r.custom[uidMark] == s.uid }

// claims tells whether it bears a resource's mark with a claim beside it.
func (r remote) claims(s self) bool { return r.of(s) && r.custom[claimMark] != "" }

// proves tells whether what is there is what a resource was about to write, by the key that a mark holds. If somebody else
// wrote the same, it is the resource's as well, as without a claim: to mark what is equal overwrites nothing.
func (r remote) proves(s self, by string) bool {
	key, err := base64.StdEncoding.DecodeString(r.custom[by])
	held := make(map[string]string, len(r.data))
	for name, value := range r.data {
		text, ok := value.(string)
		if !ok {
			return false
		}
		held[name] = text
	}
	return err == nil && s.claim != "" && subtle.ConstantTimeCompare([]byte(commit(key, held)), []byte(s.claim)) == 1
}

// commit is the HMAC of a claim. The key is on the server, and the HMAC in the status: who sees one of them learns nothing
// of the values, and the status forgets it when the place is marked.
func commit(key target.Key, data map[string]string) string {
	bytes := make(map[string][]byte, len(data))
	for name, value := range data {
		bytes[name] = []byte(value)
	}
	return key.MAC(bytes)
}

// marks are changes of custom_metadata, by name; nil: it goes.
type marks map[string]any

// marked is what makes a secret a resource's own. The key of its HMACs stays as long as there are some.
func marked(s self) marks {
	change := marks{ownerMark: s.owner, uidMark: s.uid, claimMark: nil}
	if !s.report {
		change[keyMark] = nil
	}
	return change
}

// claimed is what a resource marks before it writes, where it may turn out to be somebody else's.
func claimed(s self, key target.Key) marks {
	change := marked(s)
	change[claimMark] = base64.StdEncoding.EncodeToString(key)
	if s.report {
		change[keyMark] = change[claimMark]
	}
	return change
}

// unmarked makes it nobody's.
func unmarked() marks { return marks{ownerMark: nil, uidMark: nil, claimMark: nil, keyMark: nil} }

// with is custom_metadata after a change.
func (r remote) with(change marks) map[string]string {
	custom := maps.Clone(r.custom)
	if custom == nil {
		custom = make(map[string]string, len(change))
	}
	for name, value := range change {
		if text, ok := value.(string); ok {
			custom[name] = text
		} else {
			delete(custom, name)
		}
	}
	return custom
}

// self is the resource that pushes, and what it knows of its last push.
type self struct {
	owner, uid string
	path       string // as the CLI names it
	v1         bool
	overwrite  bool
	report     bool   // of drift, and nothing more
	version    string // that it left; "": none
	unchanged  bool   // the Secret is as it was then
	edited     bool   // the spec is not as it was then
	claim      string // the HMAC of what it is, or was, about to write; "": nothing
}

// step is what to do on the server.
type step string

const (
	keep    step = "keep"
	mark    step = "mark"    // it holds what it should, but not our mark
	write   step = "write"   // it does not
	restore step = "restore" // it did, and someone else wrote
)

// next is pure: it says what makes the server hold want. What is nobody's can be marked if it is equal: that overwrites
// nothing. Errors are Problems: TargetConflict, Drift.
func next(now remote, want map[string]string, s self) (step, error) {
	owner := now.custom[ownerMark]
	latest := s.version != "" && s.version == strconv.Itoa(now.version)
	if latest && now.custom[claimMark] != "" {
		owner = "" // who only claims it has written nothing
	}
	marked := now.of(s)
	// A mark that went while nobody wrote was edited away.
	ours := s.v1 || marked || owner == "" && latest
	drifted := !s.v1 && s.version != "" && !latest || s.v1 && s.unchanged
	// Of two that may take over, the one that did last has it: else they would go on for ever. An edit asks anew.
	lost := s.version != "" && !s.edited && owner != "" && owner != s.owner
	s.overwrite = s.overwrite && !lost
	switch same := equal(now.data, want); {
	case same && (s.v1 || marked):
		return keep, nil
	case same && (owner == "" || owner == s.owner || s.overwrite):
		return mark, nil
	case !same && ours && drifted && s.report:
		return "", condition.Problemf(v1beta1.ReasonDrift,
			"another client wrote to %s, and driftPolicy is Report. To overwrite that change, correct the Secret if needed and set driftPolicy: Restore, or write the Secret's values to the server yourself", s.path)
	case !same && ours && drifted:
		return restore, nil
	case !same && (ours || s.overwrite || now.version == 0 && now.data == nil && owner == ""):
		return write, nil
	case lost:
		return "", condition.Problemf(v1beta1.ReasonTargetConflict,
			"%s on the server was taken over by %s (see the secret's custom_metadata key %s): choose another path, or check that resource's deletionPolicy and then delete it", s.path, sanitizeOwner(owner), ownerMark)
	case owner != "":
		return "", condition.Problemf(v1beta1.ReasonTargetConflict,
			"%s on the server is managed by %s (see the secret's custom_metadata key %s): choose another path, or set overwrite: true to take over the secret", s.path, sanitizeOwner(owner), ownerMark)
	}
	return "", condition.Problemf(v1beta1.ReasonTargetConflict,
		"%s already exists on the server, and no VaultPushSecret wrote it: choose another path, or check that nothing else uses that secret, and set overwrite: true to take it over", s.path)
}

// sanitizeOwner bounds what others wrote.
func sanitizeOwner(owner string) string { return fmt.Sprintf("%.400s", printable.Replace(owner, '?')) }

func equal(data map[string]any, want map[string]string) bool {
	if len(data) != len(want) {
		return false
	}
	for key, value := range want {
		if held, ok := data[key].(string); !ok || held != value {
			return false
		}
	}
	return true
}

// shape is pure: what the spec chooses of a Secret, by the names and in the form that the server gets. Errors are Problems:
// InvalidSpec, SourceNotFound.
func shape(spec v1beta1.VaultPushSecretSpec, data map[string][]byte) (map[string]string, error) {
	mapper, err := new(transform.Budget).Compile(spec.Includes, spec.Excludes, spec.Rewrite)
	if err != nil {
		return nil, err
	}
	keys, err := mapper.Filter(slices.Sorted(maps.Keys(data)))
	if err != nil {
		return nil, err
	}
	want, from := make(map[string]string, len(data)), make(map[string]string, len(data))
	for _, key := range keys {
		name, err := mapper.Rename(key, func(name string) error {
			if name == "" || len(name) > 512 {
				return condition.Problemf(v1beta1.ReasonInvalidSpec, "key %q is empty or longer than 512 characters after a rewrite rule is applied", key)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		if other, taken := from[name]; taken {
			return nil, condition.Problemf(v1beta1.ReasonInvalidSpec, "keys %q and %q are both renamed to %q: correct the rewrite rules", other, key, name)
		}
		from[name] = key
		switch {
		case spec.Encoding == v1beta1.EncodingBase64:
			want[name] = base64.StdEncoding.EncodeToString(data[key])
		case !utf8.Valid(data[key]):
			return nil, condition.Problemf(v1beta1.ReasonInvalidSpec, "the value of key %q is binary, but the server stores only strings: exclude the key, or set encoding: Base64", key)
		default:
			want[name] = string(data[key])
		}
	}
	if len(want) == 0 {
		return nil, condition.Problemf(v1beta1.ReasonSourceNotFound, "the includes and excludes filters reject all %d keys of Secret %s: correct these filters, or add keys to the Secret; the secret on the server is unchanged", len(data), spec.SecretRef.Name)
	}
	return want, nil
}
