package kubectl

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	vault "github.com/hashicorp/vault/api"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/strongroom/strongroom/internal/base/printable"
	"github.com/strongroom/strongroom/internal/client/serverconfig"
)

const maxListDepth = 16

// exporter turns the policies and roles of one server namespace into manifests. It only reads.
type exporter struct {
	*call
	client  *vault.Client
	taken   map[string]bool // KIND/NAME
	out     bytes.Buffer
	omitted []string
	notes   []string
}

// export prints nothing if the connection fails. If it must omit a manifest, it prints the others and then fails.
func export(ctx context.Context, c *call) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()

	e, err := newExporter(c)
	if err != nil {
		return err
	}

	if err := e.exportPolicies(ctx); err != nil {
		return err
	}
	if err := e.exportAuthMethods(ctx); err != nil {
		return err
	}
	e.noteNamespaces(ctx)
	return e.printManifests()
}

func newExporter(c *call) (*exporter, error) {
	if err := c.checkReferences(); err != nil {
		return nil, err
	}

	client, err := c.clientFromEnvironment()
	if err != nil {
		return nil, err
	}
	return &exporter{call: c, client: client, taken: map[string]bool{}}, nil
}

// checkReferences checks the flags whose values go into manifests.
func (c *call) checkReferences() error {
	if c.namespace != "" && len(validation.IsDNS1123Label(c.namespace)) > 0 {
		return fmt.Errorf("-n %q is not a valid Kubernetes namespace name", c.namespace)
	}
	if c.authRef != "" && slices.ContainsFunc(strings.SplitN(c.authRef, "/", 2), isInvalidName) {
		return fmt.Errorf("--auth-ref %q must name a VaultAuth, as NAME or NAMESPACE/NAME", c.authRef)
	}
	return nil
}

func isInvalidName(name string) bool { return len(validation.IsDNS1123Subdomain(name)) > 0 }

// clientFromEnvironment returns a client with the caller's own token.
func (c *call) clientFromEnvironment() (*vault.Client, error) {
	if c.serverNamespace == "" {
		c.serverNamespace = c.Getenv("VAULT_NAMESPACE")
	}
	c.serverNamespace = strings.Trim(c.serverNamespace, "/")

	at := &account{serverNamespace: c.serverNamespace}
	token, err := c.ownToken(at)
	if err != nil {
		return nil, err
	}
	if token == "" {
		return nil, fmt.Errorf("%s needs a server and a token: set VAULT_TOKEN, and either set VAULT_ADDR or pass --address", c.command)
	}

	client, err := c.dial(at)
	if err != nil {
		return nil, err
	}
	client.SetToken(token)
	return client, nil
}

func (e *exporter) recordOmission(path, format string, args ...any) {
	e.omitted = append(e.omitted, sanitizeLine(path+": "+fmt.Sprintf(format, args...)))
}

// sanitizeLine keeps text from the server on one line, so that it cannot escape a YAML comment or control a terminal.
func sanitizeLine(text string) string { return printable.Replace(text, unicode.ReplacementChar) }

// omitIfRefused records the server's refusal of one path. Any other error aborts the export.
func (e *exporter) omitIfRefused(path, capability string, err error) error {
	var refused *vault.ResponseError
	isRefusal := errors.As(err, &refused) && refused.StatusCode < 500 && !refused.RawError
	if !isRefusal {
		return fmt.Errorf("%s %s: %s", capability, sanitizeLine(path), sanitizeLine(says(err)))
	}

	if refused.StatusCode == 403 {
		e.recordOmission(path, "permission denied; the token must be valid and have %q on this path", capability)
	} else {
		e.recordOmission(path, "%s", says(err))
	}
	return nil
}

// read returns the data of a path, or nil if the path is omitted.
func (e *exporter) read(ctx context.Context, path string) (object, error) {
	if _, err := serverconfig.CleanPath(path); err != nil {
		e.recordOmission(path, "the operator cannot manage this name: %v", err)
		return nil, nil
	}

	response, err := e.client.Logical().ReadWithContext(ctx, path)
	if err != nil {
		return nil, e.omitIfRefused(path, "read", err)
	}
	if response == nil || response.Data == nil {
		e.recordOmission(path, "the path was not found")
		return nil, nil
	}
	return response.Data, nil
}

