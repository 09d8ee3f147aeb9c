package logical

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

const role = `{"request_id":"r1","lease_id":"","lease_duration":0,"renewable":false,"data":{"bound_service_account_names":["default"],` +
	`"alias_name_source":"serviceaccount_uid","token_ttl":86400,"token_max_ttl":0,"token_period":0,"token_no_default_policy":false,"ttl":"1h"}}`

func TestRead(t *testing.T) {
	database := map[string]clitest.Response{"GET database/creds/app": clitest.OK(`{"lease_id":"database/creds/app/1","lease_duration":3600,"renewable":true,` +
		`"data":{"password":"p","username":"u"},"warnings":["the first warning","and a second that is so long that it does not fit on a line of the usual width of a terminal"]}`)}
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Args:      []string{"read", "/auth/kubernetes/role/app"},
		Responses: map[string]clitest.Response{"GET auth/kubernetes/role/app": clitest.OK(role)},
		Stdout: `Key                            Value
---                            -----
alias_name_source              serviceaccount_uid
bound_service_account_names    [default]
token_max_ttl                  0s
token_no_default_policy        false
token_period                   0s
token_ttl                      24h
ttl                            1h
`,
	}, {
		Args:      []string{"read", "-field=token_ttl", "auth/kubernetes/role/app"},
		Responses: map[string]clitest.Response{"GET auth/kubernetes/role/app": clitest.OK(role)},
		Stdout:    "86400",
	}, {
		Args:      []string{"read", "-format=json", "old/app"},
		Responses: map[string]clitest.Response{"GET old/app": clitest.OK(`{"request_id":"r1","lease_duration":2764800,"data":{"n":12345678901234567890,"s":"a"}}`)},
		Stdout: `{
  "request_id": "r1",
  "lease_id": "",
  "lease_duration": 2764800,
  "renewable": false,
  "data": {
    "n": 12345678901234567890,
    "s": "a"
  },
  "warnings": null
}
`,
	}, {
		Args:      []string{"read", "old/app"},
		Responses: map[string]clitest.Response{"GET old/app": clitest.OK(`{"lease_duration":2764800,"data":{"foo":"bar"}}`)},
		Stdout:    "Key                 Value\n---                 -----\nrefresh_interval    768h\nfoo                 bar\n",
	}, {
		Args:      []string{"read", "database/creds/app"},
		Responses: database,
		Stdout: `Key                Value
---                -----
lease_id           database/creds/app/1
lease_duration     1h
lease_renewable    true
password           p
username           u
`,
		Stderr: `WARNING! The server says:

  * the first warning

  * and a second that is so long that it does not fit on a line of the usual
    width of a terminal

`,
	}, {
		Args:      []string{"read", "-format=raw", "x"},
		Responses: map[string]clitest.Response{"GET x": clitest.OK(`{"data" : {"a":"b"}}`)},
		Stdout:    `{"data" : {"a":"b"}}`,
	}, {
		Args:      []string{"read", "pki/certs", "common_name=x", "alt=a", "alt=b"},
		Responses: map[string]clitest.Response{"GET pki/certs?alt=a&alt=b&common_name=x": clitest.OK(`{"data":{"a":"b"}}`)},
		Stdout:    "Key    Value\n---    -----\na      b\n",
	}, {
		Args:   []string{"read", "none"},
		Code:   2,
		Stderr: "No value found at none\n",
	}})
}

