package sealconfig

import (
	"errors"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
	"github.com/strongroom/strongroom/test/helpers/mototest"
)

// The cases without a bucket show the order that Vault 2.0.1 has.
func TestAWSKMSVariables(t *testing.T) {
	const (
		stanza  = "kms_key_id = \"alias/a\"\nregion = \"eu-west-1\"\naccess_key = \"STANZA\"\nsecret_key = \"s\"\n"
		bucket  = "AWS_REGION=us-west-2 AWS_ACCESS_KEY_ID=VARIABLE AWS_SECRET_ACCESS_KEY=v AWS_SESSION_TOKEN=token "
		restore = `restore "aws-s3" { url = "s3://backups/vault" }`
	)
	for name, c := range map[string]struct{ stanza, more, env, want string }{
		"stanza":            {stanza, "", "", "alias/a eu-west-1 STANZA"},
		"variables":         {stanza, "", bucket + "AWS_DEFAULT_REGION=us-west-1 VAULT_AWSKMS_SEAL_KEY_ID=b AWS_KMS_ENDPOINT=e", "b us-west-2 VARIABLE token e"},
		"wrapper's key":     {stanza, "", "AWS_DEFAULT_REGION=us-west-1 VAULT_AWSKMS_SEAL_KEY_ID=b AWSKMS_WRAPPER_KEY_ID=c", "c us-west-1 STANZA"},
		"disallowed":        {stanza + "disallow_env_vars = true", "", bucket + "VAULT_AWSKMS_SEAL_KEY_ID=b", "alias/a eu-west-1 STANZA"},
		"disallowed by env": {stanza + `disallow_env_vars = "env://STRICT"`, "", bucket + "STRICT=true VAULT_AWSKMS_SEAL_KEY_ID=b", "alias/a eu-west-1 STANZA"},
		"region of an ARN":  {`kms_key_id = "arn:aws:kms:eu-west-1:1:key/k"`, "", "AWS_REGION=us-west-2", "arn:aws:kms:eu-west-1:1:key/k"},
		"bucket elsewhere":  {stanza, "", bucket + "AWS_ENDPOINT_URL=https://minio.example.com", "alias/a eu-west-1 STANZA"},
		"bucket to restore": {stanza, restore, bucket, "alias/a eu-west-1 STANZA true"},
	} {
		t.Run(name, func(t *testing.T) {
			mototest.Isolate(t)
			for variable := range strings.FieldsSeq(c.env) {
				name, value, _ := strings.Cut(variable, "=")
				t.Setenv(name, value)
			}
			write(t, map[string]string{"c.hcl": "seal \"awskms\" {\n" + c.stanza + "\n}\n" + c.more})
			seals, err := readOldSeals("c.hcl", "awskms")
			if err != nil {
				t.Fatal(err)
			}
			p := seals[0].Params
			got := strings.Join([]string{p["kms_key_id"], p["region"], p["access_key"], p["session_token"], p["endpoint"], p[awsSharedVariables]}, " ")
			if got = strings.Join(strings.Fields(got), " "); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if _, err := openSeal(seals[0]); err != nil {
				t.Error(err)
			}
		})
	}
}

// Without a plugin, the import asks the user to unwrap the key.
func TestImportUnderASealThatIsNotBuiltIn(t *testing.T) {
	const stanza = "seal \"ocikms\" {}\n"
	write(t, map[string]string{"plain.hcl": stanza, "plugin.hcl": stanza + `plugin "kms" "ocikms" {}`})
	root := vaultstorage.WrappedValue{SealType: "ocikms"}
	if _, err := UnwrapOldSeal(t.Context(), "plain.hcl", root); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("without a plugin: %v", err)
	}
	if _, err := UnwrapOldSeal(t.Context(), "plugin.hcl", root); err == nil || !strings.Contains(err.Error(), "command") {
		t.Errorf("with an incomplete plugin block: %v", err)
	}
}
