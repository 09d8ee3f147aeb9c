package server

import (
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/coder/websocket"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/freeport"
)

func TestCustomResponseHeaders(t *testing.T) {
	custom := freeport.Addr(t)
	plain := freeport.Addr(t)
	config := fmt.Sprintf(`ui = true
storage "inmem" {}
listener "tcp" { address = %q tls_disable = true }
listener "tcp" {
  address     = %q
  tls_disable = true
  custom_response_headers {
    "404"     = { "X-Team" = ["missing"] }
    "4xx"     = { "x-team" = "client" }
    "default" = { "X-Team" = ["a", " b ", ""], "X-Frame-Options" = ["SAMEORIGIN"] }
  }
}`, plain, custom)
	s := startConfigured(t, config)

	header := http.Header{}
	check := func(path string, status int, team string) {
		t.Helper()
		resp := fetchHeaders(t, "http://"+custom+path, header)
		got := slices.Concat(resp.Header["X-Team"], resp.Header["X-Frame-Options"])
		if resp.StatusCode != status || !slices.Equal(got, []string{team, "SAMEORIGIN"}) {
			t.Errorf("%s: got %d %q, want %d %q", path, resp.StatusCode, got, status, team)
		}
	}
	check("/v1/sys/health", 501, "a; b")
	check("/", 307, "a; b")
	check("/ui/", 200, "a; b")
	check("/nothing", 404, "missing")

	_, root := initAndUnseal(t, s)
	check("/v1/sys/mounts", 403, "client")
	header.Set("X-Vault-Token", root)
	check("/v1/sys/monitor", 200, "a; b")

	conn, upgrade, err := websocket.Dial(t.Context(), "ws://"+custom+"/v1/sys/events/subscribe/kv*?json=true", &websocket.DialOptions{HTTPHeader: header})
	if err != nil {
		t.Fatal(err)
	}
	conn.CloseNow()
	if got := upgrade.Header.Get("X-Team"); got != "a; b" {
		t.Errorf("the WebSocket handshake has X-Team %q", got)
	}

	write(t, map[string]string{"next.hcl": strings.Replace(config, "missing", "reloaded", 1)})
	s.opts.ConfigPaths = []string{"next.hcl"}
	s.reconfigure()
	check("/nothing", 404, "reloaded")

	if got := fetchHeaders(t, "http://"+plain+"/nothing", header).Header["X-Team"]; got != nil {
		t.Errorf("the other listener sends X-Team %q", got)
	}
}

func TestCustomContentSecurityPolicy(t *testing.T) {
	address := freeport.Addr(t)
	s := startConfigured(t, fmt.Sprintf(`ui = true
storage "inmem" {}
listener "tcp" {
  address     = %q
  tls_disable = true
  custom_response_headers {
    "default" = { "content-security-policy" = ["connect-src 'self' https://a.example"] }
  }
}`, address))

	expect := func(path string, directives ...string) {
		t.Helper()
		got := strings.Split(fetchHeaders(t, "http://"+address+path, http.Header{}).Header.Get("Content-Security-Policy"), "; ")
		for _, directive := range append(directives, "connect-src 'self' https://a.example", "frame-ancestors 'none'") {
			if !slices.Contains(got, directive) {
				t.Errorf("%s lacks %s: %q", path, directive, got)
			}
		}
	}
	expect("/ui/", "script-src 'self'")
	expect("/v1/sys/health", "default-src 'none'")

	_, root := initAndUnseal(t, s)
	client, err := api.NewClient(&api.Config{Address: "http://" + address})
	if err != nil {
		t.Fatal(err)
	}
	client.SetToken(root)
	if _, err := client.Logical().Write("sys/config/ui/headers/content-security-POLICY", map[string]any{"values": "img-src 'none'"}); err != nil {
		t.Fatal(err)
	}
	expect("/ui/", "script-src 'self'", "img-src 'none'")
}

func TestInvalidCustomHeadersAreSkippedByName(t *testing.T) {
	for name, entry := range map[string]string{
		"600":            `"600": {"A": ["b"]}`,
		"5xx":            `"5xx": "text"`,
		"X-Vault-Index":  `"default": {"X-Vault-Index": ["b"]}`,
		"content-length": `"default": {"content-length": ["0"]}`,
		"Two Words":      `"default": {"Two Words": ["b"]}`,
		"X-Lines":        `"default": {"X-Lines": ["b\r\nSet-Cookie: c"]}`,
		"X-Empty":        `"default": {"X-Empty": []}`,
		"x-good":         `"default": {"x-good": ["again"]}`,
	} {
		write(t, map[string]string{"c.json": `{"storage": {"inmem": {}}, "listener": [{"tcp": {"tls_disable": true,
"custom_response_headers": {"default": {"X-Good": ["yes"]}, ` + entry + `}}}]}`})
		c, warnings, err := LoadConfig("c.json")
		if err != nil {
			t.Fatal(err)
		}

		if !strings.Contains(strings.Join(warnings, "\n"), name) {
			t.Errorf("no warning names %s: %q", name, warnings)
		}
		if got := c.Listeners[0].Headers["default"]; !reflect.DeepEqual(got, http.Header{"X-Good": {"yes"}}) {
			t.Errorf("with %s, the headers are %v", name, got)
		}
	}
}
