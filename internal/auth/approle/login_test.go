package approle

import (
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
)

func TestIDsWithANewline(t *testing.T) {
	f := mount(t)
	f.must(engine.Create, "role/r", object{"role_id": "id"})
	f.must(engine.Create, "role/raw", object{"role_id": "raw\n"})
	f.must(engine.Update, "role/raw/custom-secret-id", object{"secret_id": " mine\n"})
	made := f.secretID("r", nil)
	secret := made["secret_id"].(string)
	for _, ids := range [][3]string{{"id\n", secret + "\r\n", "r"}, {" id", secret, "r"}, {"raw\n", " mine\n", "raw"}} {
		resp, err := f.Do(engine.Update, "login", object{"role_id": ids[0], "secret_id": ids[1]})
		if err != nil || resp.Grant.Role != ids[2] {
			t.Errorf("%q: %v", ids, err)
		}
	}
	f.must(engine.Update, "role/r/secret-id-accessor/lookup", object{"secret_id_accessor": made["secret_id_accessor"].(string) + "\n"})
	f.must(engine.Update, "role/r/secret-id/destroy", object{"secret_id": secret + "\n"})
	f.fails(engine.Update, "login", object{"role_id": "id", "secret_id": secret}, "invalid role or secret ID")
}

// A secret ID must not keep networks that its role has lost since.
func TestSecretIDFollowsANarrowedRole(t *testing.T) {
	f := mount(t)
	f.must(engine.Create, "role/r", object{"role_id": "id", "token_bound_cidrs": "192.0.0.0/8,10.0.0.0/8"})
	login := object{"role_id": "id", "secret_id": f.secretID("r", object{"token_bound_cidrs": "192.0.0.0/16,10.1.0.0/16"})["secret_id"]}
	for role, want := range map[string][]string{
		"":                        {"192.0.0.0/16", "10.1.0.0/16"},
		"192.0.2.0/24,10.0.0.0/8": {"10.1.0.0/16", "192.0.2.0/24"},
		"192.0.3.0/24":            nil,
		"172.16.0.0/12":           nil,
	} {
		f.must(engine.Update, "role/r", object{"token_bound_cidrs": role})
		if want == nil {
			f.fails(engine.Update, "login", login, "permission denied")
		} else if resp, err := f.Do(engine.Update, "login", login); err != nil || !slices.Equal(resp.Grant.BoundCIDRs, want) {
			t.Errorf("role with %q: %+v, %v; want %v", role, resp, err, want)
		}
	}
}
