package vaultpushsecret

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
	"github.com/strongroom/strongroom/internal/operator/vaulttest"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// pusher is a resource that pushes to secret/app.
type pusher struct {
	self
	want map[string]string
	pool *vaultclient.Pool
	at   vaultclient.Login
}

func pushers(t *testing.T, server *vaulttest.Server, n int, value func(int) string) []*pusher {
	t.Helper()
	server.Auth.SetRole("app", vaulttest.Role{Namespace: "shop", Account: "default", Paths: []string{"secret/*"}})
	pool := vaultclient.NewPool(func(_ context.Context, login vaultclient.Login) (string, error) {
		return vaulttest.Token(login.ServiceAccount.Namespace, login.ServiceAccount.Name), nil
	}, server.Dial(t))
	all := make([]*pusher, n)
	for i := range all {
		all[i] = &pusher{
			self: self{owner: fmt.Sprintf("VaultPushSecret/shop/p%d", i), uid: strconv.Itoa(i), path: "secret/app"},
			want: map[string]string{"A": value(i)}, pool: pool,
			at: vaultclient.Login{
				Server: vaultclient.Server{Address: "http://vault.vault:8200"}, Mount: "kubernetes", Role: "app",
				ServiceAccount: types.NamespacedName{Namespace: "shop", Name: "default"},
			},
		}
	}
	return all
}

// push pushes once, and notes what the status would.
func (p *pusher) push(t *testing.T) error {
	return p.pool.Do(t.Context(), p.at, func(ctx context.Context, client *vaultclient.Client) error {
		where, err := at(v1beta1.VaultPushSecretSpec{Mount: "secret", Path: "app"})
		if err != nil {
			return err
		}
		where.client, where.login = client, p.at
		do, version, _, err := where.make(ctx, p.want, p.self, false, func(claim string, replaced int) error {
			if p.claim = claim; replaced > 0 {
				p.version = where.called(replaced)
			}
			return nil
		})
		if err == nil || do == write || do == restore {
			p.version = where.called(version)
		}
		return err
	})
}

// Many claim one path at the same moment: when all have looked again, exactly one has it, and the server holds its value
// and its mark.
func TestOneOfManyClaimsAPlace(t *testing.T) {
	for name, test := range map[string]struct {
		value     func(int) string
		overwrite bool
	}{
		"different":         {func(i int) string { return strconv.Itoa(i) }, false},
		"equal":             {func(int) string { return "same" }, false},
		"all may take over": {func(i int) string { return strconv.Itoa(i) }, true},
	} {
		for round := range 20 {
			server := vaulttest.New()
			all := pushers(t, server, 5, test.value)
			var group sync.WaitGroup
			for _, each := range all {
				each.overwrite, each.edited = test.overwrite, true
				group.Go(func() { _ = each.push(t) })
			}
			group.Wait()
			winner := -1
			for range len(all) + 1 { // each looks until the one that has it is the same twice
				winner = -1
				for i, each := range all {
					err := each.push(t)
					if err == nil {
						each.edited = false
						winner = i
					} else if !condition.Is(err, v1beta1.ReasonTargetConflict, v1beta1.ReasonDrift) {
						t.Fatalf("%s: %v", name, err)
					}
				}
			}
			won := 0
			for _, each := range all {
				if err := each.push(t); err == nil {
					won++
				} else if !condition.Is(err, v1beta1.ReasonTargetConflict) {
					t.Errorf("%s, round %d: a loser says %v", name, round, err)
				}
			}
			versions := server.KV.Versions("secret/app")
			if won != 1 || server.KV.Custom("secret/app")[ownerMark] != all[winner].owner || versions[len(versions)-1]["A"] != all[winner].want["A"] {
				t.Errorf("%s, round %d: %d have it, %s last; the mark is %v", name, round, won, all[winner].owner, server.KV.Custom("secret/app"))
			}
			if count := len(versions); !test.overwrite && count != 1 {
				t.Errorf("%s, round %d: the winner's value was written over: %d versions", name, round, count)
			}
		}
	}
}

// meddled does something just before the server answers the first request of a kind.
func meddled(server *vaulttest.Server, method, path string, what func()) {
	var once sync.Once
	server.Meddle(func(m, p string) {
		if m == method && p == path {
			once.Do(what)
		}
	})
}