func TestWrite(t *testing.T) {
	ca := filepath.Join(t.TempDir(), "ca.crt")
	if err := os.WriteFile(ca, []byte("PEM\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Name: "the walkthrough's configuration of the Kubernetes method",
		Args: []string{"write", "auth/kubernetes/config", "token_reviewer_jwt=ey.J", "kubernetes_host=https://kubernetes.default.svc", "kubernetes_ca_cert=@" + ca},
		Responses: map[string]clitest.Response{
			"PUT auth/kubernetes/config": clitest.NoContent,
		},
		Stdout: "Success! Data written to: auth/kubernetes/config\n",
		Sent:   []string{`PUT auth/kubernetes/config {"kubernetes_ca_cert":"PEM\n","kubernetes_host":"https://kubernetes.default.svc","token_reviewer_jwt":"ey.J"}`},
	}, {
		Args:      []string{"write", "auth/kubernetes/config", "a=b"},
		Responses: map[string]clitest.Response{"PUT auth/kubernetes/config": {Status: 403, Body: `{"errors":["permission denied"]}`}},
		Code:      2,
		Stderr: "Error writing data to auth/kubernetes/config: Error making API request.\n\nURL: PUT {url}/v1/auth/kubernetes/config\n" +
			"Code: 403. Errors:\n\n* permission denied\n",
	}, {
		Args:      []string{"write", "-f", "transit/keys/k"},
		Responses: map[string]clitest.Response{"PUT transit/keys/k": clitest.OK(`{"data":{"name":"k"}}`)},
		Stdout:    "Key     Value\n---     -----\nname    k\n",
		Sent:      []string{"PUT transit/keys/k {}"},
	}, {
		Name:      "only a warning in the answer",
		Args:      []string{"write", "x", "a=b"},
		Responses: map[string]clitest.Response{"PUT x": clitest.OK(`{"warnings":["be careful"]}`)},
		Stdout:    "Success! Data written to: x\n",
		Stderr:    "WARNING! The server says:\n\n  * be careful\n\n",
	}, {
		Args:   []string{"write", "x"},
		Code:   1,
		Stderr: "No data to send: add key=value arguments, or pass -force to send an empty request\n",
	}, {
		Args:   []string{"write", "x", "novalue"},
		Code:   1,
		Stderr: "Cannot read the data: data argument 1 is not key=value: if a value contains spaces, put it in quotes\n",
	}, {
		Args:      []string{"write", "-field=a", "x", "b=c"},
		Responses: map[string]clitest.Response{"PUT x": clitest.NoContent},
		Code:      1,
		Stderr:    "The write succeeded, but its response is empty and has no field \"a\": leave out -field\n",
	}, {
		Args:      []string{"patch", "pki/roles/r", "a=b"},
		Responses: map[string]clitest.Response{"PATCH pki/roles/r": clitest.OK(`{"data":{"a":"b"}}`)},
		Stdout:    "Key    Value\n---    -----\na      b\n",
		Sent:      []string{`PATCH pki/roles/r {"a":"b"}`},
	}, {
		Args:      []string{"delete", "auth/kubernetes/role/app"},
		Responses: map[string]clitest.Response{"DELETE auth/kubernetes/role/app": clitest.NoContent},
		Stdout:    "Success! Data deleted (if it existed) at: auth/kubernetes/role/app\n",
	}, {
		Args:      []string{"list", "auth/kubernetes/role/"},
		Responses: map[string]clitest.Response{"GET auth/kubernetes/role?list=true": clitest.OK(`{"data":{"keys":["app","argocd"]}}`)},
		Stdout:    "Keys\n----\napp\nargocd\n",
	}, {
		Args:      []string{"list", "-format=yaml", "x"},
		Responses: map[string]clitest.Response{"GET x?list=true": clitest.OK(`{"data":{"keys":["app","argocd"]}}`)},
		Stdout:    "- app\n- argocd\n",
	}, {
		Args:   []string{"list", "x"},
		Code:   2,
		Stderr: "No value found at x\n",
	}, {
		Args:      []string{"path-help", "secret"},
		Responses: map[string]clitest.Response{"GET secret?help=1": clitest.OK(`{"help":"Keeps secrets.","see_also":null,"openapi":null}`)},
		Stdout:    "Keeps secrets.\n",
	}})
}

// A cell cannot break out of its row, whatever a secret holds.
func TestCellsWithOddCharacters(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{"GET x": clitest.OK(`{"data":{"a":"1\u001f2 | 3","umlaut":"ü","ключ":"v"}}`)})
	got := clitest.NewTerminal(t, server).Run("read", "x")
	want := "Key       Value\n---       -----\na         1 2 | 3\numlaut    ü\nключ      v\n"
	if got.Stdout != want {
		t.Errorf("%q, want %q", got.Stdout, want)
	}
}

func TestFieldOnATerminalEndsInANewline(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{"GET x": clitest.OK(`{"data":{"a":"b"}}`)})
	term := clitest.NewTerminal(t, server)
	term.OutIsTTY = true
	if got := term.Run("read", "-field=a", "x"); got.Stdout != "b\n" {
		t.Errorf("%q", got.Stdout)
	}
}

const rules = "path \"secret/data/longhorn-r2\" {\n  capabilities = [\"read\"]\n}\n"

