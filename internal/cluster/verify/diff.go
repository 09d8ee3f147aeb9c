package verify

import (
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/engine/kv"
)

// The ways in which a secret can differ.
const (
	OnlyInA         = "only_in_a"
	OnlyInB         = "only_in_b"
	ValueDiffers    = "value"
	MoreVersionsInA = "more_versions_in_a" // here and below, the current values are equal
	MoreVersionsInB = "more_versions_in_b"
	MetadataDiffers = "metadata" // or an earlier version
)

const kindNamespace = "namespace"

// Diff is what differs between two snapshots. It has names, versions and times, but no stored value.
type Diff struct {
	A       *Report      `json:"-"`
	B       *Report      `json:"-"`
	Secrets []SecretDiff `json:"secrets"`
	Other   []OtherDiff  `json:"other"`
}

// SecretDiff is a KV secret that differs.
type SecretDiff struct {
	SecretName
	Difference string       `json:"difference"`
	A          *SecretState `json:"a"` // nil if A lacks the secret
	B          *SecretState `json:"b"`
}

// SecretName says where a KV secret is.
type SecretName struct {
	Namespace string `json:"namespace"` // "" is the root
	Mount     string `json:"mount"`
	Path      string `json:"path"`
}

// SecretState is a KV secret in one snapshot.
type SecretState struct {
	Version uint64    `json:"version,omitempty"`
	Updated time.Time `json:"updated,omitzero"`
	Deleted bool      `json:"deleted,omitempty"`
	Damaged bool      `json:"damaged,omitempty"`

	valueHash [32]byte
}

// OtherDiff counts the records of one subject that differ.
type OtherDiff struct {
	Subject
	OnlyInA   int `json:"only_in_a"`
	OnlyInB   int `json:"only_in_b"`
	Different int `json:"different"`
}

// Subject is anything but a KV secret, such as the policy "app" or the data of "transit/".
type Subject struct {
	Namespace string `json:"namespace"`
	Kind      string `json:"kind"`
	Name      string `json:"name,omitempty"`
}

// Compare verifies two unsealed snapshots, and reads them side by side. Its memory grows only with the differences.
func Compare(ctx context.Context, a, b *Snapshot) (*Diff, error) {
	sideA, err := newSide(ctx, a)
	if err != nil {
		return nil, err
	}
	sideB, err := newSide(ctx, b)
	if err != nil {
		return nil, err
	}

	c := &comparison{secrets: map[SecretName]*SecretDiff{}, other: map[Subject]*OtherDiff{}}
	join(sideA.records(ctx), sideB.records(ctx), c.compare)
	if err := errors.Join(sideA.err, sideB.err); err != nil {
		return nil, err
	}
	join(sideA.tables(), sideB.tables(), c.compare)

	diff := c.result()
	diff.A, diff.B = sideA.report, sideB.report
	return diff, nil
}

// record is a decrypted value that counts as a change.
type record struct {
	key     string
	value   []byte // the ciphertext, if damaged
	damaged bool
	subject Subject
	secret  SecretName // zero unless the record belongs to a KV secret
	part    string     // the directory of that secret's record: see docs/format/kv.md
}

// join calls visit for each key of two sorted sequences. The side that lacks the key is nil.
func join(a, b iter.Seq[*record], visit func(a, b *record)) {
	nextB, stop := iter.Pull(b)
	defer stop()

	inB, _ := nextB()
	for inA := range a {
		for inB != nil && inB.key < inA.key {
			visit(nil, inB)
			inB, _ = nextB()
		}
		if inB == nil || inB.key != inA.key {
			visit(inA, nil)
			continue
		}
		visit(inA, inB)
		inB, _ = nextB()
	}

	for inB != nil {
		visit(nil, inB)
		inB, _ = nextB()
	}
}

// side is one of the two snapshots.
type side struct {
	snapshot       *Snapshot
	report         *Report
	namespaces     map[string]namespace.Namespace // by ID, without those that are being deleted
	mounts         map[string]placedMount         // by UUID
	externalGroups map[string]bool                // by ID; a group's record precedes its members
	err            error                          // why records stopped early
}

type placedMount struct {
	mount.Entry
	namespace string
}

func newSide(ctx context.Context, snapshot *Snapshot) (*side, error) {
	report, found, err := snapshot.verify(ctx)
	if err != nil {
		return nil, err
	}

	s := &side{
		snapshot:       snapshot,
		report:         report,
		namespaces:     map[string]namespace.Namespace{},
		mounts:         map[string]placedMount{},
		externalGroups: map[string]bool{},
	}
	for _, n := range append(found.tree, namespace.Namespace{ID: namespace.RootID}) {
		if n.Deleting {
			continue
		}

		s.namespaces[n.ID] = n
		for _, e := range found.mounts[n.ID] {
			s.mounts[e.UUID] = placedMount{e, n.Path}
		}
	}
	return s, nil
}

