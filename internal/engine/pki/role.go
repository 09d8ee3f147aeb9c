package pki

import (
	"encoding/json"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/ryanuber/go-glob"

	"github.com/strongroom/strongroom/internal/base/templatelimit"
	"github.com/strongroom/strongroom/internal/engine"
)

// role is what certificates may be issued, and as what. It is stored in the form of
// the API. One that the cache gives is shared.
type role struct {
	Issuer          string   `json:"issuer_ref" default:"default" help:"Name or ID of the issuer, or \"default\" for the mount's default issuer."`
	TTL             int64    `json:"ttl" param:",seconds" help:"Default lifetime of certificates. 0 uses the mount's default."`
	MaxTTL          int64    `json:"max_ttl" param:",seconds" help:"Maximum lifetime of certificates. 0 uses the mount's maximum."`
	NotAfter        string   `json:"not_after" help:"Expiry time of certificates, as YYYY-MM-ddTHH:MM:SSZ. A request can set an earlier expiry."`
	Before          int64    `json:"not_before_duration" param:",seconds" default:"30s" help:"Backdate certificates by this much, to allow for clock skew."`
	Domains         []string `json:"allowed_domains" help:"Domains that certificates may be issued for. See allow_bare_domains, allow_subdomains and allow_glob_domains."`
	DomainsTemplate bool     `json:"allowed_domains_template" help:"Allow identity templates, such as {{identity.entity.name}}, in allowed_domains."`
	BareDomains     bool     `json:"allow_bare_domains" help:"Allow names that exactly match an allowed domain."`
	Subdomains      bool     `json:"allow_subdomains" help:"Allow subdomains of the allowed domains, including wildcard names."`
	GlobDomains     bool     `json:"allow_glob_domains" help:"Treat * in allowed_domains as a wildcard."`
	Wildcards       bool     `json:"allow_wildcard_certificates" default:"true" help:"Allow a wildcard in the first label of a name. The role's other rules still apply."`
	AnyName         bool     `json:"allow_any_name" help:"Allow any name. enforce_hostnames and allow_wildcard_certificates still apply."`
	Localhost       bool     `json:"allow_localhost" default:"true" help:"Allow localhost and localdomain. With allow_subdomains, subdomains of localhost are also allowed."`
	Hostnames       bool     `json:"enforce_hostnames" default:"true" help:"Require valid host names, including in the domain part of e-mail addresses."`
	IPs             bool     `json:"allow_ip_sans" default:"true" help:"Allow IP addresses as SANs."`
	IPRanges        []string `json:"allowed_ip_sans_cidr" param:",omitempty" help:"CIDR ranges that IP SANs must be in. If empty, allow_ip_sans allows any address."`
	URIs            []string `json:"allowed_uri_sans" help:"Allowed URI SANs. * is a wildcard."`
	URIsTemplate    bool     `json:"allowed_uri_sans_template" help:"Allow identity templates in allowed_uri_sans."`
	Others          []string `json:"allowed_other_sans" help:"Allowed other SANs, as OID;UTF8:value. In the value, * is a wildcard. An entry that is just * allows every OID and value."`
	Serials         []string `json:"allowed_serial_numbers" help:"Allowed serial numbers in the subject. * is a wildcard."`
	UserIDs         []string `json:"allowed_user_ids" help:"Allowed user IDs in the subject. * is a wildcard."`
	RequireCN       bool     `json:"require_cn" default:"true" help:"Require a common name."`
	CNValidations   []string `json:"cn_validations" default:"email,hostname" help:"Allowed formats of the common name: \"email\", \"hostname\", or both. To allow any string, use the single value \"disabled\"."`
	Server          bool     `json:"server_flag" default:"true" help:"Mark certificates for server authentication."`
	Client          bool     `json:"client_flag" default:"true" help:"Mark certificates for client authentication."`
	CodeSigning     bool     `json:"code_signing_flag" help:"Mark certificates for code signing."`
	Email           bool     `json:"email_protection_flag" help:"Mark certificates for e-mail protection."`
	KeyType         string   `json:"key_type" default:"rsa" enum:"rsa,ec,ed25519,any" help:"Key type. With the value \"any\", the role can sign CSRs but cannot generate keys."`
	KeyBits         int64    `json:"key_bits" help:"RSA: 2048 (default), 3072, 4096 or 8192; EC: 224, 256 (default), 384 or 521."`
	KeyUsage        []string `json:"key_usage" default:"DigitalSignature,KeyAgreement,KeyEncipherment" help:"Key usages, named as in Go's x509.KeyUsage, such as DigitalSignature."`
	ExtKeyUsage     []string `json:"ext_key_usage" help:"Extended key usages, named as in Go's x509.ExtKeyUsage, such as ServerAuth."`
	ExtKeyUsageOIDs []string `json:"ext_key_usage_oids" help:"OIDs of extended key usages."`
	CSRCommonName   bool     `json:"use_csr_common_name" default:"true" help:"When signing a CSR, use its common name."`
	CSRSANs         bool     `json:"use_csr_sans" default:"true" help:"When signing a CSR, use its subject alternative names."`
	SerialSource    string   `json:"serial_number_source" default:"json-csr" enum:"json-csr,json" help:"Source of the subject's serial number. \"json-csr\" uses the serial_number parameter and falls back to the CSR. \"json\" uses only the parameter."`
	Policies        policies `json:"policy_identifiers" param:",any" help:"Certificate policies: a list of OIDs, or a JSON list of objects with oid, cps (a URL) and notice."`
	Constraints     bool     `json:"basic_constraints_valid_for_non_ca" help:"Include the basic constraints extension, marking certificates as non-CA."`
	NoStore         bool     `json:"no_store" help:"Do not store certificates. They then cannot be listed, and cannot be revoked by serial number. This turns off generate_lease."`
	NoStoreMetadata bool     `json:"no_store_metadata" help:"Without effect: no metadata is stored."`
	Lease           bool     `json:"generate_lease" help:"Attach a lease to each certificate. The certificate is revoked when its lease expires or is revoked."`
	subject
	signatureOptions
}