// What somebody else writes between the look and the write, or between the look and the mark, stays.
func TestNothingIsClaimedThatSomebodyWroteMeanwhile(t *testing.T) {
	server := vaulttest.New()
	p := pushers(t, server, 1, func(int) string { return "ours" })[0]
	meddled(server, "PUT", "secret/data/app", func() { server.KV.Put("secret/app", map[string]any{"A": "theirs"}) })
	if err := p.push(t); !condition.Is(err, v1beta1.ReasonDrift) {
		t.Errorf("written over what was written meanwhile: %v", err)
	}
	if err := p.push(t); !condition.Is(err, v1beta1.ReasonTargetConflict) {
		t.Errorf("at the next look: %v", err)
	}
	if custom := server.KV.Custom("secret/app"); len(custom) > 0 {
		t.Errorf("a claim that came to nothing is left: %v", custom)
	}

	server = vaulttest.New()
	p = pushers(t, server, 1, func(int) string { return "same" })[0]
	server.KV.Put("secret/app", map[string]any{"A": "same"}) // equal: it needs a mark only
	meddled(server, http.MethodPatch, "secret/metadata/app", func() { server.KV.Put("secret/app", map[string]any{"A": "theirs"}) })
	if err := p.push(t); !condition.Is(err, v1beta1.ReasonDrift) {
		t.Errorf("marked what was written meanwhile: %v", err)
	}
	if mark := server.KV.Custom("secret/app")[ownerMark]; mark != "" {
		t.Errorf("it bears the mark %q", mark)
	}
	if err := p.push(t); !condition.Is(err, v1beta1.ReasonTargetConflict) {
		t.Errorf("at the next look: %v", err)
	}
	if versions := server.KV.Versions("secret/app"); versions[len(versions)-1]["A"] != "theirs" {
		t.Errorf("the server holds %v", versions)
	}
}

// A login that may write the data and not the mark is told so, and writes nothing that it could not mark.
func TestAMarkThatIsDenied(t *testing.T) {
	server := vaulttest.New()
	p := pushers(t, server, 1, func(int) string { return "1" })[0]
	server.Meddle(func(method, path string) {
		status := 0
		if method != http.MethodGet && path == "secret/metadata/app" {
			status = 403
		}
		server.Fail("secret/metadata/app", status, `{"errors":["permission denied"]}`)
	})
	for _, value := range []string{"1", "1", "2"} {
		p.want["A"] = value
		if err := p.push(t); !condition.Is(err, v1beta1.ReasonPermissionDenied) {
			t.Errorf("%s: %v", value, err)
		}
	}
	server.Meddle(nil)
	server.Fail("secret/metadata/app", 0, "")
	p.want["A"] = "3"
	if err := p.push(t); err != nil {
		t.Error(err)
	}
	if versions := server.KV.Versions("secret/app"); len(versions) != 1 || versions[0]["A"] != "3" || server.KV.Custom("secret/app")[ownerMark] != p.owner {
		t.Errorf("%v, %v", versions, server.KV.Custom("secret/app"))
	}
}

// An operator ends before or after each of its writes, alone or with a rival: the next one has what it was about to have,
// though the Secret changed meanwhile, and never what the rival has.
func TestAClaimOutlivesTheOperator(t *testing.T) {
	for step := range 6 { // before each of the three writes of a claim, the data and the mark; after all of them
		for _, rival := range []string{"none", "at that moment", "overtaken"} {
			for _, value := range []string{"0", "changed"} {
				name := fmt.Sprintf("step %d, rival: %s, then %s", step, rival, value)
				server := vaulttest.New()
				all := pushers(t, server, 2, strconv.Itoa)
				a, b := all[0], all[1]
				writes := 0
				dies := func(method, path string) {
					if method == http.MethodGet || !strings.HasPrefix(path, "secret/") {
						return
					}
					if writes++; writes == step+1 {
						server.Meddle(nil)
						if rival == "at that moment" {
							_ = b.push(t)
						}
						panic(http.ErrAbortHandler)
					}
				}
				if rival == "overtaken" { // it looked before, and goes on after
					meddled(server, http.MethodPatch, "secret/metadata/app", func() {
						server.Meddle(dies)
						_ = a.push(t)
						server.Meddle(nil)
					})
					_ = b.push(t)
				} else {
					server.Meddle(dies)
					_ = a.push(t)
					server.Meddle(nil)
				}
				a.pool, a.version, a.want["A"] = pushers(t, server, 1, strconv.Itoa)[0].pool, "", value
				for range 3 {
					for _, each := range all {
						if rival != "none" || each == a {
							_ = each.push(t)
						}
					}
				}
				checkOwner(t, name, server, all, rival == "overtaken" && step >= 4 && value != "0")
			}
		}
	}
}

