package login

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// These tests inspect requests and inject faults. TestGuides/guides/ci logs in to a real server.
const (
	jobBearer   = "the-runners-request-bearer"
	jobIDToken  = "the-jobs.signed.id-token"
	jobResponse = `{"value":"` + jobIDToken + `"}`
)

type actionsJob struct {
	*clitest.Terminal
	vault, runner *clitest.FakeServer
}

func newActionsJob(t *testing.T) actionsJob {
	vault := clitest.Serve(t, map[string]clitest.Response{"PUT auth/jwt/login": clitest.OK(methodLogin)})
	runner := clitest.Serve(t, map[string]clitest.Response{"GET /idtoken": clitest.OK(jobResponse)})
	term := clitest.NewTerminal(t, vault)
	term.Env["GITHUB_ACTIONS"] = "true"
	term.Env[envIDTokenURL] = runner.URL + "/idtoken?api-version=2.0"
	term.Env[envIDTokenBearer] = jobBearer
	return actionsJob{term, vault, runner}
}

// login checks the exit code, and that the output contains want but neither of the runner's tokens.
func (j actionsJob) login(t *testing.T, args string, code int, want string) (output string) {
	t.Helper()
	got := j.Run(strings.Fields("login -method=jwt " + args)...)
	output = got.Stdout + got.Stderr
	if got.Code != code || !strings.Contains(output, want) {
		t.Errorf("got %+v, want code %d and %q", got, code, want)
	}
	if strings.Contains(output, jobBearer) || strings.Contains(output, jobIDToken) {
		t.Errorf("the output has a token: %s", output)
	}
	return output
}

func TestJobLoginRequests(t *testing.T) {
	job := newActionsJob(t)
	job.Env["VAULT_ADDR"] = strings.Replace(job.vault.URL, "//", "//proxy:password@", 1) + "/"

	for arg, audience := range map[string]string{"": job.vault.URL, "audience=a&b=c#d": "a&b=c#d"} {
		job.login(t, "-header=X-Proxy=key -namespace=team -mfa=a:b role=r "+arg, 0, "Success!")

		fetch := job.runner.Last()
		if want := "GET /idtoken?api-version=2.0&audience=" + url.QueryEscape(audience); fetch.Line != want {
			t.Errorf("requested %s, want %s", fetch.Line, want)
		}
		names := strings.Join(slices.Sorted(maps.Keys(fetch.Header)), " ")
		hasBearer := fetch.Header.Get("Authorization") == "Bearer "+jobBearer
		if !hasBearer || names != "Accept Accept-Encoding Authorization Connection User-Agent" {
			t.Errorf("the token service got the headers %v", fetch.Header)
		}

		sent := job.vault.Last()
		if sent.Body != `{"jwt":"`+jobIDToken+`","role":"r"}` || strings.Contains(fmt.Sprint(sent.Header), jobBearer) {
			t.Errorf("the server got %+v", sent)
		}
	}
}

func TestJobLoginPrintsTokenOnlyOnRequest(t *testing.T) {
	for args, want := range map[string]struct{ printed, saved bool }{
		"role=r":       {saved: true},
		"-format=json": {saved: true},
		"-format=yaml": {saved: true},
		"-field=token": {printed: true, saved: true},
		"jwt=own":      {printed: true, saved: true},
		"-token-only":  {printed: true},
		"-no-store":    {printed: true},
	} {
		job := newActionsJob(t)
		output := job.login(t, args, 0, "")
		saved, _ := os.ReadFile(job.TokenPath())
		if strings.Contains(output, "hvs.new") != want.printed || (string(saved) == "hvs.new") != want.saved {
			t.Errorf("%s: printed %q and saved %q, want %+v", args, output, saved, want)
		}
	}
}

