package storageimport

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/storage"
)

// checkTemplates reports templated policies that grant an entity less access than on the old server. Vault allows a slash in a template's
// value, but here such a value grants nothing unless the policy's options allow it.
func (r *importRun) checkTemplates(ctx context.Context, ns *oldNamespace) error {
	affected := map[string]int{}   // by policy: the number of entities
	example := map[string]string{} // by policy: the name of one entity
	prefix := "ns/" + ns.id + "/identity/entity/id/"
	for key, err := range r.store.Keys(ctx, prefix, "") {
		if err != nil {
			return err
		}
		caller, err := ns.identities.Caller(ctx, storage.Begin(r.store), strings.TrimPrefix(key, prefix))
		if errors.Is(err, identity.ErrDisabled) || errors.Is(err, identity.ErrGone) {
			continue
		}
		if err != nil {
			return err
		}

		grantsAccess := func(rule policy.Rule) bool { return rule.Capabilities&policy.Deny == 0 }
		for _, p := range ns.policies.templated {
			rulesWithRefusedValue := p.Fill(caller.Value).Limits
			if slices.ContainsFunc(rulesWithRefusedValue, grantsAccess) {
				affected[p.Name]++
				example[p.Name] = caller.Entity.Name
			}
		}
	}

	for _, p := range ns.policies.templated {
		if n := affected[p.Name]; n > 0 {
			r.report.AddLoss(ns.path+"sys/policies/acl/"+p.Name, fmt.Sprintf(
				"a template grants nothing on this server if the substituted value is empty or contains /, * or +. "+
					"Entities with such a value: %d (for example, the entity %q). "+
					"If their values need slashes, write the policy again with allow_slashes_in_identity_templates", n, example[p.Name]))
		}
	}
	return nil
}
