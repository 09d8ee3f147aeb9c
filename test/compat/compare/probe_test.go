//go:build release

package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

const objectsFile = "capabilities/objects.txt"

// An apiSurface is what Strongroom serves once every built-in type is mounted.
type apiSurface struct {
	mounts []string        // the requests that mount the types
	routes []string        // as in OpenAPI, without outer slashes
	sudo   map[string]bool // the routes that OpenAPI marks with x-vault-sudo
}

// localTypes are safe to enable on Vault, because they connect to no metadata address.
var localTypes = strings.Fields("approle cert database github jwt kubernetes kv ldap oidc openldap pki ssh totp transit userpass")

// handlerRoutes are routes that OpenAPI does not list, because a handler tells them from a wider one.
var handlerRoutes = []string{"sys/auth/{path}/tune", "sys/mounts/{path}/tune", "sys/mounts/auth/{path}", "sys/mounts/auth/{path}/tune"}

// keywords are values for the path parameters that do not name an object.
var keywords = strings.NewReplacer(
	"pprof/{name}", "pprof/cmdline",
	"catalog/{type}", "catalog/secret",
	"pins/{type}", "pins/secret",
	"reload/{type}", "reload/secret",
	"export/{type}", "export/encryption-key",
	"{type}", "internal",
	"{kind}", "dr",
	"{serial}", "01",
	"{version}", "1",
	"{method_id}", "00000000-0000-0000-0000-000000000000",
)

var pathParameter = regexp.MustCompile(`\{\w+\}`)

func describeAPI(t *testing.T, binary string) (api apiSurface) {
	p := &prober{t: t, binary: binary}
	p.start()
	defer p.server.stop()

	catalog := p.asRoot("GET sys/plugins/catalog")
	for kind, table := range map[string]string{"auth": "auth", "secret": "mounts"} {
		for _, name := range dig(catalog, "data."+kind).([]any) {
			if name == "cubbyhole" { // it is always mounted
				continue
			}
			if !slices.Contains(localTypes, name.(string)) {
				t.Fatalf("add the type %s to localTypes, unless it is a cloud's", name)
			}
			line := fmt.Sprintf("POST sys/%s/%s type=%[2]s", table, name)
			p.asRoot(line)
			api.mounts = append(api.mounts, line)
		}
	}

	api.routes = slices.Clone(handlerRoutes)
	api.sudo = map[string]bool{}
	for path, item := range dig(p.asRoot("GET sys/internal/specs/openapi"), "paths").(map[string]any) {
		route := strings.Trim(path, "/")
		api.routes = append(api.routes, route)
		api.sudo[route] = dig(item, "x-vault-sudo") != nil
	}
	slices.Sort(api.routes)
	return api
}

// An admission says who may send a request.
type admission struct {
	callers     string // "anyone", "any token", "nobody", or capabilities such as "create+sudo or update+sudo"
	unsupported bool   // the route does not have the method
}

// probeAPI returns the admissions of a server, by keys such as "POST new pki/roles/{name}".
func probeAPI(t *testing.T, binary string, api apiSurface, wanted func(key string) bool) map[string]admission {
	steps := must(parseScenario(objectsFile, string(must(os.ReadFile(objectsFile))(t))))(t).steps
	objects := mapSlice(steps, func(s step) request { return must(parseRequest(s.text))(t) })

	all := map[string]admission{}
	for _, state := range []string{"new", "existing"} {
		p := &prober{t: t, binary: binary, mounts: api.mounts, objects: objects, existing: state == "existing"}
		p.start()
		for _, route := range api.routes {
			for _, method := range []string{"GET", "LIST", "POST", "PUT", "PATCH", "DELETE"} {
				if key := method + " " + state + " " + route; wanted(key) {
					all[key] = p.probe(method, route)
				}
			}
		}
		p.server.stop()
	}
	return all
}

// A prober sends requests to one server, and undoes their effects on later requests.
type prober struct {
	t        *testing.T
	binary   string
	mounts   []string
	objects  []request
	existing bool // paths name the objects, instead of something new

	server    *server
	transport *http.Transport
	vars      *variables
	tokens    map[string]string // by their capabilities on every path
	names     int               // how many new names were used
}

// Vault has no scan capability, so scans are not compared.
var capabilities = []string{"create", "read", "update", "patch", "delete", "list"}

func (p *prober) start() {
	p.server = startServer(p.t, p.binary, false)
	p.transport = &http.Transport{}
	p.vars = p.server.variables()
	p.tokens = map[string]string{}
	for _, line := range p.mounts {
		p.asRoot(line)
	}

	if !p.existing {
		return
	}
	for _, object := range p.objects {
		if r := object.send(p.t, p.server.address, p.vars); !r.succeeded {
			p.t.Errorf("%s: create %s: %d %s", p.binary, object.path, r.status, r.messages)
		}
	}
}

