package kubectl

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	vault "github.com/hashicorp/vault/api"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/strongroom/strongroom/internal/base/reconnect"
	"github.com/strongroom/strongroom/internal/usertext"
)

// tokenSeconds is how long the token lives with which a command logs in: the API server's least.
const tokenSeconds = 600

// appsAudience is vaultclient.AppsAudience. Importing that package would link controller-runtime.
const appsAudience = "strongroom-apps"

// A request that a sealed server refused is repeated on new connections, which may reach an unsealed one.
const (
	sealedRetries = 4
	sealedPause   = 100 * time.Millisecond
)

// secret reads the data of a Secret.
func (c *call) secret(ctx context.Context, namespace, name string) (map[string][]byte, error) {
	object, err := c.kube.Resource(core("secrets")).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	encoded, _, _ := unstructured.NestedStringMap(object.Object, "data")
	data := make(map[string][]byte, len(encoded))
	for key, value := range encoded {
		if data[key], err = base64.StdEncoding.DecodeString(value); err != nil {
			return nil, fmt.Errorf("key %s of Secret %s is not base64", key, name)
		}
	}
	return data, nil
}

// dial makes a client of the server. Of the environment only a proxy has a part in it, and no redirect is followed.
func (c *call) dial(at *account) (*vault.Client, error) {
	address := cmp.Or(c.address, at.address)
	if address == "" {
		return nil, errors.New("the server's address is unknown: pass --address")
	}
	trust := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: at.serverName, InsecureSkipVerify: at.skipVerify} //nolint:gosec // as the resource asks
	if len(at.ca) > 0 {
		var err error
		if trust.RootCAs, err = usertext.CertPool(string(at.ca), usertext.Servers); err != nil {
			return nil, fmt.Errorf("the CA certificate for %s is not PEM", address)
		}
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: trust, ForceAttemptHTTP2: true, TLSHandshakeTimeout: 10 * time.Second}
	// Not vault.DefaultConfig, which takes more from the environment than can be undone: VAULT_SKIP_VERIFY, VAULT_AGENT_ADDR.
	client, err := vault.NewClient(&vault.Config{Address: address, DisableRedirects: true, HttpClient: &http.Client{
		Transport: reconnect.New(transport), CheckRedirect: func(*http.Request, []*http.Request) error {
			return errors.New("the server redirects to another address, but this command does not follow redirects: pass the final address with --address")
		},
	}, CheckRetry: isUnavailable, MaxRetries: sealedRetries, MinRetryWait: sealedPause, MaxRetryWait: sealedPause})
	if err != nil {
		return nil, err
	}
	client.ClearNamespace()
	client.SetHeaders(http.Header{vault.RequestHeaderName: {"true"}})
	client.SetToken("")
	client.SetWrappingLookupFunc(func(_, _ string) string { return "" })
	if at.serverNamespace != "" {
		client.SetNamespace(at.serverNamespace)
	}
	return client, nil
}

// isUnavailable repeats a request that a sealed server refused.
func isUnavailable(_ context.Context, response *http.Response, err error) (bool, error) {
	return err == nil && response.StatusCode == http.StatusServiceUnavailable, nil
}

// checkLogin refuses a login that this command cannot test, or that would give a token for the role apps to a VaultAuth's author.
func (c *call) checkLogin(at *account) error {
	switch {
	case at.serviceAccount == "", at.role == "", at.method != "kubernetes" && at.method != "jwt":
		return errors.New("this command can only test logins that use a service account, and that the resource itself names")
	case !slices.Contains(at.audiences, appsAudience):
		return nil
	case at.mount != "kubernetes", at.serverNamespace != "":
		return fmt.Errorf("this command uses the audience %s only at auth/kubernetes in the root namespace", appsAudience)
	case c.address == "":
		return fmt.Errorf("a token with the audience %s goes only to a server that you name: pass --address", appsAudience)
	}
	return nil
}

// enter logs in as a resource of namespace does. The caller ends the login.
func (c *call) enter(ctx context.Context, at *account, namespace string) (*vault.Client, *vault.SecretAuth, error) {
	if err := c.checkLogin(at); err != nil {
		return nil, nil, err
	}

	if c.address != "" && len(at.ca) == 0 { // with the operator's --server-tls-secret, resources name no CA
		if err := c.useOwnCA(at); err != nil {
			return nil, nil, err
		}
	}
	client, err := c.dial(at)
	if err != nil {
		return nil, nil, err
	}

	wish := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "metadata": map[string]any{"name": at.serviceAccount},
		"spec": map[string]any{"expirationSeconds": int64(tokenSeconds)},
	}}
	if len(at.audiences) > 0 {
		if err := unstructured.SetNestedStringSlice(wish.Object, at.audiences, "spec", "audiences"); err != nil {
			return nil, nil, err
		}
	}
	answer, err := c.kube.Resource(core("serviceaccounts")).Namespace(namespace).Create(ctx, wish, metav1.CreateOptions{}, "token")
	switch {
	case apierrors.IsForbidden(err):
		return nil, nil, fmt.Errorf("you are not allowed to create tokens for service account %s/%s", namespace, at.serviceAccount)
	case err != nil:
		return nil, nil, fmt.Errorf("create a token for service account %s/%s: %w", namespace, at.serviceAccount, err)
	}
	body := map[string]any{"role": at.role, "jwt": text(answer.Object, "status", "token")}
	login, err := client.Logical().WriteWithContext(ctx, "auth/"+at.mount+"/login", body)
	if err != nil {
		return nil, nil, fmt.Errorf("log in with role %s at auth/%s: %s", at.role, at.mount, says(err))
	}
	if login == nil || login.Auth == nil {
		return nil, nil, fmt.Errorf("auth/%s returned no token", at.mount)
	}
	client.SetToken(login.Auth.ClientToken)
	return client, login.Auth, nil
}

