package clitest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

// NewTable returns the command table. Main sets it, because a group's own tests cannot import the package that imports the group.
var NewTable func(cli.Build) *cli.Command

// Main runs a package's tests. Call it from the external test package, with commands.Table.
func Main(m *testing.M, table func(cli.Build) *cli.Command) {
	NewTable = table
	testenv.Main(m)
}

// FakeServer answers requests with canned JSON and remembers what it was asked.
type FakeServer struct {
	T         *testing.T
	URL       string
	Responses map[string]Response // "PUT secret/data/app"; a query is part of the key only if a key has one

	// MaxRequests, if set, turns a command's endless loop into a failed test.
	MaxRequests int

	mu   sync.Mutex
	Seen []seenRequest
}

type Response struct {
	Status int
	Body   string
}

func OK(body string) Response { return Response{200, body} }

var NoContent = Response{204, ""}

type seenRequest struct {
	Line   string // "PUT secret/data/app?version=2"
	Body   string
	Header http.Header
}

func Serve(t *testing.T, answers map[string]Response) *FakeServer {
	t.Helper()
	f := &FakeServer{T: t, Responses: answers}
	s := httptest.NewServer(f)
	t.Cleanup(s.Close)
	f.URL = s.URL
	return f
}

func (f *FakeServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	line := r.Method + " " + strings.TrimPrefix(r.URL.Path, "/v1/")
	full := line
	if r.URL.RawQuery != "" {
		full += "?" + r.URL.RawQuery
	}
	f.mu.Lock()
	f.Seen = append(f.Seen, seenRequest{full, strings.TrimSpace(string(body)), r.Header})
	count := len(f.Seen)
	f.mu.Unlock()

	if f.MaxRequests > 0 && count > f.MaxRequests {
		f.T.Errorf("request %d, %s, exceeds the limit", count, full)
		w.WriteHeader(http.StatusBadRequest)
		return
	}

	got, found := f.Responses[full]
	if !found {
		got, found = f.Responses[line]
	}
	if !found {
		got = Response{404, `{"errors":[]}`}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(got.Status)
	_, _ = io.WriteString(w, got.Body)
}

// Lines are the requests as "METHOD path body", the mount look-ups of kv left out.
func (f *FakeServer) Lines() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	var lines []string
	for _, s := range f.Seen {
		if !strings.Contains(s.Line, "sys/internal/ui/mounts/") {
			lines = append(lines, strings.TrimSpace(s.Line+" "+s.Body))
		}
	}
	return lines
}

func (f *FakeServer) Last() seenRequest {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.Seen) == 0 {
		f.T.Fatal("the server saw no request")
	}
	return f.Seen[len(f.Seen)-1]
}

// Terminal is one run of the program: what it is given, and where its home is.
type Terminal struct {
	Env      map[string]string
	Stdin    string
	Password *string // what is typed when asked; nil is no terminal
	OutIsTTY bool
	ErrIsTTY bool
	Programs map[string]cli.Program
}

type Result struct {
	Code           int
	Stdout, Stderr string
}

func NewTerminal(t *testing.T, server *FakeServer) *Terminal {
	env := map[string]string{"HOME": t.TempDir(), "VAULT_TOKEN": "root-token"}
	if server != nil {
		env["VAULT_ADDR"] = server.URL
	}
	return &Terminal{Env: env}
}

func (term *Terminal) Run(args ...string) Result {
	var stdout, stderr bytes.Buffer
	sys := cli.IO{
		Stdin:  strings.NewReader(term.Stdin),
		Stdout: &stdout,
		Stderr: &stderr,
		LookupEnv: func(name string) (string, bool) {
			value, found := term.Env[name]
			return value, found
		},
		OutIsTerminal: term.OutIsTTY,
		ErrIsTerminal: term.ErrIsTTY,
	}
	if term.Password != nil {
		sys.ReadPassword = func(context.Context) ([]byte, error) {
			if *term.Password == "^C" {
				return nil, errors.New("interrupted")
			}
			return []byte(*term.Password), nil
		}
	}
	build := cli.Build{API: "1.21.0", Version: "1.2.3", Revision: "abc123", Date: "2026-01-02T03:04:05Z"}
	code := cli.Run(context.Background(), append([]string{"/usr/local/bin/vault"}, args...), sys, NewTable(build), term.Programs)
	return Result{code, stdout.String(), stderr.String()}
}

func (term *Terminal) TokenPath() string { return filepath.Join(term.Env["HOME"], ".vault-token") }

// GoldenCase is one command line against canned answers: what it prints, asks of the server and returns.
type GoldenCase struct {
	Name      string
	Args      []string
	Stdin     string
	Responses map[string]Response
	Code      int
	Stdout    string
	Stderr    string   // exact if not empty; must be empty if it is
	Sent      []string // nil is unchecked
}

func RunGolden(t *testing.T, cases []GoldenCase) {
	t.Helper()
	for _, tc := range cases {
		name := tc.Name
		if name == "" {
			name = strings.Join(tc.Args, " ")
		}
		t.Run(name, func(t *testing.T) {
			server := Serve(t, tc.Responses)
			term := NewTerminal(t, server)
			term.Stdin = tc.Stdin
			got := term.Run(tc.Args...)
			if got.Code != tc.Code {
				t.Errorf("exit code %d, want %d", got.Code, tc.Code)
			}
			expect := strings.NewReplacer("{url}", server.URL)
			if want := expect.Replace(tc.Stdout); got.Stdout != want {
				t.Errorf("stdout:\n%s\nwant:\n%s", got.Stdout, want)
			}
			if want := expect.Replace(tc.Stderr); got.Stderr != want {
				t.Errorf("stderr:\n%s\nwant:\n%s", got.Stderr, want)
			}
			if tc.Sent == nil {
				return
			}
			if lines := server.Lines(); strings.Join(lines, "\n") != strings.Join(tc.Sent, "\n") {
				t.Errorf("sent:\n%s\nwant:\n%s", strings.Join(lines, "\n"), strings.Join(tc.Sent, "\n"))
			}
		})
	}
}

// TakeRequests returns the requests since the last call, without repetitions.
func (f *FakeServer) TakeRequests() []string {
	f.mu.Lock()
	defer f.mu.Unlock()

	var requests []string
	for _, r := range f.Seen {
		header := r.Header.Clone()
		header.Del("Content-Type") // has a random boundary
		requests = append(requests, fmt.Sprint(r.Line, header))
	}
	f.Seen = nil
	slices.Sort(requests)
	return slices.Compact(requests)
}

// ClientOf returns a client of a server that has only the given responses, by path.
func ClientOf(t *testing.T, responses map[string]string) *api.Client {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, exists := responses[strings.TrimPrefix(r.URL.Path, "/v1/")]
		if !exists {
			body = `{"errors":["unsupported path"]}`
			w.WriteHeader(http.StatusNotFound)
		} else if strings.HasPrefix(body, `{"errors"`) {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprint(w, body)
	}))
	t.Cleanup(server.Close)

	client, err := api.NewClient(&api.Config{Address: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	return client
}

// UnaddressableNames are entries of a listing that a URL would turn into the folder itself, or into another one.
func UnaddressableNames() []string {
	return []string{"../", "./", "/", "..", ".", "", "../other", "a/../../"}
}
