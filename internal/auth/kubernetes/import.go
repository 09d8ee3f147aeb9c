package kubernetes

import (
	"context"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// Import implements mountimport.Importer.
func (m *Method) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	if err := mountimport.Write(ctx, from, into, "config", "config", func(r mountimport.Record) mountimport.Record {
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

	return mountimport.EachRecord(ctx, from, "role/", func(name string, r mountimport.Record) error {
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
