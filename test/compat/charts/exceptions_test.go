package charts

import (
	"regexp"
	"slices"

	"github.com/strongroom/strongroom/test/helpers/former"
)

// An exception permits one change to the facts of some releases.
type exception struct {
	until  string   // the last release that had the old facts
	was    string   // a regular expression for the old facts
	now    string   // if no later release pins the replacement: each old fact must still be true with this in place of the match
	sets   []string // the sets of values to which it applies; nil for all
	reason string
}

// removeFrom reports whether it removed a fact of the release e.until.
func (e exception) removeFrom(lost recording, current map[string]facts) (removed bool) {
	releases := former.Releases()
	releases = releases[:slices.Index(releases, e.until)+1]
	was := regexp.MustCompile(e.was)

	for from, found := range lost {
		coversSet := e.sets == nil || slices.Contains(e.sets, from.set)
		if !coversSet || !slices.Contains(releases, from.release) {
			continue
		}

		for fact := range found {
			if !was.MatchString(fact) {
				continue
			}
			if e.now != "" && !current[from.set][was.ReplaceAllString(fact, e.now)] {
				continue
			}

			delete(found, fact)
			removed = removed || from.release == e.until
		}
	}
	return removed
}

var exceptions = map[string][]exception{
	"vault": {
		{
			until: "e0fdd71", was: `^(StatefulSet/vault|values.yaml) \S+\.terminationGracePeriodSeconds = 10$`,
			reason: "After the preStop sleep, a server had only five seconds to stop before it was killed.",
		},
		{
			until: "e0fdd71", was: `^StatefulSet/vault \S+\.readinessProbe\.exec\.command has `,
			reason: "An HTTP probe checks the same: that the server is unsealed.",
		},
		{
			until: "e0fdd71", was: `^Pod/vault-server-test \S+(command has servers="\$VAULT_ADDR"|env\[VAULT_SKIP_VERIFY\])`,
			reason: "helm test ignored the user's variables, including the CA. It now has them, and names the Service itself.",
		},
		{
			until: "8b17094", was: `^values.yaml \.injector\.enabled = false$`,
			reason: "The empty default is also off, but keeps the injector in an upgrade from HashiCorp's chart.",
		},
		{
			until: "8b17094", was: `^Certificate/\S+ \.spec\.(duration|renewBefore) = "\d+h"$`,
			reason: "The durations are the same, in cert-manager's own format.",
		},
		{
			until: "96dfe09b", was: `^ServiceMonitor/vault-seals \S+regex = "vault_seal_\(healthy\|pending_changes\)"$`,
			reason: "The filter keeps more metrics.",
		},
		{
			until: "b1d21557", was: `^(Role/vault-discovery-role \.rules has /pods \*) update$`, now: "$1 patch",
			sets:   []string{"recommended", "recommended-one-node"},
			reason: "With update, a server's token could replace a pod's image, and so read the recovery Secret. Servers only patch labels.",
		},
		{
			until: "b1d21557", was: `"(node_sealed\|node_unreachable\|version_mismatch)"`, now: `"data_mismatch|$1"`,
			reason: "A new finding must not alert twice.",
		},
		{
			until: "b1d21557", was: `"audit_failing\|storage_missing"`, now: `"audit_failing|data_damaged|storage_missing"`,
			reason: "A new finding must not alert twice.",
		},
		{
			until: "b1d21557", was: `code=~"seal_unhealthy"`, now: `code=~"seal_unhealthy|seal_own_cluster"`,
			reason: "A new finding must not alert twice.",
		},
		{
			until: "b1d21557", was: `code=~"seal_change_pending"`, now: `code=~"seal_change_pending|seals_apply_in_progress"`,
			reason: "A new finding must not alert twice.",
		},
	},

	"vault-secrets-operator": {
		{
			until: "8b17094", was: `^\w+/vault-secrets-operator-upgrade-crds \S+helm\.sh/hook = "pre-upgrade"$`,
			reason: "An installation kept outdated CRDs, so the hook now runs then too.",
		},
		{
			until: "8b17094", was: `\.schema\.status = \{"type":"object"\}$`,
			reason: "Flux and Helm 4 took a resource without a status for ready, so the status has a default.",
		},
		{
			until: "8b17094", was: `^CustomResourceDefinition/vaultsecrets\.\S+ \S+\.spec\.sources\[\] = `,
			reason: "The added rule constrains only the new field generate.",
		},
		{
			until: "8b17094", was: `\.rules\[StrongroomResourceStale\]\.expr = `,
			reason: "The alert also covers the new kinds.",
		},
		{
			until: "8b17094", was: `^values.yaml \.controller\.manager\.globalTransformationOptions = \{\}$`,
			reason: "The default names excludeRaw, which is still off.",
		},
		{
			until: "b1d21557", was: `has\(self\.vault\) != has\(self\.vaultAuthRef\)`, now: "!has(self.vault) || !has(self.vaultAuthRef)",
			reason: "The rule accepts all that it did, and also a VaultSecret with neither field.",
		},
	},
}
