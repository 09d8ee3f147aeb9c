package storageimport_test

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/storageimport"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
	"github.com/strongroom/strongroom/test/helpers/vaultdata"
)

// steppedScratch calls step before each batch of an import's writes.
type steppedScratch struct {
	storage.Store
	step func() error
}

func (s steppedScratch) Apply(ctx context.Context, b storage.Batch) error {
	if err := s.step(); err != nil {
		return err
	}
	return s.Store.Apply(ctx, b)
}

func (steppedScratch) Close() error { return nil }

// importInSteps imports the old cluster into s, and calls step before each batch of writes.
func importInSteps(t *testing.T, old *vaultdata.Cluster, s *activetest.Server, o storageimport.Options, step func() error) error {
	config := s.Config()
	config.Scratch = func() (active.StagingStore, error) { return steppedScratch{activetest.NewLazy(), step}, nil }
	session := s.Open(config)
	defer session.Close()
	_, err := session.Import(t.Context(), old.Open(t), o)
	return err
}

// An import changes the store only at the end, so neither requests nor background cleanup can see a partial import. If any
// step of the import fails, the store stays unchanged.
func TestImportIsAllOrNothing(t *testing.T) {
	old := vaultdata.Load(t, "atomic")
	for _, o := range []storageimport.Options{{}, {Namespace: "team"}} {
		old.Run(t, func(t *testing.T, s *activetest.Server) {
			s.Must(s.Root, engine.Update, "sys/namespaces/team", "")
			before, failure := storagetest.Dump(t, s.Store), errors.New("the step failed")
			for failAt := 0; ; failAt++ {
				step := 0
				err := importInSteps(t, old, s, o, func() error {
					if !reflect.DeepEqual(storagetest.Dump(t, s.Store), before) {
						t.Fatalf("the store has changed by step %d", step)
					}
					if step++; step > failAt {
						return failure
					}
					return nil
				})
				if err == nil && failAt > 3 {
					break
				}
				if !errors.Is(err, failure) || !reflect.DeepEqual(storagetest.Dump(t, s.Store), before) {
					t.Fatalf("a failure at step %d returned %v, or changed the store", failAt, err)
				}
			}
			if _, err := s.DoInNamespace(o.Namespace, s.Root, engine.Read, "secret/data/app", ""); err != nil {
				t.Errorf("after the import: %v", err)
			}
		})
	}
}

// If a request conflicts with a running import, the request succeeds and the import changes nothing. A request that does not
// conflict has no effect on the import.
func TestRequestsDuringAnImport(t *testing.T) {
	old := vaultdata.Load(t, "atomic")
	for _, c := range []struct {
		path, body string
		collides   bool
	}{
		{"sys/mounts/other", `{"type":"kv"}`, true},
		{"secret/written", `{"into":"the empty mount that the import replaces"}`, true},
		{"sys/policies/acl/app", `{"policy":"# mine"}`, true},
		{"sys/policies/password/long", `{"policy":"length = 9 rule \"charset\" { charset = \"ab\" }"}`, true},
		{"auth/token/roles/app", `{}`, true},
		{"identity/entity", `{"name":"mine"}`, true},
		{"sys/policies/acl/mine", `{"policy":"# mine"}`, false},
		{"team/sys/mounts/other", `{"type":"kv"}`, false},
		{"sys/namespaces/another", `{}`, false},
		{"auth/token/create", `{}`, false},
	} {
		old.Run(t, func(t *testing.T, s *activetest.Server) {
			s.Must(s.Root, engine.Update, "sys/namespaces/team", "")
			s.Must(s.Root, engine.Update, "sys/mounts/secret", `{"type":"kv"}`)
			var written map[string]storage.Entry
			err := importInSteps(t, old, s, storageimport.Options{}, func() error {
				if written == nil {
					s.Must(s.Root, engine.Update, c.path, c.body)
					written = storagetest.Dump(t, s.Store)
				}
				return nil
			})
			after := storagetest.Dump(t, s.Store)
			if c.collides && (engine.KindOf(err) != engine.Invalid || !reflect.DeepEqual(after, written)) || !c.collides && err != nil {
				t.Errorf("%s: the import returned %v, and %d keys became %d", c.path, err, len(written), len(after))
			}
			for key, e := range written {
				if after[key].Version != e.Version && !strings.Contains("ns/root/mounts ns/root/policy/default ns/root/quota/rules", key) {
					t.Errorf("%s: the import changed %s", c.path, key)
				}
			}
		})
	}
}

