package account_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/auth/approle"
	"github.com/strongroom/strongroom/internal/auth/userpass"
	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	ada    = "auth/userpass/users/ada"
	secret = "secret/data/app/db"
	// cheapHash is of the password "right", with bcrypt's lowest cost.
	cheapHash = "$2a$04$kjXuEtwNg5MjZuBXpSLXtejSaaCvhfYUAK6aF/m/QW..zgLNhUGhy"
)

// server has the user ada, who may read the secret, lease users at db/, and create tokens and secret IDs.
type server struct {
	*activetest.Server
	db *activetest.Accounts
}

func run(t *testing.T, test func(t *testing.T, s server)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := server{db: activetest.NewAccounts()}
		s.Server = activetest.StartWith(t, map[string]mount.Type{
			"lender":   s.db.MountType(),
			"userpass": {Factory: userpass.Factory, Auth: true},
			"approle":  {Factory: approle.Factory, Auth: true},
		})
		defer s.Session.Close()

		s.SetUpFixtures()
		s.write("sys/mounts/db", `{"type":"lender"}`)
		s.write("sys/auth/userpass", `{"type":"userpass"}`)
		s.write("sys/auth/approle", `{"type":"approle"}`)
		s.policy("maker", `path "db/*" { capabilities = ["update"] }
			path "auth/token/create*" { capabilities = ["update"] }
			path "auth/approle/role/+/secret-id" { capabilities = ["update"] }
			path "sys/wrapping/rewrap" { capabilities = ["update"] }`)
		s.addAda()
		test(t, s)
	})
}

func (s server) write(path, body string) {
	s.T.Helper()
	s.Must(s.Root, engine.Update, path, body)
}

func (s server) policy(name, rules string) {
	s.T.Helper()
	s.write("sys/policy/"+name, fmt.Sprintf(`{"policy":%q}`, rules))
}

func (s server) addAda() {
	s.T.Helper()
	s.write(ada, `{"password_hash":"`+cheapHash+`","token_policies":"reader,maker"}`)
}

func (s server) logIn() (token, entity string) {
	s.T.Helper()
	auth := s.Must("", engine.Update, "auth/userpass/login/ada", `{"password":"right"}`).Auth
	return auth.ClientToken, auth.EntityID
}

func (s server) create(parent, path, body string) string {
	s.T.Helper()
	return s.Must(parent, engine.Update, "auth/token/"+path, body).Auth.ClientToken
}

func (s server) wantReads(want bool, tokens ...string) {
	s.T.Helper()
	for i, token := range tokens {
		if _, err := s.Do(token, engine.Read, secret, ""); (err == nil) != want {
			s.T.Errorf("token %d: the read returns the error %v", i, err)
		}
	}
}

func (s server) wantUsers(want int) {
	s.T.Helper()
	activetest.Settle()
	activetest.Settle() // tokens are revoked first, and then their leases
	if got := s.db.ExistingUsers(); len(got) != want {
		s.T.Errorf("the database has the users %q, want %d", got, want)
	}
}

func TestLeasesEndWithTheAccount(t *testing.T) {
	for name, end := range map[string]func(server){
		"deleted":           func(s server) { s.Must(s.Root, engine.Delete, ada, "") },
		"deleted and added": func(s server) { s.Must(s.Root, engine.Delete, ada, ""); s.addAda() },
		"new password":      func(s server) { s.write(ada, `{"password":"other"}`) },
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(_ *testing.T, s server) {
				service, _ := s.logIn()
				s.write(ada, `{"token_type":"batch"}`)
				batch, _ := s.logIn()
				tokens := []string{service, batch, s.create(service, "create", ""), s.create(service, "create", `{"type":"batch"}`)}
				orphan := s.create(service, "create-orphan", "")
				for _, token := range append(tokens, orphan) {
					s.LeaseUser(token, "")
				}

				s.write(ada, `{"password":"right","token_policies":"reader"}`)
				s.Must(service, engine.Update, "auth/token/renew-self", "")
				s.wantUsers(5)
				s.wantReads(true, tokens...)

				end(s)
				s.wantReads(false, tokens...)
				s.wantReads(true, orphan)
				s.wantUsers(1)
			})
		})
	}
}

