package kubernetes

import (
	"context"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine/takeover"
)

// Import implements takeover.Importer.
func (m *Method) Import(ctx context.Context, from takeover.Source, into takeover.Target) error {
	if err := takeover.Write(ctx, from, into, "config", "config", func(r takeover.Record) takeover.Record {
		// Vault before 1.4 lacks this field and checks the issuer. The default of true would turn that check off.
		if r.IsBlank("disable_iss_validation") {
			r.Set("disable_iss_validation", false)
		}
		if !r.IsBlank("use_annotations_as_alias_metadata") {
			into.Note("config", "use_annotations_as_alias_metadata is set, so logins fail unless this server can get service accounts. "+
				"In the Helm chart, set server.authDelegator.readServiceAccounts=true")
		}
		return r.Rename("host", "kubernetes_host", "ca_cert", "kubernetes_ca_cert")
	}); err != nil {
		return err
	}

	return takeover.EachRecord(ctx, from, "role/", func(name string, r takeover.Record) error {
		if r.IsBlank("alias_name_source") {
			r.Set("alias_name_source", aliasByUID)
		}
		return into.Write(ctx, "role/"+name, auth.ImportToken(r,
			"policies", "policies",
			"num_uses", "num_uses",
			"ttl", "ttl",
			"max_ttl", "max_ttl",
			"period", "period",
			"BoundCIDRs", "bound_cidrs"))
	})
}
