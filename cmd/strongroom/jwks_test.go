package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/freeport"
)

func TestJWTLoginWithLargeRSAKey(t *testing.T) {
	token, err := os.ReadFile("testdata/rsa8192.jwt") // expires in 2100; generating such a key is slow
	if err != nil {
		t.Fatal(err)
	}
	issuer := httptest.NewServer(http.FileServer(http.Dir("testdata")))
	defer issuer.Close()

	address := freeport.Addr(t)
	r, w := newPipe(t)
	cmd := mainCommand(t, w, "server", "-dev", "-dev-root-token-id=root", "-dev-listen-address="+address)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()
	defer cmd.Process.Signal(syscall.SIGTERM)
	waitForBanner(t, r)

	post := func(path, body string) {
		t.Helper()
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+address+"/v1/"+path, strings.NewReader(body))
		req.Header.Set("X-Vault-Token", "root")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()

		if resp.StatusCode >= http.StatusBadRequest {
			text, _ := io.ReadAll(resp.Body)
			t.Fatalf("%s: %s", path, text)
		}
	}
	post("sys/auth/jwt", `{"type": "jwt"}`)
	post("auth/jwt/config", fmt.Sprintf(`{"jwks_url": %q}`, issuer.URL+"/rsa8192.jwks"))
	post("auth/jwt/role/ada", `{"role_type": "jwt", "user_claim": "sub", "bound_subject": "ada"}`)
	post("auth/jwt/login", fmt.Sprintf(`{"role": "ada", "jwt": %q}`, token))
}
