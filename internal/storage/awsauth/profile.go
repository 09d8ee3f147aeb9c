package awsauth

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/smithy-go/logging"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"gopkg.in/ini.v1"

	"github.com/strongroom/strongroom/internal/usertext"
)

func (r *Reader) profileName() string {
	return cmp.Or(r.env("AWS_PROFILE", "AWS_DEFAULT_PROFILE"), r.config.Profile, "default")
}

func (r *Reader) sharedFiles() (credentialFiles, configFiles []string) {
	credentialFile, configFile := config.DefaultSharedCredentialsFilename(), config.DefaultSharedConfigFilename()
	if home := r.env("HOME", "USERPROFILE"); home != "" {
		credentialFile, configFile = filepath.Join(home, ".aws", "credentials"), filepath.Join(home, ".aws", "config")
	} else if r.config.Bucket {
		credentialFile, configFile = "", ""
	}

	credentialFile = cmp.Or(r.config.CredentialsFile, r.env("AWS_SHARED_CREDENTIALS_FILE"), credentialFile)
	configFile = cmp.Or(r.env("AWS_CONFIG_FILE"), configFile)
	return []string{credentialFile}, []string{configFile}
}

// profileProvider returns nil if the profile has no credentials, and the configuration does not ask for any.
func (r *Reader) profileProvider(ctx context.Context) (aws.CredentialsProvider, error) {
	r.Source = fmt.Sprintf("the profile %q", r.profileName())
	p := cmp.Or(r.profile, &config.SharedConfig{})
	hasOtherSource := cmp.Or(p.SSOSessionName, p.SSOStartURL, p.RoleARN, p.CredentialProcess, p.LoginSession) != ""

	if r.config.Bucket {
		provider, err := r.bucketProfile(ctx)
		if err != nil {
			return nil, err
		}
		if provider != nil {
			return provider, nil
		}
	} else if p.Credentials.HasKeys() || hasOtherSource {
		return r.sharedProfile(ctx)
	}

	if r.config.Profile != "" || r.config.CredentialsFile != "" {
		return nil, errors.New("the profile has no credentials in the shared files")
	}
	return nil, nil
}

// bucketProfile parses the shared files with the S3 library, because buckets have always accepted files that the SDK refuses:
// with a byte order mark, with "[NAME]" in the config file, or with a credential_process that prints no version.
func (r *Reader) bucketProfile(ctx context.Context) (aws.CredentialsProvider, error) {
	for _, path := range slices.Concat(r.sharedFiles()) {
		if _, err := os.Stat(path); err != nil {
			continue
		}

		keys := readStaticKeys(path, r.profileName())
		if keys.HasKeys() {
			return static(keys), nil
		}
		if keys.AccessKeyID != "" || keys.SecretAccessKey != "" {
			return nil, fmt.Errorf("in %s, it is incomplete; set both aws_access_key_id and aws_secret_access_key", path)
		}

		file := credentials.FileAWSCredentials{Filename: path, Profile: r.profileName()}
		v, err := file.RetrieveWithCredContext(&credentials.CredContext{Context: ctx, Client: r.HTTPClient(http.ProxyFromEnvironment)})
		if err != nil {
			if lacksProfile := strings.HasPrefix(err.Error(), "section "); lacksProfile {
				continue
			}
			return nil, fmt.Errorf("in %s, it is unreadable, incomplete or expired", path) // err may quote the file
		}
		if v.AccessKeyID != "" {
			return static(aws.Credentials{
				AccessKeyID:     v.AccessKeyID,
				SecretAccessKey: v.SecretAccessKey,
				SessionToken:    v.SessionToken,
				Expires:         v.Expiration,
			}), nil
		}
	}
	return nil, nil
}

// readStaticKeys returns a profile's access key. Like the SDK, and unlike the S3 library, it ignores the case of setting names.
// It returns no key for an unreadable file, which the S3 library then reports.
func readStaticKeys(path, profile string) aws.Credentials {
	content, err := os.ReadFile(path)
	if err != nil {
		return aws.Credentials{}
	}
	if text, err := usertext.Decode(content); err == nil { // a comment in another encoding is harmless
		content = []byte(usertext.Lines(text))
	}

	file, err := ini.Load(content)
	if err != nil {
		return aws.Credentials{}
	}
	if !file.HasSection(profile) {
		profile = "profile " + profile
	}

	section := file.Section(profile)
	return aws.Credentials{
		AccessKeyID:     lookupFold(section, "aws_access_key_id"),
		SecretAccessKey: lookupFold(section, "aws_secret_access_key"),
		SessionToken:    lookupFold(section, "aws_session_token"),
	}
}

// lookupFold returns the value of a setting whose name may be in any case. An exact match takes precedence.
func lookupFold(section *ini.Section, name string) string {
	if section.HasKey(name) {
		return section.Key(name).String()
	}

	for _, key := range section.Keys() {
		if strings.EqualFold(key.Name(), name) {
			return key.String()
		}
	}
	return ""
}

// readProfile reads ~/.aws or the files that replace it. A named profile must exist, unless an access key is set elsewhere.
func (r *Reader) readProfile(ctx context.Context) error {
	credentialFiles, configFiles := r.sharedFiles()
	profile, err := config.LoadSharedConfigProfile(ctx, r.profileName(), func(o *config.LoadSharedConfigOptions) {
		o.CredentialsFiles, o.ConfigFiles = credentialFiles, configFiles
	})

	_, missing := errors.AsType[config.SharedConfigProfileNotExistError](err)
	_, hasVariables := r.envCredentials()
	switch {
	case err == nil:
		r.profile = &profile
	case !missing:
		return fmt.Errorf("the profile %q is unusable: %w", r.profileName(), err)
	case r.profileName() != "default" && r.config.Key.AccessKeyID == "" && !hasVariables:
		return fmt.Errorf("the profile %q is in neither %s nor %s", r.profileName(), credentialFiles[0], configFiles[0])
	}
	return nil
}

// sharedProfile leaves the profile to the SDK: it may hold keys, assume a role, or run a credential_process.
func (r *Reader) sharedProfile(ctx context.Context) (aws.CredentialsProvider, error) {
	credentialFiles, configFiles := r.sharedFiles()
	trustSystemRoots := func(t *http.Transport) {
		if r.roots == nil { // the SDK adds AWS_CA_BUNDLE to this pool, and would otherwise trust only the bucket's CA
			t.TLSClientConfig.RootCAs, _ = x509.SystemCertPool()
		}
	}
	httpClient := awshttp.NewBuildableClient().WithTimeout(r.config.Timeout).WithTransportOptions(r.configureTransport, trustSystemRoots)

	loaded, err := config.LoadDefaultConfig(ctx,
		config.WithSharedConfigProfile(r.profileName()),
		config.WithRegion(r.Region),
		config.WithSharedCredentialsFiles(credentialFiles),
		config.WithSharedConfigFiles(configFiles),
		config.WithHTTPClient(httpClient),
		config.WithRetryer(NewRetryer),
		config.WithDefaultsMode(aws.DefaultsModeLegacy),
		config.WithLogger(logging.Nop{}))
	return loaded.Credentials, err
}