func TestJobLoginWithoutFetch(t *testing.T) {
	type env = map[string]string
	for name, tc := range map[string]struct {
		env              env
		args, want, sent string
		code             int
	}{
		"outside CI":     {env: env{"GITHUB_ACTIONS": "", envIDTokenURL: ""}, args: "role=r", sent: `PUT auth/jwt/login {"role":"r"}`},
		"given JWT":      {args: "jwt=own", sent: `PUT auth/jwt/login {"jwt":"own"}`},
		"empty JWT":      {args: "jwt=", code: 2, want: "jwt= is empty"},
		"empty audience": {args: "audience=", code: 1, want: "audience="},
		"two audiences":  {args: "audience=a audience=b", code: 1, want: "audience="},
		"bad address":    {args: "-address=/", code: 1, want: "VAULT_ADDR"},
		"curl":           {args: "-output-curl-string", code: 1, want: "jwt="},
		"policy":         {args: "-output-policy", want: `path "auth/jwt/login"`},
		"GitHub":         {env: env{envIDTokenURL: ""}, code: 2, want: "id-token: write"},
		"Forgejo":        {env: env{envIDTokenBearer: "", "FORGEJO_ACTIONS": "true"}, code: 2, want: "enable-openid-connect: true"},
		"bad URL":        {env: env{envIDTokenURL: jobBearer}, code: 2, want: envIDTokenURL},
	} {
		t.Run(name, func(t *testing.T) {
			job := newActionsJob(t)
			maps.Copy(job.Env, tc.env)
			job.login(t, tc.args, tc.code, tc.want)
			if sent := strings.Join(append(job.runner.Lines(), job.vault.Lines()...), "\n"); sent != tc.sent {
				t.Errorf("sent %q, want %q", sent, tc.sent)
			}
		})
	}
}

func TestJobLoginBadTokenService(t *testing.T) {
	for want, response := range map[string]string{
		"redirects":    "HTTP/1.0 307 Moved\nLocation: {runner}/idtoken\n\n",
		"status 403":   "HTTP/1.0 403 " + jobBearer + "\n\n" + jobResponse,
		"no token":     "HTTP/1.0 200 OK\n\n" + jobIDToken,
		"has no token": "HTTP/1.0 200 OK\n\n{}",
		"exceeds":      "HTTP/1.0 200 OK\n\n" + jobResponse + strings.Repeat(" ", maxIDTokenResponse),
		"malformed":    jobBearer + "\n\n",
	} {
		t.Run(want, func(t *testing.T) {
			job := newActionsJob(t)
			service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				conn, _, _ := http.NewResponseController(w).Hijack()
				defer conn.Close()
				_, _ = io.WriteString(conn, strings.ReplaceAll(response, "{runner}", job.runner.URL))
			}))
			defer service.Close()
			job.Env[envIDTokenURL] = service.URL

			job.login(t, "", 2, want)
			if sent := append(job.runner.Lines(), job.vault.Lines()...); len(sent) > 0 {
				t.Errorf("sent %q", sent)
			}
		})
	}
}

func TestJobLoginIgnoresVaultTLSSettings(t *testing.T) {
	job := newActionsJob(t)
	service := httptest.NewTLSServer(job.runner)
	defer service.Close()
	job.Env[envIDTokenURL] = service.URL + "/idtoken"
	job.Env["VAULT_CACERT_BYTES"] = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: service.Certificate().Raw}))

	if output := job.login(t, "-tls-skip-verify", 2, "SSL_CERT_FILE"); strings.Contains(output, "VAULT_CACERT") {
		t.Errorf("the advice does not apply: %s", output)
	}
}

func TestJobLoginRefused(t *testing.T) {
	for want, body := range map[string]string{
		"blocked " + hiddenToken: "blocked " + jobIDToken,
		`audience is "other"`:    `{"errors":["invalid audience"]}`,
	} {
		job := newActionsJob(t)
		job.Env["VAULT_ADDR"] = clitest.Serve(t, map[string]clitest.Response{"PUT auth/jwt/login": {Status: 400, Body: body}}).URL
		job.login(t, "audience=other", 2, want)
	}
}

// statusSequence is a token service that responds with each status in turn, and then hangs.
type statusSequence []int

func (s *statusSequence) RoundTrip(r *http.Request) (*http.Response, error) {
	if len(*s) == 0 {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}

	status := (*s)[0]
	*s = (*s)[1:]
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(jobResponse))}, nil
}

func TestJobLoginRetriesAndTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		request := httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil)

		if token, err := requestIDToken(&statusSequence{503, 429, 200}, request); token != jobIDToken {
			t.Errorf("after transient failures: %q, %v", token, err)
		}

		start := time.Now()
		_, err := requestIDToken(&statusSequence{}, request)
		if !errors.Is(err, context.DeadlineExceeded) || time.Since(start) > time.Minute {
			t.Errorf("a service that hangs: %v after %s", err, time.Since(start))
		}
	})
}
