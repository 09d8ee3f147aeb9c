package database

import (
	"cmp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

func TestPluginURLIsMasked(t *testing.T) {
	for url, want := range map[string]string{ // "": unchanged
		"admin/SECRET@tcps://h:1522/s":                              "admin/*****@tcps://h:1522/s",
		"ada@example.com:SECRET@account/db":                         "ada@example.com:*****@account/db",
		"u:a@b://c@tcp(h)/":                                         "u:*****@tcp(h)/",
		"server=h;uid=a;pwd=SECRET":                                 "server=h;uid=a;pwd=*****",
		"server=h;Password=a b&c;database=x":                        "server=h;Password=*****;database=x",
		"server=h;pwd={a;b}}c};database=x":                          "server=h;pwd=*****;database=x",
		`server=h;pwd="SECRET";database=x`:                          "server=h;pwd=*****;database=x",
		`host=h password='a\' b' user=u`:                            "host=h password=***** user=u",
		"host=h password=a;b&c user=u":                              "host=h password=***** user=u",
		"mongodb://u:SECRET@h/?tlsCertificateKeyFilePassword=b&x=1": "mongodb://u:*****@h/?tlsCertificateKeyFilePassword=*****&x=1",
		"jdbc:db2://h:5/db:password=SECRET;user=u;":                 "jdbc:db2://h:5/db:password=*****",
		"jdbc:teradata://h/PASSWORD=SECRET,USER=u":                  "jdbc:teradata://h/PASSWORD=*****",
		" mongodb://u:SECRET@h":                                     " mongodb://u:*****@h",
		"mongodb://u:a/b?c@h/db":                                    "mongodb://u:*****@h/db",
		":SECRET@h:6379":                                            ":*****@h:6379",
		"password={{password}},keypassword=SECRET":                  "password={{password}},keypassword=*****",
		"password={{password}} host=h options=a;b":                  "",
		"mongodb://u:/a@b@h":                                        "mongodb://u:*****@h",
		"password={{password}}suffix":                               "password=*****",
		"mongodb://[::1]:27017/?x=a@b":                              "",
		"mongodb://h:27017/?x=a@b":                                  "",
		"mongodb://{{username}}:{{password}}@h":                     "",
		"server=h;password={{password}};database=x":                 "",
		"server=h; password={{password}};database=x":                "",
		"{{username}}/{{password}}@h/s?x=a@b":                       "",
	} {
		if got := maskPasswords(url); got != cmp.Or(want, url) {
			t.Errorf("%s is shown as %s", url, got)
		}
		if got := redact("SECRET is wrong", dbms.Settings{URL: url}); strings.Contains(url, "SECRET") && got != "[redacted] is wrong" {
			t.Errorf("%s: the error is %q", url, got)
		}
	}
}

func FuzzMaskAny(f *testing.F) {
	f.Add("u/p@h;pwd={a};password='b' pwd=")
	f.Fuzz(func(t *testing.T, url string) {
		if masked := maskPasswords(url); masked != url && !strings.Contains(masked, "*****") {
			t.Errorf("%q is shown as %q", url, masked)
		}
	})
}
