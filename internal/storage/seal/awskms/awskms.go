// Package awskms implements a seal with AWS KMS, which encrypts only a data key. docs/format/seals.md specifies the stored format.
package awskms

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/kms"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Type is the label of the seal's stanza.
const Type = "awskms"

// Config holds the seal stanza's settings. Only KeyID is required.
type Config struct {
	KeyID    string // key ID, key ARN, alias/NAME or alias ARN
	Region   string
	Endpoint string

	AccessKey               string
	SecretKey, SessionToken secret.Bytes

	CredentialsFile, Profile string

	RoleARN, RoleSessionName, WebIdentityTokenFile string

	IgnoreVariables bool // take no access key, region or profile from the environment
	SharedVariables bool // a bucket reads AWS_ACCESS_KEY_ID too, so a profile and the pod's identity take precedence
}

// Seal implements seal.Auto and seal.Foreign.
type Seal struct {
	config  Config
	timeout time.Duration // per call, across all of its requests
	dial    func(ctx context.Context, network, address string) (net.Conn, error)
}

var regionName = regexp.MustCompile(`^[a-z0-9]+(-[a-z0-9]+)+$`)

// New validates c without network access.
func New(c Config) (*Seal, error) {
	switch {
	case c.KeyID == "":
		return nil, errors.New("kms_key_id (or VAULT_AWSKMS_SEAL_KEY_ID) is required: " +
			"set it to the ID, ARN or alias of a symmetric KMS key")
	case (c.AccessKey == "") != (len(c.SecretKey) == 0):
		return nil, errors.New("access_key and secret_key must be set together: set both, or remove both to use the pod's identity")
	case c.Region != "" && !regionName.MatchString(c.Region):
		return nil, fmt.Errorf("region: %q is not an AWS region: use a name such as eu-west-1", c.Region)
	}

	if region := KeyRegion(c.KeyID); region != "" {
		if c.Region != "" && c.Region != region {
			return nil, fmt.Errorf("kms_key_id refers to a key in %s, but region is set to %s: "+
				"for a multi-Region key, set kms_key_id to the replica in %[2]s", region, c.Region)
		}
		c.Region = region
	}

	if c.Endpoint != "" {
		u, err := parseEndpoint(c.Endpoint)
		if err != nil {
			return nil, fmt.Errorf("endpoint: %w", err)
		}
		c.Endpoint = u.String()
	}

	return &Seal{config: c, timeout: 10 * time.Second, dial: (&net.Dialer{Timeout: 10 * time.Second}).DialContext}, nil
}

// KeyRegion returns the region in keyID if that is an ARN, and otherwise "".
func KeyRegion(keyID string) string {
	parsed, _ := arn.Parse(keyID)
	return parsed.Region
}

func (s *Seal) Type() string { return Type }

// envelope is the stored format. KMS sees only the data key, and Box verifies that it returned the right one.
type envelope struct {
	KeyARN  string `json:"key_arn"`
	DataKey []byte `json:"data_key"` // encrypted by KMS
	Box     []byte `json:"box"`      // encrypted by the data key
	Sum     []byte `json:"sum"`      // distinguishes damaged storage from a KMS fault
}

var boxAAD = []byte("strongroom unseal key v1 awskms")

func (e envelope) checksum() []byte {
	sum := sha256.Sum256(slices.Concat([]byte(e.KeyARN), e.DataKey, e.Box))
	return sum[:]
}

func parseEnvelope(wrapped []byte) (e envelope, err error) {
	if err := json.Unmarshal(wrapped, &e); err != nil || subtle.ConstantTimeCompare(e.Sum, e.checksum()) != 1 {
		return e, fmt.Errorf("seal: awskms: the stored key is damaged, or another type of seal wrapped it: %w", secret.ErrOpen)
	}
	return e, nil
}

// call runs use with a new client, within the time limit.
func (s *Seal) call(ctx context.Context, use func(context.Context, *client) error) error {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()

	c, err := s.connect(ctx)
	if err != nil {
		return fmt.Errorf("seal: awskms: %w", err)
	}
	if err := use(ctx, c); err != nil {
		return fmt.Errorf("seal: awskms: %w", err)
	}
	return nil
}

