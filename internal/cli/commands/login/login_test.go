package login

import (
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

const (
	lookupSelf = `{"request_id":"r1","data":{"accessor":"acc-1","creation_time":1767322800,"creation_ttl":2764800,"display_name":"root",` +
		`"entity_id":"","expire_time":null,"explicit_max_ttl":0,"id":"hvs.t","meta":null,"num_uses":0,"orphan":true,"path":"auth/token/root",` +
		`"policies":["admin","default"],"identity_policies":["team"],"renewable":true,"ttl":2764799,"type":"service"}}`
	methodLogin = `{"auth":{"client_token":"hvs.new","accessor":"acc-2","policies":["app","default"],"token_policies":["app","default"],` +
		`"metadata":{"role":"app","username":"ada"},"lease_duration":86400,"renewable":true}}`

	stored     = "Success! You are now authenticated.\nThe token below is saved. Later commands use it until it expires.\n\n"
	tokenTable = `Key                  Value
---                  -----
token                hvs.t
token_accessor       acc-1
token_duration       767h59m59s
token_renewable      true
token_policies       ["admin" "default"]
identity_policies    ["team"]
policies             ["admin" "default" "team"]
`
	methodTable = `Key                    Value
---                    -----
token                  hvs.new
token_accessor         acc-2
token_duration         24h
token_renewable        true
token_policies         ["app" "default"]
identity_policies      []
policies               ["app" "default"]
token_meta_role        app
token_meta_username    ada
`
)

func TestLogin(t *testing.T) {
	typed := "hvs.t"
	password := "pa ss"
	for _, tc := range []struct {
		name     string
		args     []string
		stdin    string
		env      string // NAME=value
		password *string
		answers  map[string]clitest.Response
		code     int
		stdout   string
		stderr   string
		sent     string // the first request
		kept     string // what the token file holds then
	}{
		{name: "argument", args: []string{"hvs.t"}, stdout: stored + tokenTable, sent: "GET auth/token/lookup-self", kept: "hvs.t"},
		{name: "token=", args: []string{"token=hvs.t"}, stdout: stored + tokenTable, sent: "GET auth/token/lookup-self", kept: "hvs.t"},
		{name: "stdin", args: []string{"-"}, stdin: "hvs.t\n", stdout: stored + tokenTable, sent: "GET auth/token/lookup-self", kept: "hvs.t"},
		{name: "pipe", stdin: "hvs.t\n", stdout: stored + tokenTable, sent: "GET auth/token/lookup-self", kept: "hvs.t"},
		{name: "prompt", password: &typed, stdout: stored + tokenTable, stderr: "Token (will be hidden): \n", sent: "GET auth/token/lookup-self", kept: "hvs.t"},
		{name: "no-store", args: []string{"-no-store", "hvs.t"}, sent: "GET auth/token/lookup-self",
			stdout: "Success! You are now authenticated.\nThe token below was not saved. To use it, export it as VAULT_TOKEN.\n\n" + tokenTable},
		{name: "no-print", args: []string{"-no-print", "hvs.t"}, sent: "GET auth/token/lookup-self", kept: "hvs.t"},
		{name: "token-only", args: []string{"-token-only", "-method=kubernetes", "role=app", "jwt=j"}, stdout: "hvs.new",
			answers: map[string]clitest.Response{"PUT auth/kubernetes/login": clitest.OK(methodLogin)}, sent: `PUT auth/kubernetes/login {"jwt":"j","role":"app"}`},
		{name: "format after the token", args: []string{"-field=token_accessor", "hvs.t", "-format=json"}, stdout: "acc-1",
			sent: "GET auth/token/lookup-self", kept: "hvs.t"},
		{name: "field", args: []string{"-field=token_accessor", "hvs.t"}, stdout: "acc-1", sent: "GET auth/token/lookup-self", kept: "hvs.t"},
		{name: "method and path", args: []string{"-method=kubernetes", "-path=auth/prod/", "role=app", "jwt=j"}, stdout: stored + methodTable,
			answers: map[string]clitest.Response{"PUT auth/prod/login": clitest.OK(methodLogin)}, sent: `PUT auth/prod/login {"jwt":"j","role":"app"}`, kept: "hvs.new"},
		{name: "userpass asks for the password", args: []string{"-method=userpass", "username=ada"}, password: &password, stdout: stored + methodTable,
			stderr:  "Password (will be hidden): \n",
			answers: map[string]clitest.Response{"PUT auth/userpass/login/ada": clitest.OK(methodLogin)}, sent: `PUT auth/userpass/login/ada {"password":"pa ss"}`, kept: "hvs.new"},
		{name: "userpass with a password", args: []string{"-method=userpass", "username=ada", "password=p"}, stdout: stored + methodTable,
			answers: map[string]clitest.Response{"PUT auth/userpass/login/ada": clitest.OK(methodLogin)}, sent: `PUT auth/userpass/login/ada {"password":"p"}`, kept: "hvs.new"},
		{name: "ldap takes the login name", args: []string{"-method=ldap", "password=p"}, stdout: stored + methodTable,
			answers: map[string]clitest.Response{"PUT auth/ldap/login/grace": clitest.OK(methodLogin)}, sent: `PUT auth/ldap/login/grace {"password":"p"}`, kept: "hvs.new"},
		{name: "ldap takes the password of the environment", args: []string{"-method=ldap", "username=ada"}, env: "VAULT_LDAP_PASSWORD=e", stdout: stored + methodTable,
			answers: map[string]clitest.Response{"PUT auth/ldap/login/ada": clitest.OK(methodLogin)}, sent: `PUT auth/ldap/login/ada {"password":"e"}`, kept: "hvs.new"},
		{name: "github takes the token of the environment", args: []string{"-method=github"}, env: "VAULT_AUTH_GITHUB_TOKEN=e", stdout: stored + methodTable,
			answers: map[string]clitest.Response{"PUT auth/github/login": clitest.OK(methodLogin)}, sent: `PUT auth/github/login {"token":"e"}`, kept: "hvs.new"},
		{name: "github prefers its arguments", args: []string{"-method=github", "-path=a", "mount=b", "token=t"}, env: "VAULT_AUTH_GITHUB_TOKEN=e", stdout: stored + methodTable,
			answers: map[string]clitest.Response{"PUT auth/b/login": clitest.OK(methodLogin)}, sent: `PUT auth/b/login {"token":"t"}`, kept: "hvs.new"},
		{name: "github prompts", args: []string{"-method=github"}, password: &password, stdout: stored + methodTable, stderr: "GitHub personal access token (will be hidden): \n",
			answers: map[string]clitest.Response{"PUT auth/github/login": clitest.OK(methodLogin)}, sent: `PUT auth/github/login {"token":"pa ss"}`, kept: "hvs.new"},
		{name: "userpass without a name", args: []string{"-method=userpass", "password=p"}, code: 1, stderr: "The user name is missing: add username=NAME\n"},
		{name: "wrong token", args: []string{"wrong"}, answers: map[string]clitest.Response{"GET auth/token/lookup-self": {Status: 403, Body: `{"errors":["permission denied"]}`}},
			code: 2, sent: "GET auth/token/lookup-self",
			stderr: "Error authenticating: error looking up token: Error making API request.\n\nURL: GET {url}/v1/auth/token/lookup-self\nCode: 403. Errors:\n\n* permission denied\n"},
		{name: "wrong role", args: []string{"-method=kubernetes", "role=x", "jwt=j"}, code: 2, sent: `PUT auth/kubernetes/login {"jwt":"j","role":"x"}`,
			answers: map[string]clitest.Response{"PUT auth/kubernetes/login": {Status: 403, Body: `{"errors":["namespace not authorized"]}`}},
			stderr:  "Error authenticating: Error making API request.\n\nURL: PUT {url}/v1/auth/kubernetes/login\nCode: 403. Errors:\n\n* namespace not authorized\n"},
		{name: "nothing left of the token", args: []string{"-no-print", "-no-store", "hvs.t"}, code: 1,
			stderr: "The token would be neither saved nor printed: leave out -no-print, or use neither -no-store nor -token-only\n"},
		{name: "too many", args: []string{"a", "b"}, code: 1, stderr: "Too many arguments for a token login: pass one token, or name an auth method with -method\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			answers := tc.answers
			if answers == nil {
				answers = map[string]clitest.Response{"GET auth/token/lookup-self": clitest.OK(lookupSelf)}
			}
			server := clitest.Serve(t, answers)
			term := clitest.NewTerminal(t, server)
			delete(term.Env, "VAULT_TOKEN")
			term.Env["USER"] = "grace"
			if name, value, given := strings.Cut(tc.env, "="); given {
				term.Env[name] = value
			}
			term.Stdin, term.Password = tc.stdin, tc.password
			got := term.Run(append([]string{"login"}, tc.args...)...)
			if want := strings.ReplaceAll(tc.stderr, "{url}", server.URL); got.Code != tc.code || got.Stderr != want {
				t.Errorf("code %d, stderr\n%s\nwant code %d\n%s", got.Code, got.Stderr, tc.code, want)
			}
			if got.Stdout != tc.stdout {
				t.Errorf("stdout\n%s\nwant\n%s", got.Stdout, tc.stdout)
			}
			lines := server.Lines()
			if sent := strings.Join(lines[:min(1, len(lines))], ""); sent != tc.sent {
				t.Errorf("sent %s, want %s", sent, tc.sent)
			}
			kept, _ := os.ReadFile(term.TokenPath())
			if string(kept) != tc.kept {
				t.Errorf("the token file holds %q, want %q", kept, tc.kept)
			}
		})
	}
}

