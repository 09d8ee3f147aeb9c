package provider

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/csi/volume"
	"github.com/strongroom/strongroom/internal/kube"
)

const keyName = "key"

// Versioner computes the versions of files. The driver stores these versions in Kubernetes objects, where others can read them.
// Each version is an HMAC, so that it does not help anyone guess the file's content. All provider pods read the HMAC key from the
// same Secret, so that versions do not change when a provider restarts.
type Versioner struct {
	Kube   *kube.Client // if nil, each process generates its own key
	Secret string       // name of the Secret, in the provider's own namespace
	Logger hclog.Logger

	mu  sync.Mutex
	key []byte
}

func (s *Versioner) version(ctx context.Context, f volume.File) string {
	mac := hmac.New(sha256.New, s.loadKey(ctx))
	fmt.Fprintf(mac, "%q %o\n", f.Name, f.Mode)
	mac.Write(f.Content)
	return hex.EncodeToString(mac.Sum(nil))
}

// loadKey returns the key. If the Secret is unavailable, loadKey generates a key that only this process uses. The only drawback
// is that a provider restart then changes the versions, so the CSI driver rewrites the files.
func (s *Versioner) loadKey(ctx context.Context) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.key == nil && s.Kube != nil {
		key, err := s.loadSharedKey(ctx)
		if err != nil {
			s.Logger.Warn("cannot load the shared HMAC key for file versions, "+
				"so the driver will rewrite the files of all volumes once, when the provider restarts", "error", err)
		}
		s.key = key
	}

	if s.key == nil {
		s.key = newKey()
	}
	return s.key
}

func newKey() []byte {
	key := make([]byte, sha256.Size)
	_, _ = rand.Read(key) // never fails
	return key
}

// loadSharedKey reads the key from the Secret, and creates the Secret if it does not exist.
func (s *Versioner) loadSharedKey(ctx context.Context) ([]byte, error) {
	for range 2 { // if another provider creates the Secret first, the second pass reads it
		secret, err := s.Kube.Secret(ctx, s.Kube.Namespace(), s.Secret)
		if err == nil {
			if len(secret.Data[keyName]) < sha256.Size {
				return nil, fmt.Errorf("in the Secret %s, the %s entry is missing or shorter than %d bytes: "+
					"delete the Secret so that it is recreated", s.Secret, keyName, sha256.Size)
			}
			return secret.Data[keyName], nil
		}
		if !errors.Is(err, kube.ErrNotFound) {
			return nil, err
		}

		key := newKey()
		err = s.Kube.PutSecret(ctx, &kube.Secret{
			Namespace: s.Kube.Namespace(),
			Name:      s.Secret,
			Type:      "Opaque",
			Data:      map[string][]byte{keyName: key},
		})
		if err == nil {
			return key, nil
		}
		if !errors.Is(err, kube.ErrConflict) {
			return nil, err
		}
	}
	return nil, errors.New("the Secret " + s.Secret + " keeps being created and deleted by other clients")
}
