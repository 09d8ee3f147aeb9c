package pki

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/json"
	"errors"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
)

// policies are the policy_identifiers of a role, as Vault returns them: each is an OID, or a policy in JSON.
type policies []string

// policy is a certificate policy with its optional qualifiers (RFC 5280, 4.2.1.4).
type policy struct {
	OID    string `json:"oid"`
	CPS    string `json:"cps,omitempty"`
	Notice string `json:"notice,omitempty"`
}

// Take implements param.Value. It accepts a list, a JSON list in a string (as Terraform sends), or input for splitPolicies.
func (p *policies) Take(given any) error {
	raw, _ := given.(json.RawMessage)
	var text string
	if json.Unmarshal(raw, &text) == nil {
		text = strings.TrimSpace(text)
		if !strings.HasPrefix(text, "[") {
			*p = splitPolicies(text)
			return nil
		}
		raw = json.RawMessage(text)
	}

	var items []json.RawMessage
	if json.Unmarshal(raw, &items) != nil {
		return errors.New(`use a list of OIDs, or a JSON list such as [{"oid":"1.2.3.4","cps":"https://example.com/cps"}]`)
	}

	*p = nil
	for _, item := range items {
		var entry string
		if err := json.Unmarshal(item, &entry); err != nil { // not a string, so it must be an object
			parsed, err := parsePolicy(string(item))
			if err != nil {
				return err
			}
			canonical, _ := json.Marshal(parsed) // strings always encode
			entry = string(canonical)
		}
		entry = strings.TrimSpace(entry)
		if entry != "" {
			*p = append(*p, entry)
		}
	}
	return nil
}

// splitPolicies parses lines that hold either a JSON policy (as the web UI sends) or comma-separated OIDs.
func splitPolicies(text string) (all policies) {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "{") {
			all = append(all, line)
		} else {
			all = append(all, strings.Fields(strings.ReplaceAll(line, ",", " "))...)
		}
	}
	return all
}

// Shown implements param.Value.
func (p *policies) Shown() any { return list(*p) }

func parsePolicy(entry string) (policy, error) {
	if !strings.HasPrefix(entry, "{") {
		return policy{OID: entry}, nil
	}

	var p policy
	decoder := json.NewDecoder(strings.NewReader(entry))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&p); err != nil || !json.Valid([]byte(entry)) { // Decode ignores trailing data
		return p, engine.Invalidf(
			"policy_identifiers: %s must be a JSON object with string fields: oid, and optionally cps and notice", entry)
	}

	if p.CPS != "" && !isASCIIURL(p.CPS) {
		return p, engine.Invalidf("policy_identifiers: cps %q must be an ASCII URL", p.CPS)
	}
	return p, nil
}

func isASCIIURL(s string) bool {
	u, err := url.Parse(s)
	if err != nil {
		return false
	}
	return u.Scheme != "" && !strings.ContainsFunc(s, func(r rune) bool { return r > '~' })
}

// policyInformation and policyQualifier are the ASN.1 structures of RFC 5280.
type policyInformation struct {
	ID         asn1.RawValue     // asn1.ObjectIdentifier cannot hold the large numbers of OIDs below 2.25
	Qualifiers []policyQualifier `asn1:"optional,omitempty"`
}

type policyQualifier struct {
	ID    asn1.ObjectIdentifier
	Value any
}

func (p policy) information() (policyInformation, error) {
	id, err := x509.ParseOID(p.OID)
	if err != nil {
		return policyInformation{}, engine.Invalidf("could not parse policy_identifiers %q: it must be an OID, such as 1.2.3.4", p.OID)
	}

	der, err := id.MarshalBinary()
	info := policyInformation{ID: asn1.RawValue{Tag: asn1.TagOID, Bytes: der}}
	if p.CPS != "" {
		info.Qualifiers = append(info.Qualifiers, policyQualifier{
			ID:    asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 2, 1}, // id-qt-cps
			Value: asn1.RawValue{Tag: asn1.TagIA5String, Bytes: []byte(p.CPS)},
		})
	}
	if p.Notice != "" {
		info.Qualifiers = append(info.Qualifiers, policyQualifier{
			ID:    asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 2, 2}, // id-qt-unotice
			Value: []asn1.RawValue{{Tag: asn1.TagUTF8String, Bytes: []byte(p.Notice)}},
		})
	}
	return info, err
}

// put adds the certificate policies extension to t. crypto/x509 cannot write qualifiers.
func (p policies) put(t *x509.Certificate) error {
	if len(p) == 0 {
		return nil
	}

	all := make([]policyInformation, len(p))
	seen := map[string]bool{}
	for n, entry := range p {
		parsed, err := parsePolicy(entry)
		if err != nil {
			return err
		}
		all[n], err = parsed.information()
		if err != nil {
			return err
		}
		if seen[parsed.OID] {
			return engine.Invalidf("policy_identifiers has %s twice, which RFC 5280 forbids: remove the duplicate from the role",
				parsed.OID)
		}
		seen[parsed.OID] = true
	}

	der, err := asn1.Marshal(all)
	t.ExtraExtensions = append(t.ExtraExtensions, pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 32}, Value: der})
	return err
}