func TestLoginJSON(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{"GET auth/token/lookup-self": clitest.OK(lookupSelf)})
	got := clitest.NewTerminal(t, server).Run("login", "-format=json", "hvs.t")
	if !strings.HasPrefix(got.Stdout, "{\n  \"request_id\": \"r1\",") || !strings.Contains(got.Stdout, "\"client_token\": \"hvs.t\"") {
		t.Errorf("%+v", got)
	}
	if !strings.HasPrefix(got.Stderr, "WARNING! Commands will keep using VAULT_TOKEN, not the token from this login.") {
		t.Errorf("no warning that VAULT_TOKEN wins: %q", got.Stderr)
	}
}

func TestLoginUnwrapsBeforeItKeeps(t *testing.T) {
	wrapped := `{"wrap_info":{"token":"hvs.wrap","ttl":60,"creation_time":"2026-01-02T03:04:05Z","creation_path":"p"}}`
	server := clitest.Serve(t, map[string]clitest.Response{"PUT auth/jwt/login": clitest.OK(wrapped), "PUT sys/wrapping/unwrap": clitest.OK(methodLogin)})
	term := clitest.NewTerminal(t, server)
	delete(term.Env, "VAULT_TOKEN")
	got := term.Run("login", "-method=jwt", "-wrap-ttl=60", "role=r")
	if kept, _ := os.ReadFile(term.TokenPath()); got.Code != 0 || string(kept) != "hvs.new" {
		t.Errorf("%+v, kept %q", got, kept)
	}
	got = term.Run("login", "-method=jwt", "-wrap-ttl=60", "-token-only", "role=r")
	if got.Stdout != "hvs.wrap" {
		t.Errorf("-token-only printed %q, want the wrapping token", got.Stdout)
	}
}

