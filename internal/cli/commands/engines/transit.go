package engines

import (
	"context"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/engine/transit/keywrap"
)

func TransitGroup() *cli.Command {
	return &cli.Command{
		Name: "transit", Synopsis: "Import keys into a transit engine",
		Help: "Imports your own keys into a transit engine. The keys are encrypted before they leave this machine.",
		Sub: []*cli.Command{
			transitImportCommand("import", "import", "Import a key into transit", `
Imports a new key at PATH, which is MOUNT/keys/NAME. KEY is a raw symmetric key or a PKCS #8 (DER) private key, in
base64. @file reads the key from a file, and "-" reads it from stdin. The key is encrypted locally with the transit
engine's wrapping key, so only that engine can read it.

    $ {cmd} transit/keys/app @key.b64 type=rsa-2048`),
			transitImportCommand("import-version", "import_version", "Import a new version of an imported key", `
Imports a new version of a previously imported key. PATH is MOUNT/keys/NAME. KEY is a raw symmetric key or a
PKCS #8 (DER) private key, in base64. @file reads the key from a file, and "-" reads it from stdin.

    $ {cmd} transit/keys/app @key.b64`),
		},
	}
}

func transitImportCommand(name, endpoint, synopsis, help string) *cli.Command {
	return &cli.Command{
		Name: name, Synopsis: synopsis, Help: help,
		Usage: "[options] PATH KEY [K=V...]", Min: 2, Max: -1, Output: cli.Plain,
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			return importKey(ctx, c, client, endpoint)
		}),
	}
}

// importKey wraps the key of the command line for the engine of its path, and sends it.
func importKey(ctx context.Context, c *cli.Call, client *api.Client, endpoint string) error {
	path := cli.CleanPath(c.Args[0])
	mount, name, ok := strings.Cut(path, "/keys/")
	if !ok || name == "" || strings.Contains(name, "/") {
		return cli.Usagef("PATH must be MOUNT/keys/NAME, such as transit/keys/app, not %q", path)
	}
	data, err := c.Data(2)
	if err != nil {
		return err
	}
	for _, field := range []string{"ciphertext", "hash_function"} {
		if data[field] != nil {
			return cli.Usagef("%s cannot be set: this command sets that parameter itself", field)
		}
	}
	parser := cli.KVParser{Stdin: c.Stdin, Prompt: cli.ValuePrompt(c), IsSecret: func() bool { return false }} // base64 survives a conversion
	encoded, err := parser.Value("KEY", c.Args[1])
	if err != nil {
		return cli.Usagef("Failed to read KEY: %w", err)
	}
	key, err := base64.StdEncoding.DecodeString(strings.TrimSpace(encoded))
	if err != nil || len(key) == 0 {
		return cli.Usagef("KEY must be a base64-encoded key; to read it from a file, use @FILE")
	}
	defer clear(key)
	cli.AlsoNeeds(c, path+"/"+endpoint, "create", "update")
	to, err := wrappingKey(ctx, client, mount)
	if err != nil {
		return cli.APIError("Error reading "+mount+"/wrapping_key", err)
	}
	box, err := keywrap.Seal(to, sha256.New, key)
	if err != nil {
		return cli.Usagef("Failed to wrap the key: %w", err)
	}
	data["ciphertext"], data["hash_function"] = base64.StdEncoding.EncodeToString(box), "SHA256"
	if _, err := client.Logical().WriteWithContext(ctx, path+"/"+endpoint, data); err != nil {
		return cli.APIError("Error importing "+path, err)
	}
	c.Success("Imported the key into: %s", path)
	return nil
}

// wrappingKey is the key that keys are wrapped for on their way to a mount.
func wrappingKey(ctx context.Context, client *api.Client, mount string) (*rsa.PublicKey, error) {
	secret, err := client.Logical().ReadWithContext(ctx, mount+"/wrapping_key")
	if err != nil {
		return nil, err
	}
	if secret == nil {
		return nil, errors.New("no transit engine is mounted at this path")
	}
	text, _ := secret.Data["public_key"].(string)
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return nil, errors.New("the server's response contains no public key")
	}
	public, err := x509.ParsePKIXPublicKey(block.Bytes)
	if err != nil {
		return nil, err
	}
	key, ok := public.(*rsa.PublicKey)
	if !ok {
		return nil, errors.New("the server's wrapping key is not an RSA key")
	}
	return key, nil
}
