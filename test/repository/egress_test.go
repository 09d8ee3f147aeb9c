package repository_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// directEgress lists the server's code that may connect without an egress.Dialer, and why a trial is still safe.
var directEgress = map[string]string{
	"internal/engine/database/redis/connect.go": "calls egress.Check",
	"internal/engine/pki/acmevalidator.go":      "calls egress.Check",
	"internal/cluster/forward.go":               "the cluster port has its own protocols in a trial",
	"internal/cluster/listener.go":              "the cluster port has its own protocols in a trial",
	"internal/cluster/volumeimport/port.go":     "a trial does not open Vault's data",
	"internal/cluster/join":                     "the configuration names the peers",
	"internal/base/egress":                      "is the guard",
	"internal/kube":                             "only InCluster bypasses the guard",
	"internal/observe/audit":                    "a trial ignores stored devices",
	"internal/observe/metrics/push.go":          "the configuration names the sink",
	"internal/pluginhost/process.go":            "Instance calls egress.Check, and the configuration names seal plugins",
	"internal/server/checkuppod.go":             "returns no client in a trial",
	"internal/server/diagnose":                  "is a separate command",
	"internal/server/dryrun.go":                 "is a separate command",
	"internal/server/podsettings.go":            "creates no client in a trial",
	"internal/server/sealconfig/peer.go":        "the configuration asks for it",
	"internal/server/registration.go":           "the configuration asks for it",
	"internal/storage/awsauth":                  "gets credentials for seals, and to read the bucket",
	"internal/storage/bucket":                   "calls egress.Check before it writes",
	"internal/storage/seal":                     "the configuration names the seals",
	"internal/base/systemd":                     "the environment names the socket",
	"internal/settings/socket":                  "the configuration names the socket",
}

// reviewedLibraries may be imported by code that acts on stored data. Each opens no connections, or is given an egress.Dialer.
var reviewedLibraries = []string{
	"github.com/Masterminds/semver/v3",
	"github.com/cockroachdb/pebble/v2/vfs",
	"github.com/go-asn1-ber/asn1-ber",
	"github.com/go-jose/go-jose/v4",
	"github.com/go-jose/go-jose/v4/jwt",
	"github.com/go-ldap/ldap/v3",
	"github.com/go-sql-driver/mysql",
	"github.com/go-webauthn/webauthn/protocol",
	"github.com/go-webauthn/webauthn/webauthn",
	"github.com/gomodule/redigo/redis",
	"github.com/hashicorp/go-bexpr",
	"github.com/hashicorp/go-bexpr/grammar",
	"github.com/hashicorp/go-hclog",
	"github.com/hashicorp/go-secure-stdlib/strutil",
	"github.com/hashicorp/hcl",
	"github.com/hashicorp/hcl/hcl/ast",
	"github.com/hashicorp/hcl/hcl/parser",
	"github.com/hashicorp/hcl/hcl/scanner",
	"github.com/hashicorp/hcl/hcl/token",
	"github.com/jackc/pgx/v5",
	"github.com/jackc/pgx/v5/pgconn",
	"github.com/pquerna/otp",
	"github.com/pquerna/otp/hotp",
	"github.com/pquerna/otp/totp",
	"github.com/robfig/cron/v3",
	"github.com/ryanuber/go-glob",
	"github.com/shirou/gopsutil/v4/cpu",
	"github.com/shirou/gopsutil/v4/disk",
	"github.com/shirou/gopsutil/v4/host",
	"github.com/shirou/gopsutil/v4/mem",
	"golang.org/x/crypto/bcrypt",
	"golang.org/x/crypto/chacha20poly1305",
	"golang.org/x/crypto/cryptobyte",
	"golang.org/x/crypto/cryptobyte/asn1",
	"golang.org/x/crypto/ocsp",
	"golang.org/x/crypto/ssh",
	"golang.org/x/net/idna",
	"golang.org/x/sync/singleflight",
	"golang.org/x/text/encoding/unicode",
	"golang.org/x/text/transform",
	"golang.org/x/text/unicode/norm",
	"google.golang.org/protobuf/encoding/protowire",
	"google.golang.org/protobuf/types/known/structpb",
	"google.golang.org/protobuf/types/known/timestamppb",
	"k8s.io/apimachinery/pkg/api/validate/content",
	"k8s.io/apimachinery/pkg/labels",
}