func TestLoginAfterANewPasswordSurvivesTheSweep(t *testing.T) {
	run(t, func(_ *testing.T, s server) {
		s.write(ada, `{"password":"other"}`)
		s.addAda()
		token, _ := s.logIn()
		s.LeaseUser(token, "")

		s.wantUsers(1)
		s.wantReads(true, token)
	})
}

func TestOwnPasswordKeepsOnlyThatSession(t *testing.T) {
	for path, body := range map[string]string{
		"auth/userpass/self/password": `{"current_password":"right","password":"another password"}`,
		ada + "/password":             `{"password":"other"}`,
	} {
		run(t, func(_ *testing.T, s server) {
			s.policy("reader", `path "secret/*" { capabilities = ["read"] }
				path "auth/userpass/users/ada/password" { capabilities = ["update"] }`)
			stolen, _ := s.logIn()
			own, _ := s.logIn()
			child, share := s.create(own, "create", ""), s.Wrap(own, engine.Read, secret, "")
			s.LeaseUser(own, "")

			s.Must(own, engine.Update, path, body)
			s.wantUsers(1)
			s.wantReads(true, own, child)
			s.wantReads(false, stolen)
			s.Must(share, engine.Update, "sys/wrapping/unwrap", "")
		})
	}
}

// Without its replacement, the token would lose the deny rule, and gain what it denied.
func TestNewPolicyRestrictsButGrantsNothing(t *testing.T) {
	run(t, func(_ *testing.T, s server) {
		s.write("secret/data/other", `{"data":{"k":"v"}}`)
		s.policy("old", `path "secret/data/app/db" { capabilities = ["deny"] }`)
		s.policy("new", `path "secret/data/app/{{identity.entity.metadata.hidden}}" { capabilities = ["deny"] }
			path "secret/data/other" { capabilities = ["read"] }`)
		s.write(ada, `{"token_policies":"reader,maker,old"}`)
		token, entity := s.logIn()
		child := s.create(token, "create", "")
		s.write("identity/entity/id/"+entity, `{"metadata":{"hidden":"db"}}`)

		s.write(ada, `{"token_policies":"reader,maker,new"}`)
		s.wantReads(false, token, child)
		s.Fails(engine.Denied, "permission denied", token, engine.Read, "secret/data/other", "")
		s.Must(token, engine.Update, "auth/token/renew-self", "")

		s.write(ada, `{"token_policies":"new"}`)
		s.Fails(engine.Invalid, "log in again", token, engine.Update, "auth/token/renew-self", "") // or a periodic token would be stuck

		s.write(ada, `{"token_policies":"reader,maker"}`)
		s.wantReads(true, token, child)
		s.write(ada, `{"token_policies":"reader,maker,old"}`)
		s.wantReads(false, token, child)
	})
}

func TestChildKeepsWhatItsParentCouldStillGrant(t *testing.T) {
	run(t, func(_ *testing.T, s server) {
		s.policy("admin", `path "auth/token/create" { capabilities = ["update", "sudo"] }`)
		s.write("auth/token/roles/app", `{"allowed_policies":"reader"}`)
		s.policy("maker", `path "auth/token/create/app" { capabilities = ["update"] required_parameters = ["ttl"] }`)
		s.write(ada, `{"token_policies":"admin,maker,spare"}`)
		token, _ := s.logIn()
		bySudo, byRole := s.create(token, "create", `{"policies":["reader"]}`), s.create(token, "create/app", `{"ttl":"1h"}`)

		s.write(ada, `{"token_policies":"admin,maker"}`)
		s.wantReads(true, bySudo, byRole)
		s.write(ada, `{"token_policies":"maker"}`)
		s.wantReads(false, bySudo)
		s.wantReads(true, byRole)

		s.write("auth/token/roles/app", `{"allowed_policies":""}`)
		s.wantReads(false, byRole)
		s.write("auth/token/roles/app", `{"allowed_policies":"reader"}`)
		s.write(ada, `{"token_policies":""}`)
		s.wantReads(false, byRole)

		s.write("auth/token/revoke-orphan", `{"token":"`+token+`"}`)
		s.Must(bySudo, engine.Read, "auth/token/lookup-self", "")
		s.wantReads(false, bySudo, byRole)
	})
}

