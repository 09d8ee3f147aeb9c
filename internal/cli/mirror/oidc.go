package mirror

import (
	"context"
	"net/url"
)

// oidcCopy copies what a namespace has below identity/oidc.
type oidcCopy struct{ *realm }

// oidc copies the settings of identity tokens and OIDC providers. Signing keys and client secrets cannot be set through the API.
func (r oidcCopy) oidc(ctx context.Context) error {
	const below = "identity/oidc/"
	config, err := r.source(ctx, below+"config")
	if err != nil {
		return err
	}
	if !isZero(config["issuer"]) {
		r.put(ctx, below+"config", config)
	}
	for _, kind := range []string{"key", "role", "scope", "assignment", "provider"} {
		names, whole, err := r.names(ctx, below+kind)
		if err != nil {
			return err
		}
		for _, name := range names {
			at := below + kind + "/" + name
			data, err := r.source(ctx, at)
			if err != nil {
				return err
			}
			if data == nil || at == below+"assignment/allow_all" { // built in
				continue
			}
			r.translateOIDC(kind, at, data)
			if _, err := r.putRestricted(ctx, at, data); err != nil {
				return err
			}
		}
		r.prune(ctx, whole, below+kind+"/", names)
	}
	return r.reportAll(ctx, below+"client", "not copied, because its client ID and secret cannot be set: create it again, or import a snapshot")
}

// translateOIDC replaces what names something of the old server.
func (r oidcCopy) translateOIDC(kind, at string, data map[string]any) {
	switch kind {
	case "role":
		r.note(at, "its tokens have another signing key and subject: verifiers must fetch the keys again")
		fallthrough
	case "scope":
		data["template"] = r.withAccessors(text(data["template"]))
	case "assignment":
		data["entity_ids"], data["group_ids"] = r.members(data["entity_ids"]), r.members(data["group_ids"])
	case "provider":
		// A read shows the whole issuer, also if it only follows from the server's address. A write takes its scheme and host.
		issuer, err := url.Parse(text(data["issuer"]))
		delete(data, "issuer")
		if err != nil || issuer.Host == "" || at == "identity/oidc/provider/default" {
			return
		}
		if origin := issuer.Scheme + "://" + issuer.Host; origin != r.from.Address() {
			data["issuer"] = origin
			r.note(at, "it keeps the issuer "+origin+", which must lead to the new server")
		}
	}
}