// checkOwner fails unless one has the place, with its value and its mark alone; or none, where that may be.
func checkOwner(t *testing.T, name string, server *vaulttest.Server, all []*pusher, none bool) {
	t.Helper()
	var owners []*pusher
	for _, each := range all {
		if err := each.push(t); err == nil {
			owners = append(owners, each)
		} else if !condition.Is(err, v1beta1.ReasonTargetConflict) {
			t.Errorf("%s: %v", name, err)
		}
	}
	custom, versions := server.KV.Custom("secret/app"), server.KV.Versions("secret/app")
	switch {
	case len(owners) == 0 && none:
		if len(custom) != 0 || len(versions) != 1 || versions[0]["A"] != "0" {
			t.Errorf("%s: nobody has it, marked %v, %v", name, custom, versions)
		}
	case len(owners) != 1:
		t.Errorf("%s: %d have it, marked %v, %v", name, len(owners), custom, versions)
	case len(custom) != 2 || custom[ownerMark] != owners[0].owner || versions[len(versions)-1]["A"] != owners[0].want["A"]:
		t.Errorf("%s: %s has it, marked %v, %v", name, owners[0].owner, custom, versions)
	}
}

// What somebody else wrote while no operator ran is not taken for what it was about to write.
func TestAClaimIsNoProofOfWhatOthersWrote(t *testing.T) {
	server := vaulttest.New()
	p := pushers(t, server, 1, strconv.Itoa)[0]
	meddled(server, http.MethodPut, "secret/data/app", func() { panic(http.ErrAbortHandler) })
	if err := p.push(t); err == nil || server.KV.Custom("secret/app")[claimMark] == "" {
		t.Fatalf("it did not end after its claim: %v", err)
	}
	server.KV.Put("secret/app", map[string]any{"A": "theirs"})
	p.pool = pushers(t, server, 1, strconv.Itoa)[0].pool
	if err := p.push(t); !condition.Is(err, v1beta1.ReasonTargetConflict) {
		t.Errorf("it says %v", err)
	}
	if custom, versions := server.KV.Custom("secret/app"), server.KV.Versions("secret/app"); len(custom) != 0 || len(versions) != 1 {
		t.Errorf("marked %v, %v", custom, versions)
	}
}

// With driftPolicy Report an operator that ends before or after each of its writes takes none of them for somebody else's,
// though the Secret changed meanwhile; and what somebody else wrote since stays, and is told.
func TestReportKnowsItsOwnWrites(t *testing.T) {
	for _, first := range []bool{true, false} {
		for step, done := 0, false; !done; step++ {
			for _, foreign := range []bool{false, true} {
				name := fmt.Sprintf("first: %v, ends at write %d, somebody else wrote since: %v", first, step, foreign)
				server := vaulttest.New()
				p := pushers(t, server, 1, strconv.Itoa)[0]
				if !first { // until now it restored what others wrote, so that there is no key yet
					if err := p.push(t); err != nil {
						t.Fatal(err)
					}
				}
				stored := p.version
				writes := 0
				server.Meddle(func(method, path string) {
					if method == http.MethodGet || !strings.HasPrefix(path, "secret/") {
						return
					}
					if writes++; writes > step {
						panic(http.ErrAbortHandler)
					}
				})
				p.report, p.want["A"] = true, "about to be"
				done = p.push(t) == nil
				server.Meddle(nil)
				if p.version = stored; foreign { // the operator ended before it could store the new one
					server.KV.Put("secret/app", map[string]any{"A": "theirs"})
				}
				p.pool, p.want["A"] = pushers(t, server, 1, strconv.Itoa)[0].pool, "changed"
				err, want := p.push(t), "changed"
				if foreign {
					want = "theirs"
				}
				if versions := server.KV.Versions("secret/app"); versions[len(versions)-1]["A"] != want || foreign != condition.Is(err, v1beta1.ReasonDrift, v1beta1.ReasonTargetConflict) || !foreign && err != nil {
					t.Errorf("%s: the server holds %v, and it says %v", name, versions, err)
				}
			}
		}
	}
}

// What somebody else puts into custom_metadata at the very moment of a mark stays: the server merges, where the policy lets
// it. Where it does not, all is written as it is then.
func TestMarksLeaveWhatOthersPutThere(t *testing.T) {
	for name, patches := range map[string]bool{"with patch": true, "without": false} {
		server := vaulttest.New()
		p := pushers(t, server, 1, strconv.Itoa)[0]
		marked := 0
		server.Meddle(func(method, path string) {
			if path != "secret/metadata/app" {
				return
			}
			server.Fail(path, 0, "")
			switch {
			case method == http.MethodPatch && !patches:
				server.Fail(path, http.StatusForbidden, `{"errors":["permission denied"]}`)
				fallthrough
			case method == http.MethodPatch:
				marked++
				server.KV.Describe("secret/app", fmt.Sprint("theirs-", marked), "1")
			}
		})
		if err := p.push(t); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		custom := server.KV.Custom("secret/app")
		if marked < 2 || len(custom) != marked+2 || custom[ownerMark] != p.owner {
			t.Errorf("%s: after %d marks it holds %v", name, marked, custom)
		}
	}
}