func TestWiderTokenRoleTakesNothing(t *testing.T) {
	run(t, func(_ *testing.T, s server) {
		s.write("auth/token/roles/app", `{"orphan":true,"disallowed_policies":"admin"}`)
		token, _ := s.logIn()
		tokens := []string{s.create(token, "create/app", `{"policies":["reader"]}`), s.create(s.Root, "create/app", `{"policies":["reader"]}`)}

		s.write("auth/token/roles/app", `{"disallowed_policies":""}`)
		s.wantReads(true, tokens...)
	})
}

func TestNarrowerNetworksSuspendAToken(t *testing.T) {
	run(t, func(_ *testing.T, s server) {
		s.write(ada, `{"token_bound_cidrs":"10.0.0.0/8"}`)
		revoked, _ := s.logIn()
		childOfRevoked := s.create(revoked, "create", "")
		token, _ := s.logIn()
		child := s.create(token, "create", "")

		for _, network := range []string{"10.1.0.0/16", "192.0.2.0/24"} {
			s.write(ada, `{"token_bound_cidrs":"`+network+`"}`)
			s.wantReads(false, token, child)
		}
		s.Fails(engine.Invalid, "exclude its holder", s.Root, engine.Update, "auth/token/renew", `{"token":"`+token+`"}`)
		s.write("auth/token/revoke-orphan", `{"token":"`+revoked+`"}`)

		s.write(ada, `{"token_bound_cidrs":""}`)
		s.wantReads(true, token, child)
		s.wantReads(false, revoked, childOfRevoked)
	})
}

func TestSharesEndWithTheirCreator(t *testing.T) {
	run(t, func(_ *testing.T, s server) {
		token, entity := s.logIn()
		share := s.Wrap(s.create(token, "create", ""), engine.Read, secret, "")
		share = s.Must(s.Root, engine.Update, "sys/wrapping/rewrap", `{"token":"`+share+`"}`).WrapInfo.Token
		others := s.Wrap(s.Root, engine.Read, secret, "")
		lookUp := `{"token":"` + share + `"}`

		s.Must(token, engine.Update, "auth/token/revoke-self", "")
		s.write("sys/wrapping/lookup", lookUp)

		s.write("identity/entity/id/"+entity, `{"disabled":true}`)
		s.Fails(engine.Invalid, "not valid", share, engine.Update, "sys/wrapping/unwrap", "")
		s.Fails(engine.Invalid, "not valid", s.Root, engine.Update, "sys/wrapping/unwrap", lookUp)
		s.write("identity/entity/id/"+entity, `{"disabled":false}`)
		s.write("sys/wrapping/lookup", lookUp)

		s.write("identity/entity-alias", fmt.Sprintf(`{"name":"a","canonical_id":%q,"mount_accessor":%q}`, entity, s.Accessor("login/")))
		s.Must(s.Root, engine.Delete, ada, "")
		s.addAda()
		s.Fails(engine.Invalid, "not valid", share, engine.Update, "sys/wrapping/unwrap", "")
		s.Must(others, engine.Update, "sys/wrapping/unwrap", "")
	})
}

func TestRemovalReachesOtherNamespaces(t *testing.T) {
	run(t, func(t *testing.T, s server) {
		s.write("sys/namespaces/team", "")
		s.write("team/sys/mounts/db", `{"type":"lender"}`)
		s.policy("maker", `path "team/*" { capabilities = ["read", "update", "sudo"] }`)
		token, _ := s.logIn()
		child := s.Must(token, engine.Update, "team/auth/token/create", "").Auth.ClientToken
		orphan := s.Must(token, engine.Update, "team/auth/token/create-orphan", "").Auth.Token
		share := s.Wrap(token, engine.Read, "team/sys/mounts", "")
		s.write(ada, `{"token_type":"batch"}`)
		batch, _ := s.logIn()
		s.Must(batch, engine.Update, "team/db/creds/app", "")
		s.wantUsers(1)

		warnings := s.Must(s.Root, engine.Delete, ada, "").Warnings
		if want := "\nvault token revoke -namespace=team/ -accessor " + orphan.Accessor; !strings.HasSuffix(warnings[0], want) {
			t.Errorf("got %q, want %q", warnings, want)
		}
		s.Fails(engine.Denied, "invalid token", child, engine.Read, "auth/token/lookup-self", "")
		s.Fails(engine.Invalid, "not valid", share, engine.Update, "sys/wrapping/unwrap", "")
		s.wantUsers(0)
	})
}

