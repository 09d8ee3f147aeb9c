package server

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/cluster/founding"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

// prepareDev initializes and unseals a development server, enables KV version 2
// at secret/ and shows its key and root token.
func (s *running) prepareDev(ctx context.Context, opts Options, stdout io.Writer) error {
	res, err := s.node.Init(ctx, founding.InitRequest{Shares: 1, Threshold: 1})
	if err != nil {
		return err
	}
	share := base64.StdEncoding.EncodeToString(res.Shares[0])
	if err := s.node.Unsealer.Unseal(ctx, res.Shares[0], "", false); err != nil {
		return err
	}
	root := string(res.RootToken)
	if !opts.DevNoKV {
		session := s.node.Session()
		if session == nil {
			return errors.New("the development server did not become active: see its log")
		}
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		version := "2"
		if opts.DevKV1 {
			version = "1"
		}
		_, err := session.Serve(ctx, &gateway.Request{ID: "dev", Operation: engine.Update, Path: "sys/mounts/secret", Token: root,
			Body: []byte(`{"type":"kv","description":"key/value secret storage","options":{"version":"` + version + `"}}`)})
		if err != nil {
			return fmt.Errorf("enable secret/: %w", err)
		}
	}
	if opts.DevPluginDir != "" {
		s.registerDevPlugins(ctx, opts.DevPluginDir, root)
	}
	if !opts.DevNoStoreToken {
		if err := storeToken(root); err != nil {
			s.logger.Warn("the root token could not be stored for the CLI", "error", err)
		}
	}
	if err := writeClusterJSON(opts, root); err != nil {
		return fmt.Errorf("-dev-cluster-json: %w", err)
	}
	DevBanner(stdout, opts, share, root)
	return nil
}

// storeToken puts the token where the CLI looks for it.
func storeToken(token string) error {
	home, err := os.UserHomeDir()
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(home, ".vault-token"), []byte(token), 0o600)
}

// writeClusterJSON describes the development server in the form that the testcluster package of Vault's SDK reads.
func writeClusterJSON(o Options, rootToken string) error {
	if o.DevClusterJSON == "" {
		return nil
	}
	ca := ""
	if o.DevTLS {
		ca = filepath.Join(o.DevTLSCertDir, devCAFile)
	}
	text, err := json.Marshal(map[string]any{"nodes": []map[string]string{{"api_address": o.devURL()}}, "ca_cert_path": ca, "root_token": rootToken})
	if err != nil {
		return err
	}
	return atomicfile.Write(o.DevClusterJSON, text, 0o600)
}
