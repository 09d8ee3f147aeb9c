package setup

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/doctor"
)

// appsRoleLimits is the part of the stored role apps that decides how long its tokens live. The durations are in seconds.
type appsRoleLimits struct {
	Policies       []string `json:"token_policies"`
	TTL            int64    `json:"token_ttl"`
	MaxTTL         int64    `json:"token_max_ttl"`
	ExplicitMaxTTL int64    `json:"token_explicit_max_ttl"`
	Period         int64    `json:"token_period"`
}

// limitAppsRole corrects a role apps that was created before setup gave it a maximum TTL.
func (s *clusterSetup) limitAppsRole(ctx context.Context) error {
	var stored struct{ Data appsRoleLimits }
	found, err := s.read(ctx, appsRolePath, &stored)
	if !found {
		return err
	}

	role := stored.Data
	if !slices.Contains(role.Policies, appsPolicy) {
		return nil // an unrelated role of the same name
	}

	if role.MaxTTL == 0 {
		edits, err := s.findAppsEdits(ctx)
		if err != nil {
			return err
		}
		if edits != nil {
			s.explainEditedAppsRole(role, edits)
			return nil
		}

		role.MaxTTL = appsMaxTTL
		if err := s.write(ctx, appsRolePath, map[string]any{"token_max_ttl": role.MaxTTL}); err != nil {
			return err
		}
		fmt.Fprintln(s.Stderr, "The role apps now has token_max_ttl=4h. If a VaultAuthRole manages it, add that to its spec.data too.")
	}

	if err := s.listOverlongAppsTokens(ctx, role.MaxTTL); err != nil {
		s.WarnOf(cli.APIError("The tokens of the role apps were not checked", err))
	}
	return nil
}

// findAppsEdits names what differs from the role and the policy that setup created without a maximum TTL.
func (s *clusterSetup) findAppsEdits(ctx context.Context) ([]string, error) {
	var role struct{ Data map[string]any }
	if _, err := s.read(ctx, appsRolePath, &role); err != nil {
		return nil, err
	}
	original := appsRoleFields()
	delete(original, "token_max_ttl")
	edits := differingRoleFields(role.Data, original)

	var auth struct{ Data struct{ Accessor string } }
	if _, err := s.read(ctx, "sys/auth/kubernetes", &auth); err != nil {
		return nil, err
	}
	policyDiffers, err := s.appsPolicyDiffers(ctx, fmt.Sprintf(appsPolicyFormat, auth.Data.Accessor))
	if err != nil {
		return nil, err
	}
	if policyDiffers {
		edits = append(edits, "the policy "+appsPolicy)
	}
	return edits, nil
}

// explainEditedAppsRole leaves the maximum to the owner, because an edit may allow dynamic credentials, which expire with their token.
func (s *clusterSetup) explainEditedAppsRole(role appsRoleLimits, edits []string) {
	fmt.Fprintf(s.Stderr, "The role apps is left alone, because someone has edited %s.\n", cli.Printable(strings.Join(edits, ", ")))
	if role.ExplicitMaxTTL > 0 || role.Period > 0 {
		return
	}

	command := doctor.LimitAppsRoleCommand
	if role.TTL > appsMaxTTL {
		command += " token_ttl=4h"
	}
	s.Warn("Its tokens have no maximum, so they outlive a deleted namespace. " +
		"A maximum of 4 hours also replaces the role's dynamic credentials that often. To set it, " + s.offerCommand(command))
}

// listOverlongAppsTokens finds the tokens that were renewed beyond maxTTL before the role had it: a new maximum limits only
// later renewals. It revokes none, because its client may be an application that cannot log in again.
func (s *clusterSetup) listOverlongAppsTokens(ctx context.Context, maxTTL int64) error {
	var accessors struct{ Data struct{ Keys []string } }
	if err := cli.RequestJSON(ctx, s.client, "LIST", "auth/token/accessors", nil, &accessors); err != nil {
		return err
	}

	for _, accessor := range accessors.Data.Keys {
		var lookup struct {
			Data struct {
				Path    string
				TTL     int64
				Expires time.Time `json:"expire_time"`
				Meta    map[string]string
			}
		}
		err := cli.RequestJSON(ctx, s.client, http.MethodPost, "auth/token/lookup-accessor", map[string]string{"accessor": accessor}, &lookup)
		if cli.IsStatus(err, http.StatusBadRequest) {
			continue // it has just expired
		}
		if err != nil {
			return err
		}

		token := lookup.Data
		isOfAppsRole := token.Path == "auth/kubernetes/login" && token.Meta["role"] == "apps"
		if !isOfAppsRole || token.TTL <= maxTTL {
			continue
		}

		account := token.Meta["service_account_namespace"] + "/" + token.Meta["service_account_name"]
		s.Warn(fmt.Sprintf("A token of %s exceeds the maximum of the role apps, and is valid until %s. To revoke it, %s",
			cli.Printable(account), token.Expires.Format(time.RFC3339), s.offerCommand("vault token revoke -accessor "+accessor)))
	}
	return nil
}

// offerCommand ends a sentence with a command that runs in this pod, where the owner is logged in.
func (s *clusterSetup) offerCommand(command string) string {
	namespace := cmp.Or(s.Env("VAULT_K8S_NAMESPACE"), "vault")
	pod := cmp.Or(s.Env("VAULT_K8S_POD_NAME"), "vault-0")
	return "copy this without the #|:\n\n    kubectl exec -n " + namespace + " " + pod + " -- " + command + "\n"
}