func TestRemovalNamesWhatIsLeft(t *testing.T) {
	run(t, func(t *testing.T, s server) {
		s.write("auth/approle/role/web", "")
		s.write("auth/approle/role/web/secret-id", "")
		s.create(s.Root, "create-orphan", "")
		token, entity := s.logIn()
		first := s.create(s.create(token, "create", ""), "create-orphan", "")
		orphan := s.Must(first, engine.Update, "auth/token/create-orphan", "").Auth.Token.Accessor
		s.Must(first, engine.Update, "auth/token/revoke-self", "")
		secretID := activetest.Data(t, s.Must(token, engine.Update, "auth/approle/role/web/secret-id", ""))["secret_id_accessor"]

		want := []string{
			"vault token revoke -accessor " + orphan,
			fmt.Sprint("vault write auth/approle/role/web/secret-id-accessor/destroy secret_id_accessor=", secretID),
			"vault audit search -secrets -name=" + entity,
		}
		for range 2 { // the second time, her entity is gone
			var commands []string
			for _, warning := range s.Must(s.Root, engine.Delete, "auth/userpass/users/ADA", "").Warnings {
				_, command, _ := strings.Cut(warning, "\n")
				commands = append(commands, command)
			}
			if !slices.Equal(commands, want) {
				t.Errorf("got %q, want %q", commands, want)
			}
		}

		helpDesk := s.Grant("help-desk", `path "auth/userpass/users/*" { capabilities = ["delete"] }`)
		if warnings := s.Must(helpDesk, engine.Delete, ada, "").Warnings; !strings.Contains(warnings[0], "secret IDs (2)") {
			t.Errorf("a caller who may revoke nothing gets the warnings %q", warnings)
		}
		if warnings := s.Must(s.Root, engine.Delete, ada+"a", "").Warnings; !strings.Contains(warnings[0], `no user "adaa"`) {
			t.Errorf("a mistyped name gets the warnings %q", warnings)
		}
	})
}

func TestEntityWithAnotherLoginStays(t *testing.T) {
	run(t, func(t *testing.T, s server) {
		_, entity := s.logIn()
		s.write("identity/entity-alias", fmt.Sprintf(`{"name":"a","canonical_id":%q,"mount_accessor":%q}`, entity, s.Accessor("login/")))

		if warnings := s.Must(s.Root, engine.Delete, ada, "").Warnings; !strings.Contains(warnings[0], "can still log in at auth/login/") {
			t.Errorf("the warnings are %q", warnings)
		}
		s.Must(s.Root, engine.Read, "identity/entity/id/"+entity, "")

		s.addAda()
		if _, next := s.logIn(); next == entity {
			t.Error("the new user has the old entity")
		}
	})
}

// An earlier release, or Vault, deletes only the user's record.
func TestNewUserInheritsNothingFromAnEarlierDeletion(t *testing.T) {
	run(t, func(t *testing.T, s server) {
		token, entity := s.logIn()
		s.LeaseUser(token, "")
		tx := storage.Begin(s.Store)
		for key := range activetest.Keys(t, s.Store) {
			if strings.HasSuffix(key, "/user/ada") {
				tx.Delete(key)
			}
		}
		if err := tx.Commit(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.wantReads(false, token)

		time.Sleep(time.Second)
		s.addAda()
		s.wantReads(false, token)
		s.wantUsers(0)
		if _, next := s.logIn(); next == entity {
			t.Error("the new user has the old entity")
		}
	})
}

// Terraform creates the alias and the user in either order.
func TestNewUserGetsAPreparedEntity(t *testing.T) {
	run(t, func(t *testing.T, s server) {
		s.Must(s.Root, engine.Delete, ada, "")
		entity := activetest.Data(t, s.Must(s.Root, engine.Update, "identity/entity", `{"name":"Ada"}`))["id"]
		alias := fmt.Sprintf(`{"name":"ada","canonical_id":%q,"mount_accessor":%q}`, entity, s.Accessor("userpass/"))
		s.write("identity/entity-alias", alias)
		s.write("identity/group", fmt.Sprintf(`{"name":"ops","member_entity_ids":%q}`, entity))

		s.addAda()
		if _, got := s.logIn(); got != entity {
			t.Errorf("she has the entity %s, want %s", got, entity)
		}
		if warnings := s.Must(s.Root, engine.Delete, ada, "").Warnings; !strings.Contains(warnings[0], "groups: ops") {
			t.Errorf("the warnings are %q", warnings)
		}
	})
}
