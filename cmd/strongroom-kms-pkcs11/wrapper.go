//go:build cgo

package main

import (
	"context"

	wrapping "github.com/openbao/go-kms-wrapping/v2"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/strongroom/strongroom/internal/storage/seal/hsmconfig"
)

// The plugin protocol has no error types, so these gRPC codes tell the server what failed.
const (
	codeUnreachable = codes.Aborted
	codeRefused     = codes.PermissionDenied
	codeSettings    = codes.InvalidArgument
	codeNoKey       = codes.FailedPrecondition
	codeOtherKey    = codes.DataLoss
)

// wrapper implements wrapping.Wrapper. It keeps no session between calls, so each call shows whether a restart would work.
type wrapper struct {
	libraries *libraries
	config    hsmconfig.Config
	wrongPIN  error // once set, the PIN is not sent again; guarded by libraries.mu
}

func (w *wrapper) Type(context.Context) (wrapping.WrapperType, error) { return "pkcs11", nil }

func (w *wrapper) KeyId(context.Context) (string, error) { return w.config.Key.String(), nil }

// SetConfig does not touch the token.
func (w *wrapper) SetConfig(_ context.Context, options ...wrapping.Option) (*wrapping.WrapperConfig, error) {
	opts, err := wrapping.GetOpts(options...)
	if err != nil {
		return nil, err
	}

	w.config, err = hsmconfig.Parse(opts.WithConfigMap)
	if err != nil {
		return nil, status.Error(codeSettings, err.Error())
	}
	return &wrapping.WrapperConfig{Metadata: map[string]string{"lib": w.config.Library, "key": w.config.Key.String()}}, nil
}

func (w *wrapper) Encrypt(_ context.Context, plaintext []byte, options ...wrapping.Option) (blob *wrapping.BlobInfo, err error) {
	opts, err := wrapping.GetOpts(options...)
	if err != nil {
		return nil, err
	}

	err = w.withSession(func(s *session) error {
		k, err := s.findKey(w.config.Key, w.config.Mechanism)
		if err != nil {
			return err
		}
		blob, err = s.encrypt(k, plaintext, opts.WithAad)
		return err
	})
	return blob, err
}

func (w *wrapper) Decrypt(_ context.Context, blob *wrapping.BlobInfo, options ...wrapping.Option) (plaintext []byte, err error) {
	opts, err := wrapping.GetOpts(options...)
	if err != nil {
		return nil, err
	}
	if len(blob.GetCiphertext()) == 0 {
		return nil, status.Error(codeOtherKey, "the ciphertext is empty")
	}

	err = w.withSession(func(s *session) error {
		plaintext, err = w.decrypt(s, blob, opts.WithAad)
		return err
	})
	return plaintext, err
}

// decrypt uses the key that blob names, which may predate a rotation. If the token lacks that key, decrypt tries the configured one: the
// key may have been renamed, or its name may use another notation.
func (w *wrapper) decrypt(s *session, blob *wrapping.BlobInfo, aad []byte) ([]byte, error) {
	mechanism := hsmconfig.AESGCM
	if len(blob.Iv) == 0 {
		mechanism = hsmconfig.RSAOAEP
	}

	name, ok := hsmconfig.ParseKeyName(blob.GetKeyInfo().GetKeyId())
	if !ok {
		name = w.config.Key
	}

	k, err := s.findKey(name, mechanism)
	if err == nil {
		return s.decrypt(k, blob, aad)
	}
	if status.Code(err) != codeNoKey || name == w.config.Key {
		return nil, err
	}

	k, err = s.findKey(w.config.Key, w.config.Mechanism)
	if err != nil {
		return nil, err
	}
	if k.mechanism == mechanism {
		if plaintext, err := s.decrypt(k, blob, aad); status.Code(err) != codeOtherKey {
			return plaintext, err
		}
	}
	return nil, status.Errorf(codeOtherKey, "the key that encrypted the data (%s) is not on the token: "+
		"restore that key, or use the token that has it", name.Describe())
}
