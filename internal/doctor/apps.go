package doctor

import (
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// AppsRoleUnlimited is the code of the finding about the role apps as earlier releases created it. It does not stop the heartbeat.
const AppsRoleUnlimited = "apps_role_unlimited"

// LimitAppsRoleCommand gives the role apps the maximum that "operator setup" gives a new one.
const LimitAppsRoleCommand = "vault write auth/kubernetes/role/apps token_max_ttl=4h"

// checkAppsRole accepts any lifetime that the role sets, because the owner has then chosen it.
func (f Facts) checkAppsRole(c *Check) {
	if f.AppsRoleFallbackTTL <= 24*time.Hour {
		return
	}

	fix := "# If a VaultAuthRole manages the role, add token_max_ttl: 4h to its spec.data instead\n"
	if f.Recommended == "" {
		fix += "# Leases expire with their token, so any dynamic credentials of this role will be replaced every 4 hours\n" +
			"# Tokens that were already renewed for longer stay valid. If token_ttl is longer, add token_ttl=4h\n" +
			LimitAppsRoleCommand
	} else {
		fix += "# Save your kit here as recovery-kit.yaml. Then:\n" + f.rerunSetup()
	}

	c.add(Warning, "apps_role_unlimited", fix,
		"The role apps has no token_max_ttl, so a deleted namespace's token can read its next owner's secrets for up to %s",
		timing.Describe(f.AppsRoleFallbackTTL))
}
