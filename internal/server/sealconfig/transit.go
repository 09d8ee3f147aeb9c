package sealconfig

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"path"
	"strconv"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/internal/usertext"
)

var transitSeal = sealKind{
	parameters: []parameter{
		{name: "address", env: "VAULT_ADDR", shared: true},
		{name: "token", env: "VAULT_TOKEN", shared: true},
		{name: "key_name", env: "VAULT_TRANSIT_SEAL_KEY_NAME"},
		{name: "mount_path", env: "VAULT_TRANSIT_SEAL_MOUNT_PATH"},
		{name: "namespace", env: "VAULT_NAMESPACE", shared: true},
		{name: "disable_renewal", env: "VAULT_TRANSIT_SEAL_DISABLE_RENEWAL"},
		{name: "tls_ca_cert", env: "VAULT_CACERT", shared: true},
		{name: "tls_client_cert", env: "VAULT_CLIENT_CERT", shared: true},
		{name: "tls_client_key", env: "VAULT_CLIENT_KEY", shared: true},
		{name: "tls_server_name", env: "VAULT_TLS_SERVER_NAME", shared: true},
		{name: "tls_skip_verify", env: "VAULT_SKIP_VERIFY", shared: true},
	},
	open: openTransit,
	key:  func(p map[string]string) string { return path.Join(p["namespace"], p["mount_path"], p["key_name"]) },
}

func openTransit(p map[string]string) (seal.Auto, error) {
	c := seal.TransitConfig{
		Address:   p["address"],
		Token:     secret.Bytes(p["token"]),
		KeyName:   p["key_name"],
		MountPath: p["mount_path"],
		Namespace: p["namespace"],
		TLS:       &tls.Config{MinVersion: tls.VersionTLS12},
	}

	flags := map[string]*bool{"disable_renewal": &c.DisableRenewal, "tls_skip_verify": &c.TLS.InsecureSkipVerify}
	for name, to := range flags {
		var err error
		*to, err = strconv.ParseBool(cmp.Or(p[name], "false"))
		if err != nil {
			return nil, fmt.Errorf("%s: must be true or false", name)
		}
	}

	if path := p["tls_ca_cert"]; path != "" {
		pem, err := usertext.ReadPEM(path)
		if err != nil {
			return nil, fmt.Errorf("tls_ca_cert: %w", err)
		}
		pool, err := usertext.CertPool(string(pem), usertext.Servers)
		if err != nil {
			return nil, fmt.Errorf("tls_ca_cert %s: %w", path, err)
		}
		c.TLS.RootCAs = pool
	}

	if p["tls_client_cert"] != "" || p["tls_client_key"] != "" {
		pair, err := usertext.KeyPair(p["tls_client_cert"], p["tls_client_key"])
		if err != nil {
			return nil, fmt.Errorf("tls_client_cert and tls_client_key: %w", err)
		}
		c.TLS.Certificates = []tls.Certificate{pair}
	}

	c.TLS.ServerName = p["tls_server_name"]
	return seal.NewTransit(c)
}
