package files_test

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"strings"
	"syscall"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// auditConstants are the fields whose values alerts select by.
var auditConstants = []string{
	"type", "operation", "path", "mount_type", "mount_point", "mount_class", "display_name", "policies", "token_policies",
	"token_type", "allowed", "remote_address", "username", "user-agent", "wrap_ttl", "creation_path",
}

func auditLog(r *run) {
	r.startServer(`
		audit "file" "main" { file_path = "$DIR/audit.log" }
		audit "file" "options" {
			file_path = "$DIR/options.log"
			mode      = "0640"
			prefix    = "vault: "
			log_raw   = "true"
		}`)
	r.write("sys/auth/userpass", fields{"type": "userpass"})
	r.write("auth/userpass/users/ann", fields{"password": "correct horse"})
	r.write("sys/namespaces/team", nil)
	r.write("sys/mounts/pki", fields{"type": "pki"})
	r.write("pki/root/generate/internal", fields{"common_name": "CA", "key_type": "ec", "ttl": "24h"})
	r.write("pki/roles/web", fields{"allow_any_name": true, "key_type": "ec", "ttl": "1h", "generate_lease": true})

	root := r.client.Token()
	user := r.write("auth/userpass/login/ann", fields{"password": "correct horse"}).Auth.ClientToken
	for _, request := range []auditedRequest{
		{name: "write", method: "POST", path: "secret/data/new", token: root, body: `{"data":{"text":"a","number":1,"flag":true}}`},
		{name: "list", method: "LIST", path: "secret/metadata/", token: root},
		{name: "login", method: "POST", path: "auth/userpass/login/ann", body: `{"password":"correct horse"}`},
		{name: "denied", method: "DELETE", path: "secret/data/app", token: user},
		{name: "invalid token", method: "GET", path: "secret/data/app", token: "invalid"},
		{name: "wrapped", method: "GET", path: "secret/data/app", token: root, header: "X-Vault-Wrap-TTL: 60"},
		{name: "namespace", method: "LIST", path: "sys/policies/acl", token: root, header: "X-Vault-Namespace: team"},
		{name: "lease", method: "POST", path: "pki/issue/web", token: root, body: `{"common_name":"web"}`},
	} {
		r.describeRecords(request)
	}

	r.describeModes("audit.log", "options.log")
	r.factIf(bytes.HasPrefix(r.readFile("options.log"), []byte("vault: {")), "a record follows its prefix directly")
	r.factIf(bytes.Contains(r.readFile("options.log"), []byte(`"correct horse"`)), "log_raw writes plaintext")

	hash, err := r.client.Sys().AuditHashWithContext(r.Context(), "main", "correct horse")
	r.check(err)
	r.factIf(bytes.Contains(r.readFile("audit.log"), []byte(hash)), "sys/audit-hash finds a secret")

	// This is what logrotate does.
	r.check(os.Rename(r.path("audit.log"), r.path("moved.log")))
	r.check(syscall.Kill(r.node.PID(), syscall.SIGHUP))
	r.writeUntilFileExists("audit.log")
	r.fact("SIGHUP reopens audit.log")
}

type auditedRequest struct{ name, method, path, token, header, body string }

// describeRecords sends a request, and describes what it appends to audit.log.
func (r *run) describeRecords(a auditedRequest) {
	request, err := http.NewRequestWithContext(r.Context(), a.method, r.node.Addr+"/v1/"+a.path, strings.NewReader(a.body))
	r.check(err)
	request.Header.Set("User-Agent", "filecompat")
	request.Header.Set("X-Vault-Token", a.token)
	if name, value, ok := strings.Cut(a.header, ": "); ok {
		request.Header.Set(name, value)
	}

	offset := len(r.readFile("audit.log"))
	response, err := http.DefaultClient.Do(request)
	r.check(err)
	r.check(response.Body.Close())

	var types []string
	for _, line := range lines(r.readFile("audit.log")[offset:]) {
		var record struct{ Type string }
		r.check(json.Unmarshal([]byte(line), &record))

		types = append(types, record.Type)
		r.describeJSON(a.name+" "+record.Type, []byte(line), auditConstants...)
	}
	r.fact("%s appends %v", a.name, types)
}

// auditOperations describes how the log names the writes that alerts commonly watch.
func auditOperations(r *run) {
	r.startServer(`audit "file" "main" { file_path = "$DIR/audit.log" }`)
	offset := len(r.readFile("audit.log"))

	r.write("sys/mounts/transit", fields{"type": "transit"})
	r.write("sys/mounts/pki", fields{"type": "pki"})
	r.write("sys/auth/approle", fields{"type": "approle"})
	r.write("sys/namespaces/team", nil)
	r.write("sys/policies/acl/reader", fields{"policy": `path "secret/*" { capabilities = ["read"] }`})
	r.write("transit/keys/app", nil)
	r.write("pki/roles/web", fields{"allow_any_name": true})
	r.write("auth/approle/role/job", fields{"token_ttl": "1h"})
	r.write("auth/token/create", fields{"ttl": "1h"})
	r.write("identity/entity/name/ann", nil)
	r.writeSecret()

	for _, line := range lines(r.readFile("audit.log")[offset:]) {
		var record struct {
			Request struct{ Path, Operation string }
		}
		r.check(json.Unmarshal([]byte(line), &record))
		r.fact("a write to %s has the operation %s", record.Request.Path, record.Request.Operation)
	}
}

func auditRotation(r *run) {
	r.startServer(`
		audit "file" "main" {
			file_path    = "$DIR/audit.log"
			rotate_bytes = "1"
		}`)
	r.writeUntilFileExists("audit.log.1")
	r.describeModes("audit.log", "audit.log.1")
}

func (r *run) writeUntilFileExists(name string) {
	poll.Until(r, "the file "+name, func() bool {
		r.writeSecret()
		return r.hasContent(name)
	})
}
