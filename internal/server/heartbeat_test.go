package server

import (
	"fmt"
	"strings"
	"testing"
)

func TestHeartbeatMistakesOnlyWarn(t *testing.T) {
	const (
		secret = "5f0c1d7e-a-long-secret"
		url    = "https://monitor.test/" + secret
		base   = "disable_mlock = true\nstorage \"inmem\" {}\nlistener \"tcp\" { tls_disable = true }\nheartbeat "
	)
	t.Setenv("MONITOR", url)

	for block, want := range map[string]string{
		`{ url = "URL", failure_url = "URL/fail", interval = "1m" }`: "",
		`{ url = "URL/api/push/a", failure_url = "URL/api/push/a" }`: "",
		`{ failure_url = "env://MONITOR" }`:                          "",
		`{ url = "file://windows" }`:                                 "",
		`{ url = "file://missing", optional = true }`:                "",
		`{ url = "file://missing" }`:                                 "missing or empty",
		`{ url = "file://two", optional = true }`:                    "one URL",
		`{ url = "file://." }`:                                       "regular file",
		`{ url = "file://two/URL" }`:                                 "cannot read",
		`{ url = "env://URL" }`:                                      "missing or empty",
		`{ url = "URL%z" }`:                                          "one URL",
		`{ url = "xURL" }`:                                           "one URL",
		`{ url = "URL/<UUID>" }`:                                     "one URL",
		`{ url = ["URL"] }`:                                          "single value",
		`{ url = "URL", failure_url = "URL" }`:                       "equals url",
		`{ url = "URL", fail_url = "URL/fail" }`:                     "unknown setting",
		`{ url = "URL", interval = "URL" }`:                          "duration",
		`{ url = "URL", interval = 0 }`:                              "at least",
		`"URL" {}`:                                                   "label",
		`= "URL"`:                                                    "expected a block",
		`{}`:                                                         "set url",
	} {
		t.Run("", func(t *testing.T) {
			write(t, map[string]string{
				"server.hcl": base + strings.ReplaceAll(block, "URL", url),
				"windows":    "\ufeff" + url + " \r\n",
				"two":        url + "\n" + url,
			})
			c, warnings, err := LoadConfig("server.hcl")
			if err != nil {
				t.Fatalf("%s: %v", block, err)
			}

			if got := strings.Join(warnings, "\n"); !strings.Contains(got, want) || (got == "") != (want == "") {
				t.Errorf("%s: got %q, want %q", block, got, want)
			}
			if shown := fmt.Sprintf("%v %v %#v", warnings, c.Sanitized(), c); strings.Contains(shown, secret) {
				t.Errorf("%s: the URL is in %s", block, shown)
			}
		})
	}
}
