package session

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/files"
	"github.com/strongroom/strongroom/internal/agent/lease"
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/usertext"
)

// writeSinks writes the token from a login response to every sink. It retries failed writes, because the public key for an
// encrypted sink may not exist yet. It reports whether all sinks were written.
func (s *Session) writeSinks(ctx context.Context, secret *api.Secret) bool {
	var backoff time.Duration
	waiting := s.auth.Sinks
	for {
		var failed []config.Sink
		for _, sink := range waiting {
			if err := s.writeSink(ctx, sink, secret); err != nil && ctx.Err() == nil {
				s.logger.Error("failed to write the token to a sink", "path", sink.Path, "error", err)
				failed = append(failed, sink)
			}
		}
		if ctx.Err() != nil {
			return false
		}
		if len(failed) == 0 {
			return true
		}

		waiting = failed
		backoff = timing.NextBackoff(backoff, time.Second, lease.MaxRetryDelay)
		if !timing.Sleep(ctx, remote.Jitter(backoff)) {
			return false
		}
	}
}

// CheckSinks returns an error if a sink cannot be written. With exit_after_auth, the agent calls CheckSinks before logging in, so
// that a bad sink does not waste the secret ID. A sink's directory need not exist if a template will create it.
func (s *Session) CheckSinks(templates []config.Template) error {
	for _, sink := range s.auth.Sinks {
		templateCreatesDir := slices.ContainsFunc(templates, func(t config.Template) bool {
			below, err := filepath.Rel(filepath.Dir(sink.Path), t.Destination)
			return t.File.CreateDirs && err == nil && filepath.IsLocal(below)
		})

		err := files.Writable(sink.Path)
		if templateCreatesDir && errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return fmt.Errorf("sink: %w", err)
		}
	}
	return nil
}

// writeSink writes the token to a sink. If configured, the token is first wrapped and then encrypted.
func (s *Session) writeSink(ctx context.Context, sink config.Sink, secret *api.Secret) error {
	var content []byte
	var err error
	switch {
	case secret.WrapInfo != nil:
		content, err = json.Marshal(secret.WrapInfo)
	case sink.WrapTTL > 0:
		content, err = s.wrap(ctx, secret.Auth.ClientToken, sink.WrapTTL)
	default:
		content = []byte(secret.Auth.ClientToken)
	}
	if err != nil {
		return err
	}

	if sink.KeyFile != "" {
		content, err = encrypt(content, sink)
		if err != nil {
			return err
		}
	}

	_, err = files.Replace(sink.Path, content, sink.File)
	return err
}

// wrap returns the token in a single-use wrapped response.
func (s *Session) wrap(ctx context.Context, token string, ttl time.Duration) ([]byte, error) {
	client, err := remote.CloneWith(s.client, s.auth.Method.Namespace, token)
	if err != nil {
		return nil, err
	}
	client.SetWrappingLookupFunc(func(string, string) string { return ttl.String() })

	secret, err := client.Logical().WriteWithContext(ctx, "sys/wrapping/wrap", map[string]any{"token": token})
	if err != nil {
		return nil, fmt.Errorf("the token cannot be wrapped: %w", err)
	}
	if secret == nil || secret.WrapInfo == nil {
		return nil, errors.New("the server did not wrap the token")
	}
	return json.Marshal(secret.WrapInfo)
}

// publicKey is the key file that the consumer of an encrypted sink provides. envelope is the encrypted content of the sink. Both
// use Vault's documented formats.
type publicKey struct {
	Key []byte `json:"curve25519_public_key"`
}

type envelope struct {
	publicKey
	Nonce   []byte `json:"nonce"`
	Payload []byte `json:"encrypted_payload"`
}

// readPublicKey reads the file at a sink's dh_path.
func readPublicKey(path string) (*ecdh.PublicKey, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("dh_path: the application that reads the sink has not written its public key: %w", err)
	}

	const malformed = "dh_path: %s does not contain a public key: expected {\"curve25519_public_key\": \"BASE64\"}"
	decoded, err := usertext.Decode(text)
	if err != nil {
		return nil, fmt.Errorf(malformed, path)
	}
	var readerKey publicKey
	if err := json.Unmarshal([]byte(decoded), &readerKey); err != nil {
		return nil, fmt.Errorf(malformed, path)
	}

	public, err := ecdh.X25519().NewPublicKey(readerKey.Key)
	if err != nil {
		return nil, fmt.Errorf("dh_path: %s: %w", path, err)
	}
	return public, nil
}

// encrypt encrypts content with AES-256-GCM for the reader whose public key is in sink.KeyFile.
func encrypt(content []byte, sink config.Sink) ([]byte, error) {
	public, err := readPublicKey(sink.KeyFile)
	if err != nil {
		return nil, err
	}

	private, err := ecdh.X25519().GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	shared, err := private.ECDH(public)
	if err != nil {
		return nil, err
	}
	defer clear(shared)

	if sink.DeriveKey { // sort the two public keys: the first is the HKDF salt, and the second is the HKDF info
		keys := []string{string(public.Bytes()), string(private.PublicKey().Bytes())}
		slices.Sort(keys)
		shared, err = hkdf.Key(sha256.New, shared, []byte(keys[0]), keys[1], len(shared))
		if err != nil {
			return nil, err
		}
		defer clear(shared)
	}

	block, err := aes.NewCipher(shared)
	if err != nil {
		return nil, err
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	nonce := make([]byte, gcm.NonceSize())
	if _, err := rand.Read(nonce); err != nil {
		return nil, err
	}

	return json.Marshal(envelope{
		publicKey: publicKey{private.PublicKey().Bytes()},
		Nonce:     nonce,
		Payload:   gcm.Seal(nil, nonce, content, []byte(sink.AAD)),
	})
}
