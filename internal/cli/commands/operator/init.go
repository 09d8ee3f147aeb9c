package operator

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/keyshare"
	"github.com/strongroom/strongroom/internal/cli/sysapi"
)

func initCommand() *cli.Command {
	return &cli.Command{
		Name: "init", Synopsis: "Set up a new cluster and print its keys",
		Usage: "[options]", Output: cli.Formatted,
		Help: `
Initializes a new server, and prints its unseal keys and its first root token. The keys and the token are shown
only once. Give each key to a different person. -key-threshold sets how many of the keys are needed to unseal the
server.

    $ {cmd} -key-shares=5 -key-threshold=3

-status changes nothing. It exits with 0 if the server is initialized, 2 if it is not, and 1 on an error.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var request sysapi.InitRequest
			var keys, recoveryKeys cli.List
			var status bool
			f.IntVar(&request.SecretShares, "key-shares", 5, "Number of unseal keys to generate. The short form is -n.")
			f.IntVar(&request.SecretShares, "n", 5, "")
			f.IntVar(&request.SecretThreshold, "key-threshold", 3, "Number of unseal keys needed to unseal the server. The short form is -t.")
			f.IntVar(&request.SecretThreshold, "t", 3, "")
			f.Var(&keys, "pgp-keys", "Comma-separated `files` with PGP public keys, one per unseal key. Each PGP key encrypts one unseal key.")
			f.StringVar(&request.RootTokenPGPKey, "root-token-pgp-key", "", "`File` with a PGP public key to encrypt the root token with.")
			f.IntVar(&request.RecoveryShares, "recovery-shares", 5, "With an auto seal, the number of recovery keys to generate.")
			f.IntVar(&request.RecoveryThreshold, "recovery-threshold", 3, "Number of recovery keys needed to approve an operation, such as a rekey.")
			f.Var(&recoveryKeys, "recovery-pgp-keys", "Comma-separated `files` with PGP public keys, one per recovery key. Each PGP key encrypts one recovery key.")
			f.BoolVar(&request.Force, "force", false, "Create a separate cluster even if a node in retry_join has data. A node that has found an active node to join still refuses.")
			f.BoolVar(&status, "status", false, "Only print whether the server is initialized.")
			f.Int("stored-shares", 0, "") // it has no effect in Vault either, and old scripts still pass it
			const noConsul = "Consul discovery is not supported. Set the server's address with -address"
			cli.RefuseBool(f, "consul-auto", noConsul)
			cli.RefuseString(f, "consul-service", noConsul)
			return func(ctx context.Context, c *cli.Call) error {
				client, err := c.Client()
				if err != nil {
					return err
				}
				if status {
					return printInitStatus(ctx, c, client)
				}
				if err := fitToSeal(ctx, c, client, &request); err != nil {
					return err
				}
				if request.PGPKeys, err = keyshare.PGPKeys(keys); err != nil {
					return err
				}
				if request.RecoveryPGPKeys, err = keyshare.PGPKeys(recoveryKeys); err != nil {
					return err
				}
				if request.RootTokenPGPKey != "" {
					if request.RootTokenPGPKey, err = keyshare.PGPKey(request.RootTokenPGPKey); err != nil {
						return err
					}
				}
				return initializeServer(ctx, c, client, &request)
			}
		},
	}
}

// fitToSeal leaves in request the shares its kind of seal has. A server that unseals itself has no unseal
// keys to share, and one that does not has no recovery keys.
func fitToSeal(ctx context.Context, c *cli.Call, client *api.Client, request *sysapi.InitRequest) error {
	if c.Options.Curl || c.Options.Policy {
		request.RecoveryShares, request.RecoveryThreshold = 0, 0
		return nil
	}
	status, err := client.Sys().SealStatusWithContext(ctx)
	if err != nil {
		return cli.APIError("Error checking seal status", err)
	}
	// Beside other seals, key shares are both kinds of key, and either kind of flag describes them.
	asUnsealKeys := status.Type == sysapi.MultiSeal && c.Given("key-shares", "n", "key-threshold", "t", "pgp-keys") && !c.Given("recovery-shares", "recovery-threshold", "recovery-pgp-keys")
	if status.RecoverySeal && !asUnsealKeys {
		if !c.Given("key-shares", "n") {
			request.SecretShares = 0
		}
		if !c.Given("key-threshold", "t") {
			request.SecretThreshold = 0
		}
		return nil
	}
	if !c.Given("recovery-shares") {
		request.RecoveryShares = 0
	}
	if !c.Given("recovery-threshold") {
		request.RecoveryThreshold = 0
	}
	return nil
}

func printInitStatus(ctx context.Context, c *cli.Call, client *api.Client) error {
	initialized, err := client.Sys().InitStatusWithContext(ctx)
	if err != nil {
		return statusError("Error checking initialization status", err)
	}
	if !c.IsTable() {
		if err := c.Print(map[string]bool{"Initialized": initialized}, nil); err != nil {
			return err
		}
	} else if initialized {
		c.Println("Vault is initialized")
	} else {
		c.Println("Vault is not initialized")
	}
	if !initialized {
		return cli.Silent(2)
	}
	return nil
}

// initResult is the JSON of `operator init`; its keys are what scripts read.
type initResult struct {
	UnsealKeysB64     []string `json:"unseal_keys_b64"`
	UnsealKeysHex     []string `json:"unseal_keys_hex"`
	UnsealShares      int      `json:"unseal_shares"`
	UnsealThreshold   int      `json:"unseal_threshold"`
	RecoveryKeysB64   []string `json:"recovery_keys_b64"`
	RecoveryKeysHex   []string `json:"recovery_keys_hex"`
	RecoveryShares    int      `json:"recovery_keys_shares"`
	RecoveryThreshold int      `json:"recovery_keys_threshold"`
	RootToken         string   `json:"root_token"`
	KeysAlsoUnseal    bool     `json:"keys_also_unseal,omitempty"`
}

func initializeServer(ctx context.Context, c *cli.Call, client *api.Client, request *sysapi.InitRequest) error {
	ctx, release := c.Shield(ctx)
	defer release()

	answer, err := sysapi.PostInit(ctx, client, request)
	if err != nil {
		return cli.APIError("Error initializing", err)
	}
	result := initResult{
		UnsealKeysB64:     nonNil(answer.KeysB64),
		UnsealKeysHex:     nonNil(answer.Keys),
		UnsealShares:      request.SecretShares,
		UnsealThreshold:   request.SecretThreshold,
		RecoveryKeysB64:   nonNil(answer.RecoveryKeysB64),
		RecoveryKeysHex:   nonNil(answer.RecoveryKeys),
		RecoveryShares:    request.RecoveryShares,
		RecoveryThreshold: request.RecoveryThreshold,
		RootToken:         answer.RootToken,
		KeysAlsoUnseal:    answer.KeysAlsoUnseal,
	}
	return c.PrintOnce(result, func() string { return result.text() + encryptedNote(request) })
}

func nonNil(texts []string) []string {
	if texts == nil {
		return []string{}
	}
	return texts
}

// text is printed once. Scripts grep for the labels, often without an anchor, so the prose must not repeat them.
func (r *initResult) text() string {
	var b strings.Builder
	for i, key := range r.UnsealKeysB64 {
		fmt.Fprintf(&b, "Unseal Key %d: %s\n", i+1, key)
	}
	for i, key := range r.RecoveryKeysB64 {
		fmt.Fprintf(&b, "Recovery Key %d: %s\n", i+1, key)
	}
	fmt.Fprintf(&b, "\nInitial Root Token: %s\n\n", r.RootToken)
	switch {
	case r.KeysAlsoUnseal && len(r.UnsealKeysB64) > 0:
		fmt.Fprintf(&b, bothKindsAdvice, cmp.Or(r.UnsealThreshold, r.RecoveryThreshold), len(r.UnsealKeysB64))
	case r.KeysAlsoUnseal:
		fmt.Fprintf(&b, bothKindsAdvice, r.RecoveryThreshold, r.RecoveryShares)
	case len(r.UnsealKeysB64) == 0:
		fmt.Fprintf(&b, recoveryAdvice, r.RecoveryThreshold, r.RecoveryShares)
	default:
		fmt.Fprintf(&b, unsealAdvice, r.UnsealThreshold, r.UnsealShares)
	}
	return b.String()
}

const unsealAdvice = `Save these now: they are shown only once. Give each share to a different person.

The server is sealed, and is sealed again after every restart. Unsealing takes
%[1]d of the %[2]d shares. If fewer than %[1]d remain, the data can never be decrypted.

Next, run "vault operator unseal" with one share at a time, then "vault login".
To replace the shares later, run "vault operator rekey".`

const recoveryAdvice = `Success! Vault is initialized

Save these now: they are shown only once. Give each share to a different person.

The server unseals itself with its auto seal. Never delete the seal's key: without
it, even the shares cannot decrypt the data. You need %d of the %d shares to
run "vault operator generate-root", to rekey, or to change the seal.

Next, run "vault login".`

const bothKindsAdvice = `Success! Vault is initialized

Save these now: they are shown only once. Give each share to a different person.

The server unseals itself. If its auto seals fail, run "vault operator unseal"
with %d of the %d shares. The shares also decrypt the server's disks and
snapshots, so protect the shares as you protect the data. You also need the
shares to run "vault operator generate-root", to rekey, or to change the seals.

Next, run "vault login".`

const decryptCommand = "echo VALUE | base64 -d | gpg -dq"

// encryptedNote says which of the printed values must be decrypted before use.
func encryptedNote(request *sysapi.InitRequest) string {
	var what []string
	if len(request.PGPKeys)+len(request.RecoveryPGPKeys) > 0 {
		what = append(what, "the shares")
	}
	if request.RootTokenPGPKey != "" {
		what = append(what, "the token")
	}
	if len(what) == 0 {
		return ""
	}
	return "\n\nPGP protects " + strings.Join(what, " and ") + ". To decrypt a value, the owner of the matching PGP key runs:\n\n    " + decryptCommand
}