// leave ends a login, also after an interrupt.
func leave(ctx context.Context, client *vault.Client) {
	_ = client.Auth().Token().RevokeSelfWithContext(context.WithoutCancel(ctx), "") // it ends by itself as well
}

// says is what a server answered.
func says(err error) string {
	var answer *vault.ResponseError
	if errors.As(err, &answer) && len(answer.Errors) > 0 {
		return fmt.Sprintf("HTTP %d: %s", answer.StatusCode, strings.Join(strings.Fields(strings.Join(answer.Errors, "; ")), " "))
	}
	return err.Error()
}

// try logs in and asks what the login may do with each source.
func (w *walk) try(ctx context.Context, at *account) {
	client, auth, err := w.enter(ctx, at, w.object.GetNamespace())
	if err != nil {
		if strings.HasPrefix(err.Error(), "log in with") {
			w.halt(atLogin, err.Error())
		} else {
			w.note("not tried: " + err.Error())
		}
		return
	}
	defer leave(ctx, client)
	w.says[atLogin] += ": login succeeded, policies " + strings.Join(auth.TokenPolicies, ", ")
	need := "read"
	if w.object.GetKind() == "VaultPushSecret" {
		need = "update"
	}
	for _, name := range sources(w.object) {
		path, _ := locate(ctx, client, w.object, name)
		w.says[atPath] = path
		able, err := client.Sys().CapabilitiesSelfWithContext(ctx, path)
		switch {
		case err != nil:
			w.note(fmt.Sprintf("cannot check the token's capabilities on %s: %s", path, says(err)))
		case !slices.Contains(able, need) && !slices.Contains(able, "root"):
			w.haltDenied(ctx, client, at, path, need,
				fmt.Sprintf("role %s has only the capabilities [%s] on %s: attach a policy with path %q { capabilities = [%q] }", at.role, strings.Join(able, ", "), path, path, need))
		default:
			w.says[atPolicy] = fmt.Sprintf("%s on %s: verified", strings.Join(able, ", "), path)
		}
		w.checkGenerate(ctx, client, at, name, path)
	}
}

// locate gives the path on the API of a secret as the CLI names it, and whether it is of KV v2.
func locate(ctx context.Context, client *vault.Client, object *unstructured.Unstructured, name string) (path string, v2 bool) {
	mount, _, _ := strings.Cut(name, "/")
	v2 = text(object.Object, "spec", "type") != "kv-v1"
	if known := strings.Trim(text(object.Object, "spec", "mount"), "/"); known != "" {
		mount = known
		if text(object.Object, "spec", "type") == "" {
			return name, false // of another engine
		}
	} else if answer, err := client.Logical().ReadWithContext(ctx, "sys/internal/ui/mounts/"+name); err == nil && answer != nil {
		mount = strings.Trim(text(answer.Data, "path"), "/")
		options, _ := answer.Data["options"].(map[string]any)
		v2 = fmt.Sprint(options["version"]) == "2"
	}
	key := strings.TrimPrefix(name, mount+"/")
	if !v2 {
		return name, false
	}
	return mount + "/data/" + strings.TrimPrefix(key, "data/"), true
}

// read reads a KV secret's data; nil if there is none.
func read(ctx context.Context, client *vault.Client, object *unstructured.Unstructured, name string) (map[string]any, error) {
	path, v2 := locate(ctx, client, object, name)
	answer, err := client.Logical().ReadWithContext(ctx, path)
	var refused *vault.ResponseError
	switch {
	case errors.As(err, &refused) && refused.StatusCode == http.StatusForbidden:
		return nil, fmt.Errorf("the token is not allowed to read %s", path)
	case err != nil:
		return nil, fmt.Errorf("read %s: %s", path, says(err))
	case answer == nil:
		return nil, nil
	case !v2:
		return answer.Data, nil
	}
	data, _ := answer.Data["data"].(map[string]any)
	return data, nil
}
