package login

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// browserServer answers as the server does, and is the user's browser too: once
// it has said where to log in, it goes back with what answers says.
func browserServer(t *testing.T, authURL string, visits []url.Values) (address string, pages chan string, asked chan url.Values) {
	t.Helper()
	pages, asked = make(chan string, len(visits)), make(chan url.Values, 1)
	nonce := ""
	mux := http.NewServeMux()
	mux.HandleFunc("/v1/auth/sso/oidc/auth_url", func(w http.ResponseWriter, r *http.Request) {
		var body map[string]string
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			t.Error(err)
		}
		nonce = body["client_nonce"]
		json.NewEncoder(w).Encode(map[string]any{"data": map[string]any{"auth_url": authURL}})
		go func() {
			for _, q := range visits {
				resp, err := http.Get(body["redirect_uri"] + "?" + q.Encode())
				if err != nil {
					t.Error(err)
					return
				}
				page, _ := io.ReadAll(resp.Body)
				resp.Body.Close()
				pages <- string(page)
			}
		}()
	})
	mux.HandleFunc("/v1/auth/sso/oidc/callback", func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		if len(q.Get("client_nonce")) < 20 || q.Get("client_nonce") != nonce {
			t.Errorf("client_nonce %q, began with %q", q.Get("client_nonce"), nonce)
		}
		q.Del("client_nonce")
		asked <- q
		if q.Get("code") != "good" {
			w.WriteHeader(400)
			io.WriteString(w, `{"errors":["Vault login failed."]}`)
			return
		}
		io.WriteString(w, methodLogin)
	})
	s := httptest.NewServer(mux)
	t.Cleanup(s.Close)
	return s.URL, pages, asked
}

func TestLoginOIDC(t *testing.T) {
	const authURL = "https://login.example.com/authorize?state=s1"
	for name, c := range map[string]struct {
		visits []url.Values
		code   int
		want   string // in stdout or stderr
		page   string // the last
	}{
		"good":      {[]url.Values{{"state": {"s1"}, "code": {"good"}}}, 0, methodTable, "You are logged in"},
		"forged":    {[]url.Values{{"state": {"x"}, "code": {"evil"}}, {"code": {"evil"}}, {"state": {"s1"}, "code": {"good"}}}, 0, methodTable, "You are logged in"},
		"refused":   {[]url.Values{{"state": {"s1"}, "code": {"<b>bad"}}}, 2, "Vault login failed.", "The login failed"},
		"no access": {[]url.Values{{"state": {"s1"}, "error": {"access_denied"}}}, 2, "Vault login failed.", "The login failed"},
	} {
		t.Run(name, func(t *testing.T) {
			address, pages, asked := browserServer(t, authURL, c.visits)
			term := clitest.NewTerminal(t, nil)
			term.Env["VAULT_ADDR"] = address
			delete(term.Env, "VAULT_TOKEN")
			r := term.Run("login", "-method=oidc", "-path=sso", "-no-store", "port=0", "skip_browser=true", "role=dev", "listenaddress=127.0.0.1", "callbackhost=127.0.0.1")
			if r.Code != c.code || !strings.Contains(r.Stdout+r.Stderr, c.want) || !strings.Contains(r.Stderr, "    "+authURL+"\n") {
				t.Errorf("code %d\n%s\n%s", r.Code, r.Stdout, r.Stderr)
			}
			last := ""
			for range c.visits {
				if last = <-pages; strings.Contains(last, "evil") || strings.Contains(last, "bad") {
					t.Errorf("a page repeats what it was given: %s", last)
				}
			}
			if !strings.Contains(last, c.page) {
				t.Errorf("the browser shows %q", last)
			}
			if q := <-asked; q.Get("state") != "s1" {
				t.Errorf("the server was asked with %v", q)
			}
		})
	}
}

func TestLoginOIDCNamesTheRoleThatRefusesTheRedirect(t *testing.T) {
	address, _, _ := browserServer(t, "", nil)
	for want, args := range map[string][]string{"for the default role: add": nil, `for role "dev": add`: {"role=dev"}} {
		term := clitest.NewTerminal(t, nil)
		term.Env["VAULT_ADDR"] = address
		r := term.Run(append([]string{"login", "-method=oidc", "-path=sso", "port=0", "skip_browser=true"}, args...)...)
		if r.Code != 2 || !strings.Contains(r.Stderr, want) {
			t.Errorf("%v: %d, %s", args, r.Code, r.Stderr)
		}
	}
}

func TestLoginOIDCRefuses(t *testing.T) {
	for want, answerURL := range map[string]string{"does not allow the redirect": "", "not an HTTP or HTTPS URL": "file:///etc/passwd?state=s1"} {
		address, _, _ := browserServer(t, answerURL, nil)
		term := clitest.NewTerminal(t, nil)
		term.Env["VAULT_ADDR"] = address
		if r := term.Run("login", "-method=oidc", "-path=sso", "port=0", "skip_browser=true"); r.Code != 2 || !strings.Contains(r.Stderr, want) {
			t.Errorf("%d, %s", r.Code, r.Stderr)
		}
	}
	term := clitest.NewTerminal(t, nil)
	for _, args := range [][]string{{"skip_browser=maybe"}, {"colour=red"}, {"port=none"}} {
		if r := term.Run(append([]string{"login", "-method=oidc"}, args...)...); r.Code != 1 {
			t.Errorf("%v: %d, %s", args, r.Code, r.Stderr)
		}
	}
}
