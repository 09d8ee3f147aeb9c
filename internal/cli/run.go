package cli

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/child"
	"github.com/strongroom/strongroom/internal/timing"
	"github.com/strongroom/strongroom/operator/throttle"
)

const exitCannotRun = 126 // the code that shells use

func runCommand() *command {
	return &command{
		name: "run", synopsis: "Run a program with secrets as environment variables",
		usage: "[options] -env=NAME=PATH#FIELD... -- COMMAND [ARGS...]", min: 1, max: -1, output: plain, verbatim: true,
		help: `
Reads secrets, and starts a program with them as environment variables. Nothing is written to disk. Signals such
as SIGINT, SIGTERM and SIGHUP reach the program. This command exits with the program's exit code.

    $ {cmd} -env=DB_PASSWORD=secret/app#password -- ./app --port=80

-env takes NAME=PATH#FIELD. If you leave out NAME, the variable is named after the field. With only PATH, every
field becomes a variable. With NAME=PATH, the secret must have exactly one field.

    $ {cmd} -env=secret/app -env=API_KEY=secret/partner -- ./app

Each path is read only once, so a generated user name and password come from the same lease. Leases are renewed
while the program runs, and revoked when it exits:

    $ {cmd} -env=PGUSER=database/creds/app#username -env=PGPASSWORD=database/creds/app#password -- psql`,
		setup: func(f *flag.FlagSet) action {
			var envFlags values
			f.Var(&envFlags, "env", "Environment variable to set from a field of a secret, as `NAME=PATH#FIELD`. May be repeated.")

			return request(func(ctx context.Context, c *call, client *api.Client) error {
				if len(envFlags) == 0 {
					return usagef("No secret was given: add -env=NAME=PATH#FIELD, such as -env=DB_PASSWORD=secret/app#password")
				}

				r := &runner{call: c, client: client, secrets: map[string]*api.Secret{}, variables: map[string]string{}}
				for _, text := range envFlags {
					if err := r.addVariables(ctx, text); err != nil {
						r.revokeLeases()
						return err
					}
				}
				return r.run(ctx)
			}).action()
		},
	}
}

// runner collects the environment variables for one program, and the secrets that they come from.
type runner struct {
	*call
	client    *api.Client
	secrets   map[string]*api.Secret // by path
	variables map[string]string
}

// variableName matches the environment variable names that every shell and program accepts.
var variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

func (r *runner) addVariables(ctx context.Context, text string) error {
	name, source, hasName := strings.Cut(text, "=")
	if !hasName || !variableName.MatchString(name) {
		name, source = "", text
	}
	path, field, hasField := strings.Cut(source, "#")
	path = cleanPath(path)
	hasEmptyField := hasField && field == ""
	if path == "" || hasEmptyField {
		return usagef("-env=%s does not specify a secret: use the format NAME=PATH#FIELD, such as DB_PASSWORD=secret/app#password", text)
	}

	fields, err := r.readSecret(ctx, path)
	if err != nil {
		return err
	}

	if name == "" && !hasField {
		return r.setAllVariables(fields, path)
	}

	if name == "" {
		name = field
	}
	if !hasField {
		keys := sortedKeys(fields)
		if len(keys) != 1 {
			return usagef("%s has the fields %s: choose one with -env=%s=%s#FIELD", path, strings.Join(keys, ", "), name, path)
		}
		field = keys[0]
	}

	value, ok := fields[field]
	if !ok {
		return answerf("%s has no field %q: its fields are %s", path, field, strings.Join(sortedKeys(fields), ", "))
	}
	return r.setVariable(name, value, path)
}

// setAllVariables names each variable after its field.
func (r *runner) setAllVariables(fields map[string]any, path string) error {
	for key, value := range fields {
		if !variableName.MatchString(key) {
			return answerf("The field %q of %s is not a valid variable name: choose a name with -env=NAME=%s#%s", key, path, path, key)
		}
		if err := r.setVariable(key, value, path); err != nil {
			return err
		}
	}
	return nil
}

func (r *runner) setVariable(name string, value any, path string) error {
	text, ok := value.(string)
	if !ok {
		encoded, err := json.Marshal(value)
		if err != nil {
			return err
		}
		text = string(encoded)
	}

	if strings.ContainsRune(text, 0) {
		return answerf("The value for %s from %s contains a NUL byte, which is not allowed in an environment variable", name, path)
	}
	if _, exists := r.variables[name]; exists {
		return usagef("The variable %s is set twice: remove one -env", name)
	}
	r.variables[name] = text
	return nil
}