// Wrap fails if the credentials cannot decrypt the result.
func (s *Seal) Wrap(ctx context.Context, key []byte) (wrapped []byte, err error) {
	dataKey := secret.NewKey()
	defer dataKey.Zero()

	var e envelope
	e.Box, err = secret.Seal(dataKey, key, boxAAD)
	if err != nil {
		return nil, err
	}

	err = s.call(ctx, func(ctx context.Context, c *client) (err error) {
		e.KeyARN, e.DataKey, err = c.encrypt(ctx, dataKey)
		if err != nil {
			return err
		}

		decrypted, err := c.decrypt(ctx, e.DataKey)
		defer clear(decrypted)
		if err != nil {
			return err
		}
		if subtle.ConstantTimeCompare(decrypted, dataKey) != 1 {
			return errWrongDataKey
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	e.Sum = e.checksum()
	return json.Marshal(e)
}

// Unwrap, as in Vault, also decrypts what another KMS key wrapped, if the credentials may still use that key.
func (s *Seal) Unwrap(ctx context.Context, wrapped []byte) ([]byte, error) {
	e, err := parseEnvelope(wrapped)
	if err != nil {
		return nil, err
	}

	dataKey, err := s.decryptStored(ctx, e.KeyARN, e.DataKey)
	if err != nil {
		return nil, err
	}
	defer clear(dataKey)

	if len(dataKey) == secret.KeySize {
		if key, err := secret.Open(dataKey, e.Box, boxAAD); err == nil {
			return key, nil
		}
	}
	return nil, fmt.Errorf("seal: awskms: %w", errWrongDataKey)
}

var errWrongDataKey = fmt.Errorf("kms:Decrypt returned a wrong data key. Check the endpoint: %w", seal.ErrBadResponse)

func (s *Seal) UnwrapForeign(ctx context.Context, b seal.Blob) ([]byte, error) {
	if len(b.WrappedKey) == 0 {
		return s.decryptStored(ctx, b.KeyID, b.Ciphertext)
	}
	return s.decryptStored(ctx, b.KeyID, b.WrappedKey)
}

// Stale reports whether kms_key_id has changed, or its alias points to another key.
// Rotation within KMS needs no rewrap, because KMS keeps every key version.
func (s *Seal) Stale(ctx context.Context, wrapped []byte) (stale bool, err error) {
	e, err := parseEnvelope(wrapped)
	if err != nil {
		return false, err
	}

	current := s.config.KeyID
	if strings.Contains(current, "alias/") {
		err = s.call(ctx, func(ctx context.Context, c *client) (err error) {
			current, err = c.resolveKey(ctx)
			return err
		})
		if err != nil {
			return false, err
		}
	}
	return !sameKey(current, e.KeyARN), nil
}

// sameKey compares key IDs or ARNs without their region, because the replicas of a multi-Region key share an ID.
func sameKey(a, b string) bool {
	return strings.EqualFold(a[strings.LastIndex(a, "/")+1:], b[strings.LastIndex(b, "/")+1:])
}

// Limits of the KMS API.
const (
	maxCiphertext = 6144
	maxKeyName    = 2048
)

var keyName = regexp.MustCompile(`^[\w:/-]+$`)

func (c *client) encrypt(ctx context.Context, plain []byte) (keyARN string, ciphertext []byte, err error) {
	out, err := c.kms.Encrypt(ctx, &kms.EncryptInput{KeyId: &c.config.KeyID, Plaintext: plain})
	if err != nil {
		return "", nil, c.kmsError("Encrypt", err)
	}

	keyARN = aws.ToString(out.KeyId)
	validARN := len(keyARN) <= maxKeyName && keyName.MatchString(keyARN)
	validSize := len(out.CiphertextBlob) > 0 && len(out.CiphertextBlob) <= maxCiphertext
	if !validARN || !validSize {
		return "", nil, fmt.Errorf("kms:Encrypt returned no valid ciphertext. Check the endpoint: %w", seal.ErrBadResponse)
	}
	return keyARN, out.CiphertextBlob, nil
}

// resolveKey returns the ARN of the configured key. It encrypts zeros, so that the seal does not need kms:DescribeKey.
func (c *client) resolveKey(ctx context.Context) (string, error) {
	keyARN, _, err := c.encrypt(ctx, make([]byte, secret.KeySize))
	return keyARN, err
}

// decrypt names no key, because the ciphertext identifies it. So a regional replica or a former key works too.
func (c *client) decrypt(ctx context.Context, ciphertext []byte) ([]byte, error) {
	out, err := c.kms.Decrypt(ctx, &kms.DecryptInput{CiphertextBlob: ciphertext})
	if err != nil {
		return nil, c.kmsError("Decrypt", err)
	}
	if len(out.Plaintext) == 0 {
		return nil, fmt.Errorf("kms:Decrypt returned no plaintext. Check the endpoint: %w", seal.ErrBadResponse)
	}
	return out.Plaintext, nil
}

// decryptStored decrypts what the key keyARN encrypted earlier.
func (s *Seal) decryptStored(ctx context.Context, keyARN string, ciphertext []byte) (plain []byte, err error) {
	err = s.call(ctx, func(ctx context.Context, c *client) (err error) {
		plain, err = c.decrypt(ctx, ciphertext)
		if err != nil {
			return c.explainDecrypt(ctx, keyARN, err)
		}
		return nil
	})
	return plain, err
}

// explainDecrypt diagnoses a denial. KMS returns the same error for a key that is deleted, in another region, or not permitted.
func (c *client) explainDecrypt(ctx context.Context, keyARN string, failure error) error {
	if !errors.Is(failure, seal.ErrRefused) && !errors.Is(failure, seal.ErrNoKey) {
		return failure
	}

	current, resolveErr := c.resolveKey(ctx)
	keyChanged := resolveErr == nil && keyARN != "" && !sameKey(current, keyARN)
	switch {
	case keyChanged:
		return fmt.Errorf("the data is encrypted with the key %s, but kms_key_id now refers to %s. "+
			"The old key must stay enabled and accessible in this region "+
			"until the data is rewrapped (%v): %w", sanitize(keyARN), current, failure, secret.ErrOpen)
	case errors.Is(resolveErr, seal.ErrNoKey) && errors.Is(failure, seal.ErrRefused): // the missing key explains the denial
		return resolveErr
	}
	return failure
}
