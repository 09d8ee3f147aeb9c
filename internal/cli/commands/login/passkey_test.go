package login

import (
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// A login that needs a passkey opens the browser and forwards its response to the server.
// A response with the wrong state is rejected.
func TestPasskey(t *testing.T) {
	const key, app = `{"type":"webauthn","id":"m-1"}`, `{"type":"totp","id":"m-2","uses_passcode":true}`
	t.Run("alone", func(t *testing.T) { testPasskeyLogin(t, `"all":{"any":[`+key+`]}`, "") })
	t.Run("first of a choice", func(t *testing.T) { testPasskeyLogin(t, `"all":{"any":[`+key+`,`+app+`]}`, "") })
	t.Run("with a code", func(t *testing.T) {
		testPasskeyLogin(t, `"a":{"any":[`+app+`]},"b":{"any":[`+key+`]},"c":{"any":[`+key+`]}`, `,"m-2":["123456"]`)
	})
}

// testPasskeyLogin logs in with these constraints. codes holds the entries that the payload must contain in addition to the passkey.
func testPasskeyLogin(t *testing.T, constraints, codes string) {
	server := clitest.Serve(t, map[string]clitest.Response{
		"PUT auth/jwt/login":                         clitest.OK(`{"auth":{"client_token":"","mfa_requirement":{"mfa_request_id":"r-1","mfa_constraints":{` + constraints + `}}}}`),
		"PUT identity/mfa/method/webauthn/challenge": clitest.OK(`{"data":{"publicKey":{"challenge":"c & d","timeout":300000},"origins":["https://vault.example.com"]}}`),
		"POST sys/mfa/validate":                      clitest.OK(methodLogin),
	})
	dir := t.TempDir()
	pipe := filepath.Join(dir, "pages")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "xdg-open"), []byte("#!/bin/sh\nprintf %s \"$1\" >'"+pipe+"'\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	responses := make(chan string, 2)
	go func() { // the browser
		page, err := os.ReadFile(pipe)
		if err != nil {
			t.Error(err)
		}
		pageURL, fragment, _ := strings.Cut(string(page), "#")
		q, err := url.ParseQuery(fragment)
		if err != nil || pageURL != "https://vault.example.com/ui/passkey" || q.Get("do") != "challenge" || q.Get("options") != `{"challenge":"c \u0026 d","timeout":300000}` {
			t.Errorf("the browser opens %s, %v", page, err)
		}
		for _, state := range []string{"other", q.Get("state")} {
			resp, err := http.Get("http://127.0.0.1:" + q.Get("port") + "/?" + url.Values{"state": {state}, "answer": {`{"id":"k"}`}}.Encode())
			if err != nil {
				t.Error(err)
				return
			}
			text, _ := io.ReadAll(resp.Body)
			resp.Body.Close()
			responses <- string(text)
		}
	}()
	term := clitest.NewTerminal(t, server)
	delete(term.Env, "VAULT_TOKEN")
	term.Password = new("123456")
	got := term.Run("login", "-method=jwt", "role=r")
	if got.Code != 0 || !strings.HasPrefix(got.Stderr, "This login needs your passkey. Opening a browser at:\n") || !strings.Contains(got.Stdout, "hvs.new") {
		t.Fatalf("%+v", got)
	}
	if first, second := <-responses, <-responses; !strings.Contains(first, "does not belong to the login") || !strings.Contains(second, "Go back to the terminal") {
		t.Errorf("the browser is told %q, then %q", first, second)
	}
	if sent := server.Lines(); len(sent) != 3 || sent[2] != `POST sys/mfa/validate {"mfa_payload":{"m-1":["{\"id\":\"k\"}"]`+codes+`},"mfa_request_id":"r-1"}` {
		t.Errorf("it sends %q", sent)
	}
}