// records yields the records that count as changes, sorted by key. A value is valid until the next one is read.
func (s *side) records(ctx context.Context) iter.Seq[*record] {
	return func(yield func(*record) bool) {
		ctx, stop := context.WithCancel(ctx)
		defer stop()

		_, s.err = s.snapshot.scan(ctx, func(key string, stored []byte) {
			r := s.classify(key)
			if r == nil {
				return
			}

			r.value = stored
			if !outsideBarrier(key, stored) {
				plain, err := s.snapshot.barrier.Decrypt(key, stored)
				defer clear(plain)
				r.damaged = err != nil
				if !r.damaged {
					r.value = plain
				}
			}

			if isChange := s.stripLogins(r); isChange && !yield(r) {
				stop()
			}
		})
	}
}

// tables yields a record for each namespace and mount, sorted by path.
func (s *side) tables() iter.Seq[*record] {
	var records []*record
	add := func(subject Subject, entry any) {
		value, _ := json.Marshal(entry)
		key := strings.Join([]string{subject.Namespace, subject.Kind, subject.Name}, "\x00")
		records = append(records, &record{key: key, value: value, subject: subject})
	}

	for _, n := range s.namespaces {
		add(Subject{Namespace: n.Path, Kind: kindNamespace}, n)
	}
	for _, m := range s.mounts {
		add(Subject{m.namespace, "mount", m.Path}, m.Entry)
	}

	slices.SortFunc(records, func(a, b *record) int { return cmp.Compare(a.key, b.key) })
	return slices.Values(records)
}

// comparison collects the differences. It finds secrets by name, because each side may have enabled a mount at the same path.
type comparison struct {
	secrets map[SecretName]*SecretDiff
	other   map[Subject]*OtherDiff
}

func (c *comparison) compare(a, b *record) {
	r := cmp.Or(b, a)
	isEqual := a != nil && b != nil && subtle.ConstantTimeCompare(a.value, b.value) == 1
	isListed := c.secrets[r.secret] != nil
	hasDifference := isListed || !isEqual

	switch {
	case r.part == kvSecret && hasDifference:
		if a != nil {
			c.secret(a.secret).A = stateOf(a)
		}
		if b != nil {
			c.secret(b.secret).B = stateOf(b)
		}
	case isEqual:
	case r.part == kvExpiry: // precedes the secret, which then fills in both sides
		c.secret(r.secret)
	case r.part == kvVersion && isListed:
	default:
		c.count(r.subject, a, b)
	}
}

func (c *comparison) secret(name SecretName) *SecretDiff {
	if c.secrets[name] == nil {
		c.secrets[name] = &SecretDiff{SecretName: name}
	}
	return c.secrets[name]
}

func (c *comparison) count(subject Subject, a, b *record) {
	if c.other[subject] == nil {
		c.other[subject] = &OtherDiff{Subject: subject}
	}

	switch d := c.other[subject]; {
	case b == nil:
		d.OnlyInA++
	case a == nil:
		d.OnlyInB++
	default:
		d.Different++
	}
}

func stateOf(r *record) *SecretState {
	s, err := kv.Summarize(r.value)
	if r.damaged || err != nil {
		return &SecretState{Damaged: true}
	}
	return &SecretState{Version: s.Version, Updated: s.Updated, Deleted: s.Deleted, valueHash: s.ValueHash}
}

func (c *comparison) result() *Diff {
	diff := &Diff{Secrets: []SecretDiff{}, Other: []OtherDiff{}}
	for _, d := range c.secrets {
		d.Difference = d.difference()
		if d.Difference != "" {
			diff.Secrets = append(diff.Secrets, *d)
		}
	}
	for _, d := range c.other {
		whole := c.other[Subject{Namespace: d.Namespace, Kind: kindNamespace}]
		isInNewNamespace := whole != nil && whole != d && whole.Different == 0 // its one line stands for all its records
		if !isInNewNamespace {
			diff.Other = append(diff.Other, *d)
		}
	}

	slices.SortFunc(diff.Secrets, func(a, b SecretDiff) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Mount, b.Mount), cmp.Compare(a.Path, b.Path))
	})
	slices.SortFunc(diff.Other, func(a, b OtherDiff) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	return diff
}

func (d *SecretDiff) difference() string {
	switch {
	case d.A == nil && d.B == nil: // an earlier release left the expiry of a deleted secret behind
		return ""
	case d.B == nil:
		return OnlyInA
	case d.A == nil:
		return OnlyInB
	case d.A.Damaged, d.B.Damaged, d.A.Deleted != d.B.Deleted, d.A.valueHash != d.B.valueHash:
		return ValueDiffers
	case d.A.Updated.IsZero() && d.B.Updated.IsZero(): // equal KV 1 secrets of two mounts at one path
		return ""
	case d.A.Version > max(d.B.Version, 1): // a secret that was written as KV 1 has the number 0, but one version
		return MoreVersionsInA
	case d.B.Version > max(d.A.Version, 1):
		return MoreVersionsInB
	}
	return MetadataDiffers
}