func (p *prober) asRoot(line string) any {
	resp, raw, err := roundTrip(must(parseRequest(line))(p.t).build(p.t, p.server.address, p.vars))
	if err != nil || resp.StatusCode >= 400 {
		p.t.Fatalf("%s: %s: %v %s", p.binary, line, err, raw)
	}

	body, _ := decodeJSON(raw) // it may be empty
	return body
}

// token returns the token of a caller, which is named as in admission.
func (p *prober) token(caller string) string {
	if caller == "anyone" || p.tokens[caller] != "" {
		return p.tokens[caller]
	}

	rules := fmt.Sprintf(`path "*" { capabilities = ["%s"] }`, strings.ReplaceAll(caller, "+", `", "`))
	if caller == "any token" {
		rules = `path "elsewhere" { capabilities = ["read"] }`
	}
	name := strings.NewReplacer("+", "-", " ", "-").Replace(caller)
	write := func(rules string) { p.asRoot(fmt.Sprintf(`POST sys/policy/%s {"policy":%q}`, name, rules)) }
	token := dig(p.asRoot("POST auth/token/create no_default_policy:=true policies:='[\""+name+"\"]'"), "auth.client_token").(string)

	if p.existing { // only the token itself can fill its cubbyhole
		write(`path "cubbyhole/old" { capabilities = ["create"] }`)
		p.asRoot("POST cubbyhole/old a=b | as=" + token)
	}
	write(rules)
	p.tokens[caller] = token
	return token
}

func (p *prober) probe(method, route string) (a admission) {
	admits := func(caller string) bool {
		status := p.send(caller, method, route)
		a.unsupported = a.unsupported || status == http.StatusMethodNotAllowed
		return status != http.StatusForbidden
	}

	for _, caller := range []string{"anyone", "any token", "sudo"} {
		if admits(caller) {
			a.callers = caller
			return a
		}
	}

	var callers []string
	for _, capability := range capabilities {
		if a.unsupported {
			break
		}

		switch alone, withSudo := admits(capability), admits(capability+"+sudo"); {
		case alone && withSudo:
			callers = append(callers, capability)
		case alone:
			callers = append(callers, capability+" without sudo")
		case withSudo:
			callers = append(callers, capability+"+sudo")
		}
	}
	a.callers = cmp.Or(strings.Join(callers, " or "), "nobody")
	return a
}

// send returns the status of one request.
func (p *prober) send(caller, method, route string) int {
	route = keywords.Replace(route)
	r := request{method: method, path: pathParameter.ReplaceAllString(route, "old"), options: []string{"as=" + p.token(caller)}}
	if method == "POST" || method == "PUT" || method == "PATCH" {
		r.body = p.bodyFor(r.path)
	}
	if !p.existing {
		p.names++
		r.path = pathParameter.ReplaceAllString(route, fmt.Sprint("new", p.names))
	}

	req, _ := r.build(p.t, p.server.address, p.vars)
	ctx, cancel := context.WithTimeout(req.Context(), time.Minute)
	defer cancel()

	resp, err := p.transport.RoundTrip(req.WithContext(ctx))
	if errors.Is(err, io.EOF) && p.binary == os.Getenv("COMPARE_VAULT") { // some of its handlers panic on an empty body
		return http.StatusInternalServerError
	}
	if err != nil {
		p.t.Fatalf("%s: %s %s as %s: %v", p.binary, method, r.path, caller, err)
	}
	if route != "sys/monitor" { // its response never ends
		_, _ = io.Copy(io.Discard, resp.Body) // only to reuse the connection
	}
	resp.Body.Close()

	if resp.StatusCode < 300 {
		p.undo(caller, r)
	}
	return resp.StatusCode
}

func (p *prober) bodyFor(path string) any {
	for _, object := range p.objects {
		if object.path == path {
			return object.body
		}
	}
	return map[string]any{}
}

// undo restores what the successful request r may have changed.
func (p *prober) undo(caller string, r request) {
	switch {
	case r.path == "sys/seal":
		p.server.stop()
		p.start()
	case r.path == "auth/token/revoke-self":
		delete(p.tokens, caller)
	case !p.existing && r.body != nil:
		request{method: "DELETE", path: r.path}.send(p.t, p.server.address, p.vars)
	case p.existing && r.method == "DELETE":
		for _, object := range p.objects {
			if mount, _, _ := strings.Cut(r.path, "/"); strings.HasPrefix(object.path, mount+"/") {
				object.send(p.t, p.server.address, p.vars) // it may fail if the object still exists
			}
		}
	}
}