func decodeRole(b []byte) (*role, error) {
	r := &role{}
	return r, json.Unmarshal(b, r)
}

// maxGrowth is how many bytes identity values may add to each of a role's lists.
const maxGrowth templatelimit.Limit = 64 << 10

// filled returns the role with the caller's values in its templates. It drops entries that cannot be expanded.
func (r *role) filled(by engine.Caller) (*role, error) {
	if !r.DomainsTemplate && !r.URIsTemplate {
		return r, nil
	}
	if r.DomainsTemplate && maxGrowth.CheckGrowth(r.Domains, by.Fill) != nil || r.URIsTemplate && maxGrowth.CheckGrowth(r.URIs, by.Fill) != nil {
		return nil, engine.Invalidf("your identity's values add more than %d KiB to the role's templates: use fewer templates in allowed_domains and allowed_uri_sans", maxGrowth>>10)
	}
	fill := func(texts []string) (out []string) {
		for _, text := range texts {
			if !strings.Contains(text, "{{") {
				out = append(out, text)
			} else if by.Fill != nil {
				if value, ok := by.Fill(text); ok {
					out = append(out, value)
				}
			}
		}
		return out
	}
	next := *r
	if r.DomainsTemplate {
		next.Domains = fill(r.Domains)
	}
	if r.URIsTemplate {
		next.URIs = fill(r.URIs)
	}
	return &next, nil
}

// allows says whether the role allows a DNS name, an e-mail address, or either as a
// common name.
func (r *role) allows(name string) bool {
	host, email := name, false
	if local, domain, ok := strings.Cut(name, "@"); ok {
		if local == "" || strings.Contains(domain, "@") || strings.Contains(domain, "*") {
			return false
		}
		host, email = domain, true
	}
	anyText := r.AnyName && !r.Hostnames && !strings.Contains(name, "*")
	if strings.ContainsFunc(name, func(c rune) bool { return c < ' ' || c == ' ' && !anyText || c == 0x7f }) {
		return false // to a program in C, "evil.com\x00.example.com" may be evil.com
	}
	plain := host
	if strings.Contains(host, "*") {
		if plain = withoutWildcard(host); plain == "" || !r.Wildcards {
			return false
		}
	}
	if r.Hostnames && !isHost(ascii(plain)) {
		return false
	}
	if r.AnyName || r.Localhost && (host == "localhost" || host == "localdomain") {
		return true
	}
	if r.Localhost && r.Subdomains && strings.HasSuffix(host, ".localhost") { // always loopback (RFC 6761), unlike names below localdomain
		return true
	}
	name, host = engine.FoldCase(name), engine.FoldCase(host)
	for _, d := range r.Domains {
		d = engine.FoldCase(d)
		bare := name == d || email && host == d
		below := len(host) > len(d)+1 && strings.HasSuffix(host, "."+d)
		if d != "" && (r.BareDomains && bare || r.Subdomains && below ||
			r.GlobDomains && strings.Contains(d, "*") && glob.Glob(d, name)) {
			return true
		}
	}
	return false
}

