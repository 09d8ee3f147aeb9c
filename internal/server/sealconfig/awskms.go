package sealconfig

import (
	"cmp"
	"errors"
	"slices"
	"strconv"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/awskms"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

var awsKMSSeal = sealKind{
	parameters: []parameter{
		{name: "kms_key_id", env: "VAULT_AWSKMS_SEAL_KEY_ID"},
		{name: "kms_key_id", env: "AWSKMS_WRAPPER_KEY_ID"},
		{name: "region", env: "AWS_DEFAULT_REGION"},
		{name: "region", env: "AWS_REGION"},
		{name: "endpoint", env: "AWS_KMS_ENDPOINT"},
		{name: "endpoint", env: "AWS_ENDPOINT_URL_KMS", shared: true},
		{name: "access_key", env: "AWS_ACCESS_KEY_ID"},
		{name: "secret_key", env: "AWS_SECRET_ACCESS_KEY"},
		{name: "session_token", env: "AWS_SESSION_TOKEN"},
		{name: "shared_creds_filename"}, {name: "shared_creds_profile"},
		{name: "role_arn"}, {name: "role_session_name"}, {name: "web_identity_token_file"},
		{name: "disallow_env_vars"},
	},
	variables: awsVariables,
	open:      openAWSKMS,
	key:       func(p map[string]string) string { return p["kms_key_id"] },
}

// awsSharedVariables is an internal parameter, set only by awsVariables.
const awsSharedVariables = "shared variables"

// awsVariables keeps environment variables meant for the snapshot bucket from overriding the stanza. The seal
// still reads them as a last resort, unless they describe a bucket outside AWS.
func awsVariables(p map[string]string, hasRestoreBlock bool, getenv func(string) string) func(string) string {
	value, _ := ReadSetting("disallow_env_vars", p["disallow_env_vars"]) // openSeal reports the errors
	if disallowed, _ := strconv.ParseBool(value); disallowed {
		return func(string) string { return "" }
	}
	if hasRestoreBlock {
		p[awsSharedVariables] = "true"
	}

	keyID, _ := ReadSetting("kms_key_id", p["kms_key_id"])
	endpoint, _ := ReadSetting("endpoint", p["endpoint"])

	kmsEndpoint := cmp.Or(getenv("AWS_KMS_ENDPOINT"), endpoint, getenv("AWS_ENDPOINT_URL_KMS"))
	kmsKey := cmp.Or(getenv("AWSKMS_WRAPPER_KEY_ID"), getenv("VAULT_AWSKMS_SEAL_KEY_ID"), keyID)

	regions := []string{"AWS_REGION", "AWS_DEFAULT_REGION"}
	var hidden []string
	switch {
	case hasRestoreBlock || awskms.BucketOwnsVariables(getenv, kmsEndpoint):
		hidden = append(regions, "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN")
	case awskms.KeyRegion(kmsKey) != "":
		hidden = regions
	}

	return func(name string) string {
		if slices.Contains(hidden, name) {
			return ""
		}
		return getenv(name)
	}
}

func openAWSKMS(p map[string]string) (seal.Auto, error) {
	ignoreVariables, err := strconv.ParseBool(cmp.Or(p["disallow_env_vars"], "false"))
	if err != nil {
		return nil, errors.New("disallow_env_vars: must be true or false")
	}

	auto, err := awskms.New(awskms.Config{
		KeyID:                p["kms_key_id"],
		Region:               p["region"],
		Endpoint:             p["endpoint"],
		AccessKey:            p["access_key"],
		SecretKey:            secret.Bytes(p["secret_key"]),
		SessionToken:         secret.Bytes(p["session_token"]),
		CredentialsFile:      p["shared_creds_filename"],
		Profile:              p["shared_creds_profile"],
		RoleARN:              p["role_arn"],
		RoleSessionName:      p["role_session_name"],
		WebIdentityTokenFile: p["web_identity_token_file"],
		IgnoreVariables:      ignoreVariables,
		SharedVariables:      p[awsSharedVariables] != "",
	})
	if err != nil {
		return nil, err
	}
	return auto, nil
}
