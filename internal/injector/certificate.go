package injector

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/certreload"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/kube/tlssecret"
)

// Lifetime and renewal window of the generated certificate. The CA is valid ten times as long as the certificate.
const (
	certificateLifetime = 30 * 24 * time.Hour
	renewBefore         = 10 * 24 * time.Hour
)

// certificate is the webhook's serving certificate. If a new certificate is invalid, the webhook keeps serving the last valid one.
type certificate struct {
	files *certreload.Reloader[tls.Certificate] // nil if the reconcile method loads the certificate from a Secret
	last  atomic.Pointer[tls.Certificate]       // from the Secret
}

func newCertificate(certFile, keyFile string) certificate {
	if certFile == "" {
		return certificate{}
	}
	return certificate{files: certreload.KeyPair(certFile, keyFile)}
}

// get rereads the certificate files for each new connection, so that a renewed certificate applies immediately. This costs
// little: the API server reuses its connections, so new ones are rare.
func (c *certificate) get(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if c.files != nil {
		return c.files.Latest(hello)
	}

	if last := c.last.Load(); last != nil {
		return last, nil
	}
	return nil, errors.New("there is no certificate yet")
}

// reconcile ensures that the Secret has a valid certificate, that the API server trusts the certificate, and that this
// replica serves it. Every replica runs reconcile, without leader election. If two replicas write at once, the API server uses
// resourceVersion to reject one of the writes.
func (c *certificate) reconcile(ctx context.Context, client *kube.Client, r tlssecret.Request, webhook string) (changed bool, err error) {
	if _, err := tlssecret.Ensure(ctx, client, r); err != nil {
		return false, err
	}

	secret, err := client.Secret(ctx, r.Namespace, r.Name)
	if err != nil {
		return false, err
	}
	pair, err := tls.X509KeyPair(secret.Data["tls.crt"], secret.Data["tls.key"])
	if err != nil {
		return false, fmt.Errorf("the certificate in Secret %s/%s cannot be used: delete the Secret so that it is recreated",
			r.Namespace, r.Name)
	}

	changed, err = client.SetWebhookCA(ctx, webhook, secret.Data["ca.crt"])
	if err != nil {
		return false, err
	}

	if last := c.last.Load(); last == nil || !bytes.Equal(last.Certificate[0], pair.Certificate[0]) {
		c.last.Store(&pair)
		changed = true
	}
	return changed, nil
}