// withoutWildcard is a name whose one wildcard stands in its first label, of at least
// two, with another letter there; "" if the name is none (RFC 6125, 6.4.3).
func withoutWildcard(name string) string {
	first, rest, ok := strings.Cut(name, ".")
	if !ok || rest == "" || strings.Count(first, "*") != 1 || strings.Contains(rest, "*") {
		return ""
	}
	return strings.Replace(first, "*", "x", 1) + "." + rest
}

// allowsCommon says whether the role allows a common name.
func (r *role) allowsCommon(name string) bool {
	if slices.Contains(r.CNValidations, "disabled") {
		return !strings.ContainsFunc(name, func(c rune) bool { return c < ' ' || c == 0x7f })
	}
	validation := "hostname"
	if strings.Contains(name, "@") {
		validation = "email"
	}
	return slices.Contains(r.CNValidations, validation) && r.allows(name)
}

// check refuses names that the role does not allow.
func (r *role) check(n *names) error {
	if n.common == "" && r.RequireCN {
		return engine.Invalidf("this role needs a common name: set common_name, or set require_cn=false in the role. A CSR's common name is used only if the role has use_csr_common_name=true")
	}
	if n.common != "" && !r.allowsCommon(n.common) {
		return engine.Invalidf("common name %s is outside the limits of the role: see its allowed_domains", n.common)
	}
	for _, s := range n.dns {
		if !r.allows(s) {
			return engine.Invalidf("alternative name %s is outside the limits of the role: see its allowed_domains", s)
		}
	}
	for _, s := range n.emails {
		if !r.allows(s) {
			return engine.Invalidf("email address %s is outside the limits of the role: see its allowed_domains", s)
		}
	}
	if err := r.checkIPs(n); err != nil {
		return err
	}
	if n.serial != "" && !matches(r.Serials, n.serial) {
		return engine.Invalidf("serial_number %s is outside the limits of the role: see its allowed_serial_numbers", n.serial)
	}
	for _, u := range n.uris {
		if !matches(r.URIs, u.String()) {
			return engine.Invalidf("URI %s is outside the limits of the role: see its allowed_uri_sans", u)
		}
	}
	for _, id := range n.userIDs {
		if !matches(r.UserIDs, id) {
			return engine.Invalidf("user_id %s is outside the limits of the role: see its allowed_user_ids", id)
		}
	}
	for _, o := range n.other {
		if !r.allowsOther(o) {
			return engine.Invalidf("other SAN %s is outside the limits of the role: see its allowed_other_sans", o)
		}
	}
	return nil
}

// checkIPs refuses IP addresses that the role does not allow. The ranges also apply to a common name that is an IP address,
// because some clients accept it in place of a SAN.
func (r *role) checkIPs(n *names) error {
	if len(n.ips) > 0 && !r.IPs {
		return engine.Invalidf("IP address %s is outside the limits of the role: the role has allow_ip_sans=false", joined(n.ips))
	}
	ranges, err := parseRanges("allowed_ip_sans_cidr", r.IPRanges)
	if err != nil || len(ranges) == 0 {
		return err
	}
	ips := n.ips
	if ip := net.ParseIP(n.common); ip != nil {
		ips = append(slices.Clip(ips), ip)
	}
	for _, ip := range ips {
		addr, _ := netip.AddrFromSlice(ip) // no range contains an invalid address
		if !slices.ContainsFunc(ranges, func(p netip.Prefix) bool { return p.Contains(addr.Unmap()) }) {
			return engine.Invalidf("IP address %s is outside the limits of the role: see its allowed_ip_sans_cidr", ip)
		}
	}
	return nil
}

// allowsOther says whether the role allows an other name.
func (r *role) allowsOther(o otherName) bool {
	for _, s := range r.Others {
		if s == "*" {
			return true
		}
		if pattern, err := parseOther(s); err == nil && pattern.id == o.id && glob.Glob(pattern.text, o.text) {
			return true
		}
	}
	return false
}

// matches says whether one of patterns, in which * stands for any text, is s.
func matches(patterns []string, s string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool { return p != "" && glob.Glob(p, s) })
}

func joined(ips []net.IP) string {
	out := make([]string, len(ips))
	for i, ip := range ips {
		out[i] = ip.String()
	}
	return strings.Join(out, ", ")
}
