package pki

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net"
	"testing"

	"github.com/strongroom/strongroom/internal/engine/mountimport/mountimporttest"
)

func TestAllowedIPSANsCIDR(t *testing.T) {
	m := withRoot(t)
	refused(t, m, "PUT roles/web", with("allowed_ip_sans_cidr", "10.0.0.0/33"), "allowed_ip_sans_cidr")
	must(t, m, "PUT roles/web", with("allow_any_name", true, "key_type", "ec", "allowed_ip_sans_cidr", "10.0.0.0/8,2001:db8::/32"))
	must(t, m, "PUT issue/web", with("common_name", "10.0.0.1", "ip_sans", "10.1.2.3,::ffff:10.0.0.2,2001:db8::1"))
	refused(t, m, "PUT issue/web", with("common_name", "192.0.2.1", "exclude_cn_from_sans", true), "allowed_ip_sans_cidr")
	for _, ip := range []string{"192.0.2.1", "::ffff:192.0.2.1", "2001:db9::1"} {
		refused(t, m, "PUT issue/web", with("common_name", "a.example", "ip_sans", "10.0.0.1,"+ip), "allowed_ip_sans_cidr")
		csr, _ := request(t, &x509.CertificateRequest{IPAddresses: []net.IP{net.ParseIP(ip)}})
		refused(t, m, "PUT sign/web", with("common_name", "a.example", "csr", csr), "allowed_ip_sans_cidr")
	}
}

// OpenBao stores the ranges as Go's net.IPNet.
func TestImportKeepsIPRanges(t *testing.T) {
	_, v4, _ := net.ParseCIDR("10.0.0.0/8")
	_, v6, _ := net.ParseCIDR("2001:db8::/32")
	m := mount(t)
	report := mountimporttest.Report(t, m, map[string]string{
		"role/web":     fmt.Sprintf(`{"allowed_ip_sans_cidr":%s,"not_before_bound":"forbid","not_after_bound":"permit"}`, must1(json.Marshal([]net.IPNet{*v4, *v6}))),
		"role/damaged": `{"allowed_ip_sans_cidr":[{"IP":"10.0.0.0"}]}`,
		"role/bounded": `{"not_after_bound":"forbid"}`,
	})
	if got := field(must(t, m, "GET roles/web", ""), "allowed_ip_sans_cidr"); got != "[10.0.0.0/8 2001:db8::/32]" {
		t.Errorf("the imported ranges: %s", got)
	}
	if got := field(must(t, m, "LIST roles", ""), "keys"); got != "[web]" || len(report.Lost) != 2 {
		t.Errorf("imported %s, and reported %v", got, report.Lost)
	}
}
