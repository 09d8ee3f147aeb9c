// Package pkihealth implements the checks of `vault pki health-check`. It only reads, and only through the public API,
// so it works against Vault too.
//
// https://developer.hashicorp.com/vault/docs/commands/pki/health-check
package pkihealth

import (
	"context"
	"fmt"

	"github.com/hashicorp/vault/api"
)

// Status is the severity of a finding. From Informational on, it is also the command's exit code.
type Status int

// The statuses, with Vault's numbers.
const (
	NotApplicable Status = iota
	OK
	Informational
	Warning
	Critical
	InvalidVersion
	InsufficientPermissions
)

func (s Status) String() string {
	return [...]string{"not_applicable", "ok", "informational", "warning", "critical", "invalid_version", "insufficient_permissions"}[s]
}

// Finding is one result of a check, in the shape of Vault's JSON.
type Finding struct {
	Code     Status `json:"status_code"`
	Status   string `json:"status"`
	Endpoint string `json:"endpoint"`
	Message  string `json:"message"`
}

// Result is what one check found.
type Result struct {
	Check    string
	Findings []Finding
}

// Run performs the enabled checks on a mount. A path that the token may not read is a finding; any other failure is an error.
func (c Config) Run(ctx context.Context, client *api.Client, path string) ([]Result, error) {
	m := &mount{client: client, path: path, responses: map[string]response{}}
	if err := m.loadIssuers(ctx); err != nil {
		return nil, err
	}

	var results []Result
	for _, check := range checks() {
		if c[check.name]["enabled"] == false {
			continue
		}

		r := &run{mount: m, settings: c[check.name], findings: []Finding{}}
		check.run(ctx, r)
		if r.err != nil {
			return nil, fmt.Errorf("%s: %w", check.name, r.err)
		}
		results = append(results, Result{check.name, r.findings})
	}
	return results, nil
}

type check struct {
	name     string
	run      func(context.Context, *run)
	defaults settings
}

func checks() []check {
	return []check{
		{"ca_validity_period", checkIssuerExpiry, settings{
			"root_expiry_critical":              duration("180d"),
			"root_expiry_warning":               duration("365d"),
			"root_expiry_informational":         duration("730d"),
			"intermediate_expiry_critical":      duration("30d"),
			"intermediate_expiry_warning":       duration("60d"),
			"intermediate_expiry_informational": duration("180d")}},
		{"crl_validity_period", checkCRLExpiry, settings{
			"crl_expiry_pct_critical":       percent("95"),
			"delta_crl_expiry_pct_critical": percent("95")}},
		{"hardware_backed_root", checkRootKeys, settings{"enabled": false}},
		{"root_issued_leaves", checkRootLeaves, settings{"certs_to_fetch": 100}},
		{"role_allows_localhost", checkLocalhost, settings{}},
		{"role_allows_glob_wildcards", checkGlobWildcards, settings{}},
		{"role_no_store_false", checkNoStore, settings{"allowed_roles": []string{}}},
		{"audit_visibility", checkAuditKeys, settings{"ignored_parameters": []string{}}},
		{"allow_if_modified_since", checkCacheHeaders, settings{}},
		{"enable_auto_tidy", checkAutoTidy, settings{
			"interval_duration_critical": duration("7d"),
			"interval_duration_warning":  duration("2d"),
			"pause_duration_critical":    duration("1s"),
			"pause_duration_warning":     duration("200ms")}},
		{"tidy_last_run", checkLastTidy, settings{"last_run_critical": duration("7d"), "last_run_warning": duration("2d")}},
		{"too_many_certs", checkCertCount, settings{"count_critical": 250000, "count_warning": 50000}},
		{"enable_acme_issuance", checkACME, settings{}},
		{"allow_acme_headers", checkACMEHeaders, settings{}},
	}
}