func TestTokenPrecedence(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{"GET x": clitest.OK(`{"data":{"a":"b"}}`)})
	term := clitest.NewTerminal(t, server)
	if err := cli.TokenFileIn(term.Env["HOME"]).Write("kept"); err != nil {
		t.Fatal(err)
	}
	if got := term.Run("print", "token"); got.Stdout != "root-token\n" {
		t.Errorf("VAULT_TOKEN does not win: %q", got.Stdout)
	}
	delete(term.Env, "VAULT_TOKEN")
	if got := term.Run("print", "token"); got.Stdout != "kept\n" {
		t.Errorf("the kept token is not used: %q", got.Stdout)
	}
	term.Run("read", "x")
	if token := server.Last().Header.Get("X-Vault-Token"); token != "kept" {
		t.Errorf("sent token %q", token)
	}
}

// A token that a terminal is asked for goes nowhere but to the server and the token file.
func TestLoginShowsNoTokenInErrors(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{"GET auth/token/lookup-self": {Status: 403, Body: `{"errors":["permission denied"]}`}})
	got := clitest.NewTerminal(t, server).Run("login", "hvs.verysecret")
	if strings.Contains(got.Stderr+got.Stdout, "verysecret") {
		t.Errorf("the token is in %+v", got)
	}
}
