package importexport

import (
	"encoding/base64"
	"fmt"
	"regexp"

	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// kmsCommand builds a shell command from unauthenticated values in the old data, and users paste that command into a shell. To
// prevent shell injection, the command includes only values that match these patterns.
var (
	awsKeyARN     = regexp.MustCompile(`^arn:[\w-]+:kms:(\w[\w-]*):`)
	gcpKeyName    = regexp.MustCompile(`^projects/([\w.:-]+)/locations/([\w-]+)/keyRings/([\w-]+)/cryptoKeys/([\w-]+)(/|$)`)
	azureVersion  = regexp.MustCompile(`^\w+$`)
	azureValue    = regexp.MustCompile(`^[\w=-]+$`)
	transitCipher = regexp.MustCompile(`^vault:v\d+:[\w+/=]+$`)
)

// unwrapHelp returns instructions for unwrapping a key that an auto seal has encrypted.
func unwrapHelp(root vaultstorage.WrappedValue) string {
	intro := fmt.Sprintf("This data is protected by an auto seal of type %q. ", root.SealType)
	const (
		withConfig = "Pass the old server's configuration file with -seal-config=FILE."
		nextStep   = "\n\nEnter the result at the prompt, or pipe it into this command. " +
			"The result decrypts all of the old data: treat it like the unseal keys."
	)

	command, placeholders := kmsCommand(root)
	switch {
	case root.SealType == "static":
		return intro + withConfig
	case command == "":
		if root.SealType == "pkcs11" {
			intro += withConfig + "\nOr unwrap the key yourself. "
		}
		return fmt.Sprintf("%sIn the seal's KMS or HSM, use the key %q to decrypt this value (shown in base64):\n\n    %s\n\n"+
			"Then encode the result in base64.%s",
			intro, root.KeyID, base64.StdEncoding.EncodeToString(root.Sealed()), nextStep)
	case root.SealType == "transit":
		intro += withConfig + "\nOr unwrap the key on the transit server"
	default:
		intro += withConfig + "\nOr unwrap the key yourself, using credentials that have access to the seal's KMS key"
	}

	if placeholders != "" {
		intro += ". Replace " + placeholders + " with the values from the seal stanza"
	}
	return intro + ":\n\n    " + command + nextStep
}

// kmsCommand returns a shell command that prints the unwrapped key in base64. It also returns the placeholders that the user must
// replace in that command. It returns "" if it cannot build a command for this seal.
func kmsCommand(root vaultstorage.WrappedValue) (command, placeholders string) {
	sealed := root.Sealed()
	decode := "echo " + base64.StdEncoding.EncodeToString(sealed) + " | base64 -d | "

	switch root.SealType {
	case "awskms":
		command = decode + "aws kms decrypt --ciphertext-blob fileb:///dev/stdin --query Plaintext --output text"
		if m := awsKeyARN.FindStringSubmatch(root.KeyID); m != nil {
			command += " --region " + m[1]
		}
	case "gcpckms":
		m := gcpKeyName.FindStringSubmatch(root.KeyID)
		if m == nil {
			m = []string{"", "PROJECT", "REGION", "KEY_RING", "CRYPTO_KEY"}
			placeholders = "PROJECT, REGION, KEY_RING and CRYPTO_KEY"
		}
		command = decode + fmt.Sprintf("gcloud kms decrypt --project=%s --location=%s --keyring=%s --key=%s "+
			"--ciphertext-file=- --plaintext-file=- | base64", m[1], m[2], m[3], m[4])
	case "azurekeyvault": // use unwrapKey, which Vault's Azure identity is allowed to call; the az CLI offers it only through "az rest"
		if azureVersion.MatchString(root.KeyID) && azureValue.Match(sealed) {
			command = fmt.Sprintf(`az rest --method post --resource https://vault.azure.net `+
				`--url 'https://VAULT_NAME.vault.azure.net/keys/KEY_NAME/%s/unwrapkey?api-version=7.4' `+
				`--body '{"alg":"RSA-OAEP-256","value":"%s"}' --query value --output tsv`, root.KeyID, sealed)
			placeholders = "VAULT_NAME and KEY_NAME"
		}
	case "transit":
		if transitCipher.Match(sealed) {
			command = fmt.Sprintf("vault write -field=plaintext MOUNT_PATH/decrypt/KEY_NAME ciphertext=%s", sealed)
			placeholders = "MOUNT_PATH and KEY_NAME"
		}
	}
	return command, placeholders
}
