package seal_test

import (
	"crypto/tls"
	"net/http"
	"testing"

	"github.com/strongroom/strongroom/internal/base/reconnect/reconnecttest"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

func TestTransitLeavesASealedPod(t *testing.T) {
	reconnecttest.Run(t, 1, reconnecttest.Respond(`{"data":{"ciphertext":"vault:v1:x"}}`), func(t *testing.T, service *reconnecttest.Service) {
		config := seal.TransitConfig{Address: service.URL, Token: secret.Bytes("hvs.x"), KeyName: "k", MountPath: "transit"}
		if trusted := service.Client().Transport.(*http.Transport).TLSClientConfig; trusted != nil {
			config.TLS = &tls.Config{RootCAs: trusted.RootCAs}
		}
		s, err := seal.NewTransit(config)
		if err != nil {
			t.Fatal(err)
		}
		for i, sealed := range []bool{true, false} {
			if _, err := s.Wrap(t.Context(), []byte("key")); (err != nil) != sealed {
				t.Errorf("call %d: %v", i+1, err)
			}
		}
	})
}