// list returns the sorted names below a path, recursively.
func (e *exporter) list(ctx context.Context, path string, depth int) ([]string, error) {
	if depth > maxListDepth {
		e.recordOmission(path, "this path is nested more than %d levels deep, so its contents are not exported", maxListDepth)
		return nil, nil
	}

	response, err := e.client.Logical().ListWithContext(ctx, path)
	if err != nil {
		return nil, e.omitIfRefused(path, "list", err)
	}
	if response == nil {
		return nil, nil
	}

	var names []string
	for _, name := range stringsOf(response.Data["keys"]) {
		if !strings.HasSuffix(name, "/") {
			names = append(names, name)
			continue
		}

		// CleanPath trims outer slashes, so test the name in the middle of a path.
		if _, err := serverconfig.CleanPath("folder/" + name + "name"); err != nil {
			e.recordOmission(path+name, "the operator cannot manage this name")
			continue
		}

		below, err := e.list(ctx, path+name, depth+1)
		if err != nil {
			return nil, err
		}
		for _, each := range below {
			names = append(names, name+each)
		}
	}

	slices.Sort(names)
	return slices.Compact(names), nil
}

func stringsOf(value any) []string {
	items, _ := value.([]any)
	var all []string
	for _, item := range items {
		all = append(all, fmt.Sprint(item))
	}
	return all
}

// forEachItem calls visit for every readable item below path, except those in skip.
func (e *exporter) forEachItem(ctx context.Context, path string, visit func(name string, data object), skip ...string) error {
	names, err := e.list(ctx, path, 0)
	if err != nil {
		return err
	}

	for _, name := range names {
		if slices.Contains(skip, name) {
			continue
		}

		data, err := e.read(ctx, path+name)
		if err != nil {
			return err
		}
		if data != nil {
			visit(name, data)
		}
	}
	return nil
}

func (e *exporter) exportPolicies(ctx context.Context) error {
	exportPolicy := func(name string, data object) {
		path := serverconfig.PolicyPrefix + name
		if text(data, "policy") == "" {
			e.recordOmission(path, "the server returned no policy text")
			return
		}
		if data["allow_slashes_in_identity_templates"] == true || data["allow_wildcards_in_identity_templates"] == true {
			e.recordOmission(path, "it allows slashes or wildcards in identity templates, so write a VaultConfig for it")
			return
		}
		e.add("VaultPolicy", e.resourceName("VaultPolicy", "", name), path, object{"name": name, "hcl": text(data, "policy")})
	}

	readOnly := []string{"root", "response-wrapping", "control-group"}
	if err := e.forEachItem(ctx, serverconfig.PolicyPrefix, exportPolicy, readOnly...); err != nil {
		return err
	}

	if e.out.Len() == 0 && len(e.omitted) == 0 {
		return errors.New("the server listed no policies, not even the default policy: check the address and the Vault namespace")
	}
	return nil
}

func (e *exporter) exportAuthMethods(ctx context.Context) error {
	mounts, err := e.read(ctx, "sys/auth")
	if err != nil {
		return err
	}

	for _, path := range slices.Sorted(maps.Keys(mounts)) {
		method := strings.TrimPrefix(text(mounts, path, "type"), "ns_") // a namespace has ns_token
		if err := e.exportRoles(ctx, method, strings.Trim(path, "/")); err != nil {
			return err
		}
	}
	return nil
}

// noteNamespaces lists the child namespaces. It ignores errors: the server may lack namespaces, or the token may lack access.
func (e *exporter) noteNamespaces(ctx context.Context) {
	response, err := e.client.Logical().ListWithContext(ctx, "sys/namespaces")
	if err != nil || response == nil {
		return
	}

	for _, name := range slices.Sorted(slices.Values(stringsOf(response.Data["keys"]))) {
		child := strings.Trim(e.serverNamespace+"/"+name, "/")
		e.notes = append(e.notes, fmt.Sprintf("To export the Vault namespace %q, run export again with --server-namespace.", child))
	}
}

// printManifests writes the manifests. Omissions go to stderr and also into the file, which outlives the terminal.
func (e *exporter) printManifests() error {
	lines := e.notes
	for _, each := range e.omitted {
		lines = append(lines, "NOT EXPORTED: "+each)
	}

	var header strings.Builder
	header.WriteString("# ACL policies and auth method roles. This export omits mounts, mount configuration, passwords and role IDs.\n")
	for _, line := range lines {
		fmt.Fprintln(e.Stderr, line)
		fmt.Fprintln(&header, "#", line)
	}

	if e.out.Len() > 0 {
		if _, err := fmt.Fprint(e.Stdout, header.String(), e.out.String()); err != nil {
			return err
		}
	}
	if len(e.omitted) > 0 {
		return errors.New("the export is incomplete")
	}
	return nil
}
