package run

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/child"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/operator/throttle"
)

const exitCannotRun = 126 // the code that shells use

func Command() *cli.Command {
	return &cli.Command{
		Name: "run", Synopsis: "Run a program with secrets as environment variables",
		Usage: "[options] [-env=NAME=PATH#FIELD]... [-env-file=FILE]... -- COMMAND [ARGS...]",
		Min:   1, Max: -1, Output: cli.Plain, Verbatim: true,
		Help: `
Reads secrets, and starts a program with them as environment variables. Nothing is written to disk. Signals such
as SIGINT, SIGTERM and SIGHUP reach the program. This command exits with the program's exit code.

    $ {cmd} -env=DB_PASSWORD=secret/app#password -- ./app --port=80

-env takes NAME=PATH#FIELD. If you leave out NAME, the variable is named after the field. With only PATH, every
field becomes a variable. With NAME=PATH, the secret must have exactly one field.

    $ {cmd} -env=secret/app -env=API_KEY=secret/partner -- ./app

Each path is read only once, so a generated user name and password come from the same lease. Leases are renewed
while the program runs, and revoked when it exits:

    $ {cmd} -env=PGUSER=database/creds/app#username -env=PGPASSWORD=database/creds/app#password -- psql

-env-file reads a .env file with plain values and references, which you can commit:

    $ cat app.env
    LOG_LEVEL=debug
    DB_PASSWORD=vault:secret/app#password
    $ {cmd} -env-file=app.env -mask -- ./app

Files override your environment, later files override earlier ones, and -env overrides them all. Nothing is
expanded. A file's VAULT_ADDR or PATH applies only to the program. Trust a file as you would a script.

A reference is a whole value, quoted or not. A value that only resembles one is an error, except transit
ciphertext, or a port or version such as vault:8200. The prefix "literal:" marks any value as plain, and is
removed: IMAGE=literal:vault:latest.

-mask replaces the values from the server with <masked> in stdout and stderr. It also masks each of their lines,
and the strings and numbers in JSON values. It only prevents accidents, and does not mask:

  - plain values, and inherited variables such as VAULT_TOKEN
  - anything shorter than 4 bytes
  - a secret that is truncated or encoded, as in base64 or a URL
  - output to files or /dev/tty

With -mask, the program writes to pipes, so it may buffer its output or omit colours. The pipes close a second
after it exits. Output that could be the start of a secret waits for the next bytes.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var envFlags, envFiles cli.Values
			f.Var(&envFlags, "env", "Environment variable to set from a field of a secret, as `NAME=PATH#FIELD`. May be repeated.")
			declareEnvFileFlags(f, &envFiles)
			masked := f.Bool("mask", false, "Replace secrets in the program's stdout and stderr.")

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				if len(envFlags) == 0 && len(envFiles) == 0 {
					return cli.Usagef("No secret was given: add -env=NAME=PATH#FIELD, such as -env=DB_PASSWORD=secret/app#password")
				}
				printsRequest := c.Options.Curl || c.Options.Policy
				if printsRequest && len(envFiles) > 0 {
					return cli.Usagef("-env-file can need many requests: leave out -output-curl-string and -output-policy")
				}
				if c.Options.WrapTTL.Duration != 0 && !printsRequest {
					return cli.Usagef("A wrapped response has no fields to read: leave out -wrap-ttl, and unset VAULT_WRAP_TTL")
				}

				r := &runner{
					Call:            c,
					client:          client,
					masked:          *masked,
					secrets:         map[string]*api.Secret{},
					secretVariables: map[string]string{},
					plainVariables:  map[string]string{},
				}
				if err := r.collectVariables(ctx, envFlags, envFiles); err != nil {
					r.revokeLeases()
					return err
				}
				return r.run(ctx)
			}).Action()
		},
	}
}

// runner collects the environment variables for one program, and the secrets that they come from.
type runner struct {
	*cli.Call
	client  *api.Client
	masked  bool
	secrets map[string]*api.Secret // by path

	secretVariables map[string]string
	plainVariables  map[string]string
}

func (r *runner) collectVariables(ctx context.Context, envFlags, envFiles []string) error {
	fileVariables, err := parseEnvFiles(r.Call, envFiles)
	if err != nil {
		return err
	}

	// Flags come first, because only the response tells which names -env=PATH overrides.
	for _, text := range envFlags {
		if err := r.addVariables(ctx, text); err != nil {
			return err
		}
	}
	return r.addFileVariables(ctx, fileVariables)
}

// variableName matches the environment variable names that every shell and program accepts.
var variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

func (r *runner) addVariables(ctx context.Context, text string) error {
	name, source, hasName := strings.Cut(text, "=")
	if !hasName || !variableName.MatchString(name) {
		name, source = "", text
	}
	path, field, hasField := strings.Cut(source, "#")
	path = cli.CleanPath(r.ResolveSecretPath(ctx, path))
	hasEmptyField := hasField && field == ""
	if path == "" || hasEmptyField {
		return cli.Usagef("-env=%s does not specify a secret: use the format NAME=PATH#FIELD, such as DB_PASSWORD=secret/app#password", text)
	}

	if hasField {
		return r.addField(ctx, cmp.Or(name, field), path, field)
	}

	fields, err := r.readSecret(ctx, path)
	if err != nil {
		return err
	}
	if name == "" {
		return r.setAllVariables(fields, path)
	}

	keys := cli.SortedKeys(fields)
	if len(keys) != 1 {
		return cli.Usagef("%s has the fields %s: choose one with -env=%s=%s#FIELD", path, strings.Join(keys, ", "), name, path)
	}
	return r.setVariable(name, fields[keys[0]], path)
}

