package mfa

import (
	"context"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// Complete prompts for the codes and passkeys that a login needs, and returns the login's token.
// If it cannot prompt, it returns secret unchanged, so that the user can see what to send to sys/mfa/validate.
func Complete(ctx context.Context, c *cli.Call, client *api.Client, secret *api.Secret) (*api.Secret, error) {
	methods := methodsToPrompt(secret)
	if len(methods) == 0 || c.ReadPassword == nil || c.Options.NonInteractive {
		return secret, nil
	}

	requestID := secret.Auth.MFARequirement.MFARequestID
	payload := map[string]any{}
	for _, method := range methods {
		code, err := promptFactor(ctx, c, client, requestID, method, factorName(method, methods))
		if err != nil {
			return nil, err
		}
		payload[method.ID] = []string{code}
	}

	validated, err := client.Sys().MFAValidateWithContext(ctx, requestID, payload)
	if err != nil {
		return nil, cli.APIError("Error validating the second factor", err)
	}
	if validated == nil {
		return nil, cli.Responsef("The server accepted the second factor but sent no token: log in again")
	}
	return validated, nil
}

// promptFactor returns the proof for one method. It is empty for a method that sends a push notification.
func promptFactor(
	ctx context.Context, c *cli.Call, client *api.Client, requestID string, method *api.MFAMethodID, name string,
) (string, error) {
	if isPasskey(method) {
		return promptPasskey(ctx, c, client, requestID, method)
	}
	if !method.UsesPasscode {
		return "", nil
	}
	return c.SecretInput(ctx, "Code for the "+cli.Printable(name))
}

// factorName returns a name such as "totp method phone". It has the ID only if nothing else tells the login's methods apart.
func factorName(method *api.MFAMethodID, all []*api.MFAMethodID) string {
	name := strings.TrimSpace(method.Type + " method " + method.Name)
	isTwin := func(m *api.MFAMethodID) bool {
		return m.ID != method.ID && m.Type == method.Type && m.Name == method.Name
	}
	if slices.ContainsFunc(all, isTwin) {
		return name + " " + method.ID
	}
	return name
}

func isPasskey(m *api.MFAMethodID) bool { return m.Type == "webauthn" }

// methodsToPrompt returns the first method of each constraint, because the server lists the methods that the user can use first.
// Like Vault's CLI, it returns nil if there are several constraints or methods. A login with a passkey is the exception, because
// a user cannot submit a passkey by hand.
func methodsToPrompt(secret *api.Secret) []*api.MFAMethodID {
	if secret == nil || secret.Auth == nil || secret.Auth.MFARequirement == nil {
		return nil
	}

	constraints := secret.Auth.MFARequirement.MFAConstraints
	offered := 0
	var methods []*api.MFAMethodID
	for _, name := range cli.SortedKeys(constraints) {
		c := constraints[name]
		if c == nil || len(c.Any) == 0 || c.Any[0] == nil {
			return nil
		}
		offered += len(c.Any)

		first := c.Any[0]
		if slices.ContainsFunc(methods, func(m *api.MFAMethodID) bool { return m.ID == first.ID }) {
			continue
		}
		if isPasskey(first) { // prompt for it first, because codes would expire while the browser is open
			methods = slices.Insert(methods, 0, first)
		} else {
			methods = append(methods, first)
		}
	}

	if offered > 1 && !slices.ContainsFunc(methods, isPasskey) {
		return nil
	}
	return methods
}
