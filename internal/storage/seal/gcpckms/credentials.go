package gcpckms

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"cloud.google.com/go/compute/metadata"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google"

	"github.com/strongroom/strongroom/internal/storage/seal/restkms"
	"github.com/strongroom/strongroom/internal/usertext"
)

const scope = "https://www.googleapis.com/auth/cloud-platform"

// WithEnvironment fills in what Google's libraries take from the environment, in the order of Application Default Credentials.
func (c Config) WithEnvironment(getenv func(string) string) Config {
	c.Universe = getenv("GOOGLE_CLOUD_UNIVERSE_DOMAIN")
	c.QuotaProject = getenv("GOOGLE_CLOUD_QUOTA_PROJECT")

	c.Credentials = cmp.Or(c.Credentials, getenv("GOOGLE_APPLICATION_CREDENTIALS"))
	if home := getenv("HOME"); c.Credentials == "" && home != "" {
		path := filepath.Join(home, ".config", "gcloud", "application_default_credentials.json")
		if _, err := os.Lstat(path); err == nil {
			c.Credentials = path
		}
	}
	return c
}

// identity uses the metadata server only if no credentials are configured: outside GKE, it has the node's identity.
func (c Config) identity() restkms.Identity {
	if c.Credentials == "" {
		return restkms.Identity{
			Name: "the metadata server " +
				"(used because neither the seal's \"credentials\" setting nor GOOGLE_APPLICATION_CREDENTIALS is set)",
			Remedy: "Attach a service account to the machine, or set up Workload Identity for the pod",
			Fetch:  c.tokenFromMetadata,
		}
	}

	return restkms.Identity{
		Name: "the configured credentials",
		Remedy: "Check the credentials file. " +
			"For workload identity federation, also check the projected token's audience and the workload identity pool's provider",
		Fetch: c.tokenFromCredentials,
	}
}

// tokenFromMetadata does not use google.ComputeTokenSource, which takes no context and remembers a failed probe until the process exits.
func (c Config) tokenFromMetadata(ctx context.Context, client *http.Client) (restkms.Token, error) {
	body, err := metadata.NewClient(client).GetWithContext(ctx, "instance/service-accounts/default/token")
	if err != nil {
		return restkms.Token{}, err
	}

	var token oauth2.Token
	if err := json.Unmarshal([]byte(body), &token); err != nil {
		return restkms.Token{}, err
	}
	return newToken(token.AccessToken, time.Now().Add(time.Duration(token.ExpiresIn)*time.Second), c.QuotaProject), nil
}

// tokenFromCredentials reads the file each time, so that a replaced file needs no restart.
func (c Config) tokenFromCredentials(ctx context.Context, client *http.Client) (restkms.Token, error) {
	content, file, err := c.readCredentials()
	if err != nil {
		return restkms.Token{}, err
	}
	defer clear(content)

	var source oauth2.TokenSource
	if file.Type == google.ServiceAccount {
		// A self-signed JWT needs no token endpoint, and works in every universe.
		source, err = google.JWTAccessTokenSourceWithScope(content, scope)
		if err != nil {
			return restkms.Token{}, errors.New("private_key in the credentials is not an RSA key in PEM")
		}
	} else {
		credentials, err := google.CredentialsFromJSONWithType(context.WithValue(ctx, oauth2.HTTPClient, client), content, file.Type, scope)
		if err != nil {
			return restkms.Token{}, err
		}
		source = credentials.TokenSource
	}

	token, err := source.Token()
	if err != nil {
		return restkms.Token{}, err
	}
	return newToken(token.AccessToken, token.Expiry, cmp.Or(c.QuotaProject, file.QuotaProject)), nil
}

func newToken(value string, expiry time.Time, quotaProject string) restkms.Token {
	token := restkms.Token{Value: value, Expiry: expiry}
	if quotaProject != "" {
		token.Header = http.Header{"X-Goog-User-Project": {quotaProject}}
	}
	return token
}

// credentialsFile has the fields that decide whether the library may see the file.
type credentialsFile struct {
	Type         google.CredentialsType `json:"type"`
	Universe     string                 `json:"universe_domain"`
	QuotaProject string                 `json:"quota_project_id"`
	Source       struct {
		Executable *struct{} `json:"executable"`
	} `json:"credential_source"`
	Impersonator *credentialsFile `json:"source_credentials"`
	// With either of these, the library would start an interactive login.
	Web       *struct{} `json:"web"`
	Installed *struct{} `json:"installed"`
}

var errNotJSON = errors.New("the credentials are not a JSON file from Google Cloud")

func (c Config) readCredentials() (content []byte, file credentialsFile, err error) {
	content = []byte(c.Credentials)
	isInlineJSON := strings.HasPrefix(strings.TrimLeft(c.Credentials, "\ufeff \t\r\n"), "{")
	if !isInlineJSON {
		content, err = restkms.ReadFile(c.Credentials)
		if err != nil {
			return nil, file, err
		}
	}

	text, err := usertext.Decode(content)
	clear(content)
	if err != nil {
		return nil, file, errNotJSON
	}

	content = []byte(text)
	if err := json.Unmarshal(content, &file); err != nil {
		return nil, file, errNotJSON
	}

	if universe := cmp.Or(file.Universe, defaultUniverse); universe != c.universe() {
		return nil, file, fmt.Errorf("the credentials are for the universe domain %.100q: set GOOGLE_CLOUD_UNIVERSE_DOMAIN to that domain",
			universe)
	}
	return content, file, file.check()
}

func (f *credentialsFile) check() error {
	for depth := 0; f != nil; depth++ {
		switch {
		case depth > 4:
			return errors.New("source_credentials is nested too deeply")
		case f.Source.Executable != nil:
			return errors.New("the server does not run commands to get credentials: " +
				"replace credential_source.executable with a file or URL")
		case f.Web != nil || f.Installed != nil:
			return errors.New("these are OAuth client credentials, which need a browser: " +
				"use a service account or workload identity federation")
		}

		switch f.Type {
		case google.ServiceAccount, google.ExternalAccount, google.ImpersonatedServiceAccount,
			google.AuthorizedUser, google.ExternalAccountAuthorizedUser:
		default:
			return fmt.Errorf("credentials of type %.40q are not supported", f.Type)
		}
		f = f.Impersonator
	}
	return nil
}
