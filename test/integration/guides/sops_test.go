//go:build clients

package guides_test

import (
	"testing"

	"github.com/strongroom/strongroom/test/helpers/conda"
)

const sopsPackage = "go-sops=3.13"

const sopsSecret = `apiVersion: v1
kind: Secret
metadata:
    name: db
data:
    user: YWxpY2U=
stringData:
    password: correct-horse
`

// sopsSetup checks the guide's example with the real SOPS. Flux is not installed, so the sops command decrypts
// in its place, with what Flux has: the file, and the token that the guide puts into a Secret.
func sopsSetup(t *testing.T, s *session) {
	s.save(t, "secret.yaml", sopsSecret)
	s.run(t, "PATH=$PATH:"+conda.Require(t, sopsPackage)+`
cp secret.yaml plain.yaml
kubectl() { flux_token=${*}; flux_token=${flux_token##*--from-literal=sops.vault-token=}; }
as_flux() { env -u VAULT_ADDR VAULT_TOKEN="${flux_token:?}" "$@"; }
decrypts() { as_flux sops decrypt "$1" | cmp - plain.yaml && echo "$1 is intact"; }`)
	t.Cleanup(func() {
		if t.Failed() {
			return
		}
		for _, step := range [][2]string{
			{"cat secret.yaml", "name: db\nuser: ENC[…\npassword: ENC[…\nenc: vault:v1:…"},
			{"decrypts secret.yaml", "secret.yaml is intact"},
			{"as_flux sops rotate secret.yaml", "…permission denied…"},
			{"vault write -f sops/keys/flux/rotate; decrypts secret.yaml", "secret.yaml is intact"},
			{"cp secret.yaml old.yaml; sops rotate -i secret.yaml; cat secret.yaml", "enc: vault:v2:…"},
			{"vault write sops/keys/flux/config min_decryption_version=2; decrypts secret.yaml", "secret.yaml is intact"},
			{"decrypts old.yaml", "…too old…"},
			{`vault token renew "$flux_token"`, "token_duration 768h"},
			// A .sops.yaml can replace the flags.
			{`printf 'creation_rules: [{encrypted_regex: "^(data|stringData)$", hc_vault_transit_uri: "%s"}]' "$VAULT_ADDR/v1/sops/keys/flux" >.sops.yaml
sops encrypt plain.yaml >new.yaml; decrypts new.yaml`, "new.yaml is intact"},
		} {
			basicExpect(t, s, step[0], step[1])
		}
	})
}