var opensConnection = regexp.MustCompile(`^((net|tls|ldap|redis|grpc|websocket|syslog|smtp|rpc|ssh)\.Dial\w*|net\.(Lookup\w+|Resolve\w+|DefaultResolver|Listen(Packet|UDP))|` +
	`http\.(Get|Head|Post|PostForm|DefaultClient|DefaultTransport)|exec\.Command\w*|os\.StartProcess|syslog\.New|smtp\.SendMail|sql\.Open|grpc\.NewClient|` +
	`pgconn\.Connect|kube\.InCluster|pluginhost\.Start)$`)

// findEgress returns the expressions in file that can connect without the guard.
func findEgress(file *ast.File) (found []string) {
	requiredField := map[string]string{"http.Client": "Transport", "http.Transport": "DialContext"}
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.SelectorExpr:
			if name := types.ExprString(node); opensConnection.MatchString(name) {
				found = append(found, name)
			}
		case *ast.CallExpr:
			if call := types.ExprString(node); call == "new(http.Client)" || call == "new(http.Transport)" {
				found = append(found, call)
			}
		case *ast.CompositeLit:
			if node.Type == nil {
				break
			}
			name := types.ExprString(node.Type)
			if field := requiredField[name]; field != "" && !setsField(node, field) {
				found = append(found, name+" without "+field)
			}
		}
		return true
	})
	return found
}

func setsField(literal *ast.CompositeLit, name string) bool {
	return slices.ContainsFunc(literal.Elts, func(element ast.Expr) bool {
		pair, ok := element.(*ast.KeyValueExpr)
		return ok && types.ExprString(pair.Key) == name
	})
}

func withinAny(path string, tops ...string) bool {
	return slices.ContainsFunc(tops, func(top string) bool { return within(path, top) })
}

// TestNoOtherEgress keeps trial mode complete when the server gains an engine, an auth method or a library.
func TestNoOtherEgress(t *testing.T) {
	t.Chdir(root)
	layers := numberRanks(serverRanks)
	units, err := readUnits(".")
	if err != nil {
		t.Fatal(err)
	}

	for _, u := range units {
		if _, isServer := rankOf(layers, u.dir); !isServer || strings.HasSuffix(u.dir, "test") {
			continue
		}
		checkEgress(t, u.dir)
		if withinAny(u.dir, "engine", "auth", "internal/core", "internal/request") {
			checkLibraries(t, u)
		}
	}
}

func checkEgress(t *testing.T, dir string) {
	exempt := slices.Collect(maps.Keys(directEgress))
	names, _ := filepath.Glob(dir + "/*.go")
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") || withinAny(name, exempt...) {
			continue
		}

		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, use := range findEgress(file) {
			t.Errorf("%s uses %s, which trial mode cannot block: connect through package egress", name, use)
		}
	}
}

func checkLibraries(t *testing.T, u unit) {
	for _, imported := range u.imports {
		host, _, _ := strings.Cut(imported, "/")
		isThirdParty := strings.Contains(host, ".") && !strings.HasPrefix(imported, module)
		if isThirdParty && !slices.Contains(reviewedLibraries, imported) {
			t.Errorf("%s imports %s: make sure that it connects only through package egress, and add it to reviewedLibraries", u.dir, imported)
		}
	}
}

func TestFindEgress(t *testing.T) {
	t.Chdir(root)
	for expression, want := range map[string]int{
		`&net.Dialer{}`:     1,
		`http.Get("")`:      1,
		`ldap.DialURL("")`:  1,
		`new(http.Client)`:  1,
		`&http.Client{}`:    1,
		`&http.Transport{}`: 1,
		`&http.Transport{DialContext: egress.Dial}`: 0,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; var _ = "+expression, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := findEgress(file); len(got) != want {
			t.Errorf("%s: found %q", expression, got)
		}
	}
}