// readSecret returns the fields of the secret at path. It reads each path from the server only once.
func (r *runner) readSecret(ctx context.Context, path string) (map[string]any, error) {
	if secret := r.secrets[path]; secret != nil {
		return secret.Data, nil
	}

	target, err := resolveKV(ctx, r.call, r.client, "", path)
	if err != nil {
		return nil, apiError("Error reading "+path, err)
	}

	apiPath := path
	if target.v2 && !strings.HasPrefix(target.key, "data/") {
		apiPath = target.path("data")
	}
	secret, err := r.client.Logical().ReadWithContext(ctx, apiPath)
	if err != nil {
		return nil, apiError("Error reading "+path, err)
	}
	if secret == nil {
		return nil, answerf("No value found at %s", apiPath)
	}

	if target.v2 {
		secret.Data, _ = secret.Data["data"].(map[string]any)
		if secret.Data == nil {
			return nil, answerf("The latest version of %s is deleted", path)
		}
	}
	r.secrets[path] = secret
	return secret.Data, nil
}

// run starts the program. If there are no leases to renew, the program replaces this process.
func (r *runner) run(ctx context.Context) error {
	program, err := exec.LookPath(r.args[0])
	if err != nil {
		code := exitCannotRun
		if errors.Is(err, exec.ErrNotFound) || errors.Is(err, os.ErrNotExist) {
			code = exitUnknown
		}
		r.revokeLeases()
		return &failure{code, fmt.Errorf("the command cannot be run: %w", err)}
	}

	leased := false
	for _, secret := range r.secrets {
		leased = leased || secret.LeaseID != ""
	}
	if !leased {
		err := syscall.Exec(program, r.args, child.Environment(r.variables)) //nolint:gosec // the user chose this command
		return &failure{exitCannotRun, fmt.Errorf("the command %s cannot be run: %w", program, err)}
	}

	signals, release := child.Signals()
	defer release()
	process, err := child.Start(r.args, r.variables)
	if err != nil {
		r.revokeLeases()
		return &failure{exitCannotRun, err}
	}

	stop := r.startRenewals(ctx)
	for {
		select {
		case s := <-signals:
			if !child.SentByTerminal(s) {
				process.Signal(s)
			}
		case <-process.Done():
			stop()
			r.revokeLeases()
			return silent(process.Code())
		}
	}
}

// startRenewals renews the leases, and the token that owns them, until stop is called.
func (r *runner) startRenewals(ctx context.Context) (stop func()) {
	var watched []*api.Secret
	if self, err := r.client.Auth().Token().LookupSelfWithContext(ctx); err == nil && self != nil {
		if auth, err := tokenAsAuth(self, r.client.Token()); err == nil && auth.Auth.Renewable {
			watched = append(watched, auth)
		}
	}
	for _, secret := range r.secrets {
		if secret.LeaseID != "" {
			watched = append(watched, secret)
		}
	}

	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // the program may outlive a signal
	var running sync.WaitGroup
	for _, secret := range watched {
		running.Go(func() { keepRenewed(ctx, r.client, secret) })
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// keepRenewed renews a lease or the client's token until it expires or ctx is canceled. It avoids api.LifetimeWatcher, which
// retries without a pause when a renewal fails near the end of a lease.
func keepRenewed(ctx context.Context, client *api.Client, secret *api.Secret) {
	renew := func() (*api.Secret, error) { return client.Sys().RenewWithContext(ctx, secret.LeaseID, 0) }
	if secret.LeaseID == "" {
		renew = func() (*api.Secret, error) { return client.Auth().Token().RenewSelfWithContext(ctx, 0) }
	}

	ttl, renewable := leaseTerms(secret)
	expiry := time.Now().Add(ttl)
	for renewable {
		wait := min(time.Second+ttl/20, 10*time.Second) // applies if the renewal fails
		renewed, err := renew()
		if err == nil && renewed != nil {
			ttl, renewable = leaseTerms(renewed)
			expiry = time.Now().Add(ttl)
			wait = ttl * 2 / 3
		}

		if time.Until(expiry) <= wait {
			return
		}
		if !timing.Sleep(ctx, wait) {
			return
		}
	}
}

// leaseTerms returns the TTL of the token or lease in a response, and whether it can be renewed.
func leaseTerms(secret *api.Secret) (ttl time.Duration, renewable bool) {
	if secret.Auth != nil {
		return throttle.Seconds(secret.Auth.LeaseDuration), secret.Auth.Renewable
	}
	return throttle.Seconds(secret.LeaseDuration), secret.Renewable
}

// revokeLeases revokes all leases concurrently, so that a hung database cannot starve the other requests.
func (r *runner) revokeLeases() {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()

	var requests sync.WaitGroup
	var printing sync.Mutex
	for path, secret := range r.secrets {
		if secret.LeaseID == "" {
			continue
		}
		requests.Go(func() {
			if err := r.client.Sys().RevokeWithContext(ctx, secret.LeaseID); err != nil {
				printing.Lock()
				defer printing.Unlock()
				r.complain(ansiYellow, fmt.Sprintf("Could not revoke the lease for %s, so its secret may still work: %v", path, err))
			}
		})
	}
	requests.Wait()
}