func (r *runner) addField(ctx context.Context, name, path, field string) error {
	fields, err := r.readSecret(ctx, path)
	if err != nil {
		return err
	}

	value, ok := fields[field]
	if !ok {
		return cli.Responsef("%s has no field %q: its fields are %s", path, field, strings.Join(cli.SortedKeys(fields), ", "))
	}
	return r.setVariable(name, value, path)
}

// setAllVariables names each variable after its field.
func (r *runner) setAllVariables(fields map[string]any, path string) error {
	for key, value := range fields {
		if !variableName.MatchString(key) {
			return cli.Responsef("The field %q of %s is not a valid variable name: choose a name with -env=NAME=%s#%s", key, path, path, key)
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
		return cli.Responsef("The value for %s from %s contains a NUL byte, which is not allowed in an environment variable", name, path)
	}
	if _, exists := r.secretVariables[name]; exists {
		return cli.Usagef("The variable %s is set twice: remove one -env", name)
	}
	r.secretVariables[name] = text
	return nil
}

// readSecret returns the fields of the secret at path. It reads each path from the server only once.
func (r *runner) readSecret(ctx context.Context, path string) (map[string]any, error) {
	if secret := r.secrets[path]; secret != nil {
		return secret.Data, nil
	}

	target, err := cli.ResolveKV(ctx, r.Call, r.client, "", path)
	if err != nil {
		return nil, cli.APIError("Error reading "+path, err)
	}

	apiPath := path
	if target.V2 && !strings.HasPrefix(target.Key, "data/") {
		apiPath = target.APIPath("data")
	}
	secret, err := r.client.Logical().ReadWithContext(ctx, apiPath)
	if err != nil {
		return nil, cli.APIError("Error reading "+path, err)
	}
	if secret == nil {
		return nil, cli.Responsef("No value found at %s", apiPath)
	}

	if target.V2 {
		secret.Data, _ = secret.Data["data"].(map[string]any)
		if secret.Data == nil {
			return nil, cli.Responsef("The latest version of %s is deleted", path)
		}
	}
	r.secrets[path] = secret
	return secret.Data, nil
}

// run starts the program. If there are no leases to renew and no output to mask, the program replaces this process.
func (r *runner) run(ctx context.Context) error {
	program, err := exec.LookPath(r.Args[0])
	if err != nil {
		code := exitCannotRun
		if errors.Is(err, exec.ErrNotFound) || errors.Is(err, os.ErrNotExist) {
			code = cli.ExitUnknown
		}
		r.revokeLeases()
		return &cli.Error{Code: code, Err: fmt.Errorf("the command cannot be run: %w", err)}
	}

	variables := maps.Clone(r.plainVariables)
	maps.Copy(variables, r.secretVariables)
	if r.hasLeases() || r.masked {
		return r.supervise(ctx, variables)
	}

	err = syscall.Exec(program, r.Args, child.Environment(variables)) //nolint:gosec // the user chose this command
	return &cli.Error{Code: exitCannotRun, Err: fmt.Errorf("the command %s cannot be run: %w", program, err)}
}

func (r *runner) hasLeases() bool { return len(r.leased()) > 0 }

// leased returns the secrets that have a lease, by path.
func (r *runner) leased() map[string]*api.Secret {
	leased := maps.Clone(r.secrets)
	maps.DeleteFunc(leased, func(_ string, secret *api.Secret) bool { return secret.LeaseID == "" })
	return leased
}

// supervise runs the program as a child process, and revokes the leases when it exits.
func (r *runner) supervise(ctx context.Context, variables map[string]string) error {
	ignoresHangup := signal.Ignored(syscall.SIGHUP)
	signals, release := child.Signals()
	defer release()
	if ignoresHangup && !r.hasLeases() {
		signal.Ignore(syscall.SIGHUP) // -mask must not undo nohup
	}

	// A closed reader must not kill this process before it has revoked the leases.
	brokenPipe := make(chan os.Signal, 1)
	signal.Notify(brokenPipe, syscall.SIGPIPE)
	defer signal.Stop(brokenPipe)

	var output maskedOutput
	var process *child.Process
	var err error
	if r.masked {
		process, err = output.start(r.Args, variables, r.secretMatcher())
	} else {
		process, err = child.Start(r.Args, variables)
	}
	if err != nil {
		r.revokeLeases()
		return &cli.Error{Code: exitCannotRun, Err: err}
	}

	stopRenewals := func() {}
	if r.hasLeases() {
		stopRenewals = r.startRenewals(ctx)
	}
	for {
		select {
		case s := <-signals:
			if !child.SentByTerminal(s) {
				process.Signal(s)
			}
		case <-process.Done():
			stopRenewals()
			r.revokeLeases()
			return output.finish(r.IO, process.Code(), signals)
		}
	}
}

// startRenewals renews the leases, and the token that owns them, until stop is called.
func (r *runner) startRenewals(ctx context.Context) (stop func()) {
	var watched []*api.Secret
	if self, err := r.client.Auth().Token().LookupSelfWithContext(ctx); err == nil && self != nil {
		if auth, err := cli.TokenAsAuth(self, r.client.Token()); err == nil && auth.Auth.Renewable {
			watched = append(watched, auth)
		}
	}
	watched = slices.AppendSeq(watched, maps.Values(r.leased()))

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
	for path, secret := range r.leased() {
		requests.Go(func() {
			if err := r.client.Sys().RevokeWithContext(ctx, secret.LeaseID); err != nil {
				printing.Lock()
				defer printing.Unlock()
				r.WarnOf(cli.Responsef("Could not revoke the lease for %s, so its secret may still work: %w", path, err))
			}
		})
	}
	requests.Wait()
}
