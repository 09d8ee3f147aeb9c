package server

import (
	"fmt"
	"testing"

	"github.com/hashicorp/vault/api"
)

// A token that cannot read the target gets the same responses, and leaves the same versions, whether its guess is right or wrong.
func TestRecoverConfirmsNoGuessWithoutRead(t *testing.T) {
	r := startRecovering(t)
	mounts := map[string]string{"kv/": `{"v":%q}`, "secret/data/": `{"data":{"v":%q}}`, "sys/policies/acl/": `{"policy":"path \"%s\" { capabilities = [\"read\"] }"}`}
	for prefix, value := range mounts {
		for _, guess := range []string{"right", "wrong"} {
			r.put(prefix+"hidden-"+guess, fmt.Sprintf(value, "right"))
			r.put(prefix+"own-"+guess, fmt.Sprintf(value, guess))
		}
	}
	r.load(r.save())
	for prefix, value := range mounts {
		user := r.as(fmt.Sprintf(`path "%[1]sown-*" { capabilities = ["read", "recover"] }
			path "%[1]shidden-*" { capabilities = ["create", "update", "recover"] }`, prefix))
		responses := map[string]string{}
		for _, guess := range []string{"right", "wrong"} {
			target, copier := prefix+"hidden-"+guess, *user
			copier.client = user.client.WithNamespace("")
			copier.client.AddHeader(api.RecoverSourcePathHeaderName, prefix+"own-"+guess)
			for _, options := range []string{`{"dry_run":true}`, `{"dry_run":true,"keep_existing":true}`, `{"keep_existing":true}`, `{}`} {
				r.put(target, fmt.Sprintf(value, "right"))
				responses[guess] += dataOf(r.must(copier.recoverWith(target, options))) // compares the guess with the live value
				user.put(target, fmt.Sprintf(value, guess))
				responses[guess] += dataOf(r.must(user.recoverWith(target, options))) // compares it with the snapshot's
			}
		}
		if responses["right"] != responses["wrong"] {
			t.Errorf("%s: a right guess gets\n%s\nand a wrong one\n%s", prefix, responses["right"], responses["wrong"])
		}
		r.has(responses["right"], `"not_compared":true`)
		r.has(dataOf(r.must(user.recover(prefix+"own-right"))), `"outcome":"unchanged"`)
	}
}