// Importing the same data again would revive revoked tokens. A second import is therefore refused, even if the mounts and
// identities from the first import were deleted.
func TestSecondImportIsRefused(t *testing.T) {
	old := vaultdata.Load(t, "atomic")
	old.Run(t, func(t *testing.T, s *activetest.Server) {
		old.Import(t, s)
		s.Must(old.RootToken, engine.Update, "auth/token/revoke-self", "")
		s.Must(s.Root, engine.Delete, "sys/mounts/secret", "")
		s.Must(s.Root, engine.Delete, "sys/auth/userpass", "")
		for _, id := range activetest.Data(t, s.Must(s.Root, engine.List, "identity/entity/id", ""))["keys"].([]any) {
			s.Must(s.Root, engine.Delete, "identity/entity/id/"+id.(string), "")
		}
		for _, o := range []storageimport.Options{{DryRun: true}, {}} {
			if _, err := s.Session.Import(t.Context(), old.Open(t), o); err == nil || !strings.Contains(err.Error(), "received an import already") {
				t.Errorf("%+v: %v", o, err)
			}
		}
		s.Fails(engine.Denied, "", old.RootToken, engine.Read, "sys/mounts", "")
	})
}

// If an earlier release left an import unfinished, further imports into that namespace are refused. An import into another namespace
// deletes the data that the unfinished import left behind. Data that belongs to an enabled mount is kept.
func TestLeftoversOfAnEarlierRelease(t *testing.T) {
	old := vaultdata.Load(t, "atomic")
	old.Run(t, func(t *testing.T, s *activetest.Server) {
		s.SetUpFixtures()
		s.Must(s.Root, engine.Update, "sys/namespaces/team", "")
		live := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/mounts/secret", ""))["uuid"].(string)
		if err := s.Store.Apply(t.Context(), storage.Batch{Writes: []storage.Write{
			storagetest.Put("core/import", `{"mounts":["unserved","`+live+`"],"namespace":"root"}`), storagetest.Put("mount/unserved/x", "x"),
		}}); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Session.Import(t.Context(), old.Open(t), storageimport.Options{}); err == nil || !strings.Contains(err.Error(), "a partial import") {
			t.Errorf("into the same namespace: %v", err)
		}
		if _, err := s.Session.Import(t.Context(), old.Open(t), storageimport.Options{Namespace: "team"}); err != nil || s.CountKeys("mount/unserved/") != 0 {
			t.Errorf("into another: %v, and %d keys are left", err, s.CountKeys("mount/unserved/"))
		}
		s.Must(s.Root, engine.Read, "secret/data/app/db", "")
	})
}

// An import never overwrites settings that an operator has changed. It either keeps those settings and continues, or fails.
func TestOwnSettingsAreNotOverwritten(t *testing.T) {
	old := vaultdata.Load(t, "names")
	for _, c := range []struct{ path, body, refusal string }{
		{"sys/policies/acl/default", `{"policy":"path \"live/secret\" { capabilities = [\"deny\"] }"}`, `"default" was changed`},
		{"sys/auth/token/tune", `{"max_lease_ttl":"1h"}`, "auth/token/ is already tuned"},
		{"sys/quotas/config", `{"enable_rate_limit_audit_logging":true}`, ""},
	} {
		old.Run(t, func(t *testing.T, s *activetest.Server) {
			s.Must(s.Root, engine.Update, c.path, c.body)
			before := activetest.Data(t, s.Must(s.Root, engine.Read, c.path, ""))
			_, err := s.Session.Import(t.Context(), old.Open(t), storageimport.Options{})
			if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%s: got %v, want %q", c.path, err, c.refusal)
			}
			if after := activetest.Data(t, s.Must(s.Root, engine.Read, c.path, "")); !reflect.DeepEqual(after, before) {
				t.Errorf("%s was %v, and is %v", c.path, before, after)
			}
		})
	}
}
