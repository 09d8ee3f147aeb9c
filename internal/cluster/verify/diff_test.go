package verify

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"
)

func (s *state) open(t *testing.T) *Snapshot {
	return must(Open(t.Context(), bytes.NewReader(s.archive(t, nil))))
}

// differences compares two states, which have different keys, and returns a line for each difference.
func differences(t *testing.T, a, b *state) (lines []string) {
	snapA, snapB := a.open(t), b.open(t)
	must(snapA.UnsealWithShares(t.Context(), a.keys))
	must(snapB.UnsealWithShares(t.Context(), b.keys))

	diff := must(Compare(t.Context(), snapA, snapB))
	for _, d := range diff.Secrets {
		lines = append(lines, fmt.Sprintf("%s%s%s %s", d.Namespace, d.Mount, d.Path, d.Difference))
	}
	for _, d := range diff.Other {
		if d.Kind != "seals, key shares or encryption keys" {
			lines = append(lines, fmt.Sprint(d))
		}
	}
	return lines
}

func TestCompare(t *testing.T) {
	const (
		loginEntity = `{"name":"entity_1","aliases":[{"name":"ann"}]}`
		approle     = `{"entries":[{"path":"auth/approle/","type":"approle","uuid":"r"}]}`
	)
	type records map[string]string

	for name, c := range map[string]struct {
		a, b records
		want []string
	}{
		"secrets": {
			a:    records{"mount/u/s/0": "{}", "mount/u/s/a": `{"v":"3"}`},
			b:    records{"mount/u/s/z": "{}"},
			want: []string{"secret/0 only_in_a", "secret/a value", "secret/z only_in_b"},
		},
		"a disabled mount whose data is not deleted yet": {
			b:    records{"ns/root/mounts": "{}"},
			want: []string{"secret/a only_in_a", "secret/b only_in_a", "{{ mount secret/} 1 0 0}"},
		},
		"another mount at the same path": {
			b: records{
				"ns/root/mounts": `{"entries":[{"path":"secret/","type":"kv","uuid":"new"}]}`,
				"mount/new/s/a":  `{"v":"1"}`,
				"mount/new/s/b":  `{"v":"other"}`,
			},
			want: []string{"secret/b value", "{{ mount secret/} 0 0 1}"},
		},
		"logins and bookkeeping": {
			a: records{"ns/root/identity/group/id/g": `{"id":"g","external":true}`, "ns/root/mfa/secret/m/e": `{"secret":"s"}`},
			b: records{
				"ns/root/identity/group/id/g":       `{"id":"g","external":true}`,
				"ns/root/identity/group/member/g/e": "",
				"ns/root/identity/entity/id/e":      loginEntity,
				"ns/root/identity/entity/name/x":    "e",
				"ns/root/mfa/secret/m/e":            `{"secret":"s","last":7}`,
				"ns/root/token/id/t":                "token",
				"mount/u/r/a":                       "read",
				"core/clock":                        "{}",
			},
		},
		"an entity that was given rights": {
			a: records{"ns/root/identity/entity/id/e": loginEntity},
			b: records{
				"ns/root/identity/entity/id/e":      `{"name":"entity_1","policies":["admin"],"aliases":[{"name":"ann"}]}`,
				"ns/root/identity/group/member/g/e": "",
			},
			want: []string{"{{ entities and groups } 0 2 0}"},
		},
		"a used and a new secret ID": {
			a:    records{"ns/root/mounts": approle, "mount/r/secret/1/x": `{"uses":2}`},
			b:    records{"ns/root/mounts": approle, "mount/r/secret/1/x": `{"uses":1}`, "mount/r/secret/1/y": "{}"},
			want: []string{"{{ data auth/approle/} 0 1 0}"},
		},
		"unknown records": {
			b:    records{"core/new": "1", "mount/u/new": "1", "ns/root/new/x": "1"},
			want: []string{"{{ data secret/} 0 1 0}", "{{ new settings } 0 1 0}", "{{ server settings } 0 1 0}"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := newState(t), newState(t)
			for key, value := range c.a {
				a.put(key, value)
			}
			for key, value := range c.b {
				b.put(key, value)
			}

			if got := differences(t, a, b); !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestEqualValuesWithOtherVersions(t *testing.T) {
	for _, c := range []struct {
		a, b uint64
		want string
	}{{3, 1, MoreVersionsInA}, {1, 3, MoreVersionsInB}, {0, 2, MoreVersionsInB}, {0, 1, MetadataDiffers}, {2, 2, MetadataDiffers}} {
		d := SecretDiff{A: &SecretState{Version: c.a}, B: &SecretState{Version: c.b, Updated: time.Now()}}
		if got := d.difference(); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestDamagedSecretDiffers(t *testing.T) {
	a, b := newState(t), newState(t)
	b.records["mount/u/s/a"][20] ^= 1

	if got := differences(t, a, b); !slices.Equal(got, []string{"secret/a value"}) {
		t.Errorf("got %q", got)
	}
}

func TestOneClustersKeysDoNotOpenAnother(t *testing.T) {
	a, b := newState(t), newState(t)
	err := UnsealBoth(t.Context(), a.open(t), b.open(t), func(s *Snapshot) error {
		_, err := s.UnsealWithShares(t.Context(), a.keys)
		return err
	})
	if !errors.Is(err, ErrWrongKeys) {
		t.Errorf("got %v", err)
	}
}