func TestPolicy(t *testing.T) {
	file := filepath.Join(t.TempDir(), "p.hcl")
	if err := os.WriteFile(file, []byte(rules), 0o600); err != nil {
		t.Fatal(err)
	}
	body := `{"policy":"path \"secret/data/longhorn-r2\" {\n  capabilities = [\"read\"]\n}\n"}`
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Name:      "policy write from a heredoc",
		Args:      []string{"policy", "write", "Longhorn-r2-policy", "-"},
		Stdin:     rules,
		Responses: map[string]clitest.Response{"PUT sys/policies/acl/longhorn-r2-policy": clitest.NoContent},
		Stdout:    "Success! Uploaded policy: longhorn-r2-policy\n",
		Sent:      []string{"PUT sys/policies/acl/longhorn-r2-policy " + body},
	}, {
		Name:      "policy write from a file",
		Args:      []string{"policy", "write", "p", file},
		Responses: map[string]clitest.Response{"PUT sys/policies/acl/p": clitest.NoContent},
		Stdout:    "Success! Uploaded policy: p\n",
		Sent:      []string{"PUT sys/policies/acl/p " + body},
	}, {
		Name:   "policy write without its file",
		Args:   []string{"policy", "write", "p", "/does/not/exist"},
		Code:   1,
		Stderr: "Error reading policy: open /does/not/exist: no such file or directory\n",
	}, {
		Name:      "policy write of nonsense",
		Args:      []string{"policy", "write", "p", file},
		Responses: map[string]clitest.Response{"PUT sys/policies/acl/p": {Status: 400, Body: `{"errors":["failed to parse policy: path \"x\": invalid capability \"rad\""]}`}},
		Code:      2,
		Stderr: "Error uploading policy: Error making API request.\n\nURL: PUT {url}/v1/sys/policies/acl/p\nCode: 400. Errors:\n\n" +
			"* failed to parse policy: path \"x\": invalid capability \"rad\"\n",
	}, {
		Args:      []string{"policy", "read", "p"},
		Responses: map[string]clitest.Response{"GET sys/policies/acl/p": clitest.OK(`{"data":{"name":"p","policy":"path \"a\" {}\n"}}`)},
		Stdout:    "path \"a\" {}\n",
	}, {
		Args:      []string{"policy", "read", "-format=json", "p"},
		Responses: map[string]clitest.Response{"GET sys/policies/acl/p": clitest.OK(`{"data":{"name":"p","policy":"x\n"}}`)},
		Stdout:    "{\n  \"policy\": \"x\\n\"\n}\n",
	}, {
		Args:   []string{"policy", "read", "none"},
		Code:   2,
		Stderr: "No policy named: none\n",
	}, {
		Args:      []string{"policy", "list"},
		Responses: map[string]clitest.Response{"GET sys/policies/acl?list=true": clitest.OK(`{"data":{"keys":["default","p","root"]}}`)},
		Stdout:    "default\np\nroot\n",
	}, {
		Args:      []string{"policy", "list", "-format=json"},
		Responses: map[string]clitest.Response{"GET sys/policies/acl?list=true": clitest.OK(`{"data":{"keys":["default","root"]}}`)},
		Stdout:    "[\n  \"default\",\n  \"root\"\n]\n",
	}, {
		Args:      []string{"policy", "delete", "p"},
		Responses: map[string]clitest.Response{"DELETE sys/policies/acl/p": clitest.NoContent},
		Stdout:    "Success! Deleted policy: p\n",
	}})
}

func TestPolicyFmt(t *testing.T) {
	file := filepath.Join(t.TempDir(), "p.hcl")
	if err := os.WriteFile(file, []byte("path \"a\"   {\ncapabilities=[\"read\"]\n}"), 0o600); err != nil {
		t.Fatal(err)
	}
	term := clitest.NewTerminal(t, nil)
	if got := term.Run("policy", "fmt", file); got.Code != 0 || got.Stdout != "Success! Formatted policy: "+file+"\n" {
		t.Errorf("%+v", got)
	}
	content, _ := os.ReadFile(file)
	if want := "path \"a\" {\n  capabilities = [\"read\"]\n}\n"; string(content) != want {
		t.Errorf("formatted as %q, want %q", content, want)
	}
	if err := os.WriteFile(file, []byte("path {"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := term.Run("policy", "fmt", file); got.Code != 1 || !strings.HasPrefix(got.Stderr, "Error formatting policy file ") {
		t.Errorf("nonsense: %+v", got)
	}
}
