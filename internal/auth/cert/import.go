package cert

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/storage"
)

// Import implements mountimport.Importer.
func (m *Method) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	if err := mountimport.Write(ctx, from, into, "config", "config", func(r mountimport.Record) mountimport.Record {
		if !r.IsBlank("enable_metadata_on_failures") {
			into.ReportLoss("config", "enable_metadata_on_failures is not supported: failed logins do not show the certificate's metadata")
		}
		return r.Drop("enable_metadata_on_failures")
	}); err != nil {
		return err
	}

	complete, err := importCRLs(ctx, from, into)
	if err != nil {
		return err
	}

	return mountimport.EachRecord(ctx, from, "cert/", func(name string, r mountimport.Record) error {
		if !complete { // every CRL applies to every role
			into.Alert("certs/"+name, "not imported: this role would accept revoked certificates, "+
				"because one of the auth method's CRLs cannot be fully imported. Write the CRL, then write the role")
			return nil
		}
		return into.Write(ctx, "certs/"+name, convertRole(r))
	})
}

func convertRole(r mountimport.Record) mountimport.Record {
	r.Drop("Name").Rename(
		"Certificate", "certificate",
		"DisplayName", "display_name",
		"AllowedNames", "allowed_names",
		"AllowedCommonNames", "allowed_common_names",
		"AllowedDNSSANs", "allowed_dns_sans",
		"AllowedEmailSANs", "allowed_email_sans",
		"AllowedURISANs", "allowed_uri_sans",
		"AllowedOrganizations", "allowed_organizations",
		"AllowedOrganizationalUnits", "allowed_organizational_units",
		"RequiredExtensions", "required_extensions",
		"AllowedMetadataExtensions", "allowed_metadata_extensions",
		"OcspCaCertificates", "ocsp_ca_certificates",
		"OcspEnabled", "ocsp_enabled",
		"OcspServersOverride", "ocsp_servers_override",
		"OcspFailOpen", "ocsp_fail_open",
		"OcspQueryAllServers", "ocsp_query_all_servers",
		"OcspThisUpdateMaxAge", "ocsp_this_update_max_age",
		"OcspMaxRetries", "ocsp_max_retries")

	return auth.ImportToken(r, "Policies", "policies", "TTL", "ttl", "MaxTTL", "max_ttl", "Period", "period", "BoundCIDRs", "bound_cidrs")
}

// importCRLs imports the revoked serial numbers, which are the only part of a CRL that Vault stores.
// It reports whether the import is complete, which means that this server will reject every certificate that Vault's CRLs
// would reject.
func importCRLs(ctx context.Context, from mountimport.Source, into mountimport.Target) (complete bool, err error) {
	complete = true
	for key, err := range from.Keys("crls/") {
		if err != nil {
			return false, err
		}
		value, err := from.Get(key)
		if err != nil {
			return false, err
		}

		var old struct {
			CDP     *struct{ URL string } `json:"cdp"`
			Serials map[string]any        `json:"serials"`
		}
		err = json.Unmarshal(value, &old)
		isEmpty := old.Serials == nil && old.CDP == nil
		if err != nil || isEmpty {
			return false, mountimport.Malformed("the CRL at %s", key)
		}

		name := strings.TrimPrefix(key, "crls/")
		if old.CDP != nil && old.CDP.URL != "" {
			complete = false
			into.Alert("crls/"+name, "this server does not fetch CRLs from a URL. "+
				"The import copies only the serial numbers from the old server's last download of the CRL. "+
				"Write the CRL to this server whenever the CRL changes")
		}

		c := crl{Serials: slices.AppendSeq([]string{}, maps.Keys(old.Serials))}
		slices.Sort(c.Serials)
		if err := into.Do(ctx, func(_ context.Context, req *engine.Request) error {
			return storage.PutJSON(req.Storage, crlFolder+strings.ToLower(name), c)
		}); err != nil {
			return false, err
		}
	}
	return complete, nil
}
