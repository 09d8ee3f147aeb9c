package ssh

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/strongroom/strongroom/internal/engine"
)

// keySpec is the type and size of a key to generate.
type keySpec struct {
	name string // rsa, ec or ed25519
	bits int64
}

// parseKeySpec accepts a short type name, such as rsa, or an OpenSSH name. If bits is 0, the type's default applies.
func parseKeySpec(name string, bits, defaultRSABits int64) (keySpec, error) {
	if curve, ok := strings.CutPrefix(name, "ecdsa-sha2-nistp"); ok {
		size, err := strconv.ParseInt(curve, 10, 64)
		conflicts := bits != 0 && bits != size
		if err != nil || conflicts {
			return keySpec{}, engine.Invalidf("key_type %s does not match key_bits %d: omit key_bits", name, bits)
		}
		name, bits = "ec", size
	}

	// The first size of each type is its default.
	allowed := map[string][]int64{"rsa": {defaultRSABits, 2048, 3072, 4096}, "ec": {256, 384, 521}, "ed25519": {0}}
	k := keySpec{strings.TrimPrefix(name, "ssh-"), bits}
	sizes := allowed[k.name]
	switch {
	case sizes == nil:
		return k, engine.Invalidf("unknown key_type %q: it must be rsa, ec or ed25519", name)
	case k.name == "ed25519":
		k.bits = 0
	case bits == 0:
		k.bits = sizes[0]
	case !slices.Contains(sizes, bits):
		choices := map[string]string{"rsa": "2048, 3072 or 4096", "ec": "256, 384 or 521"}
		return k, engine.Invalidf("key_bits %d is not supported: an %s key must have %s bits", bits, k.name, choices[k.name])
	}
	return k, nil
}

// generate is slow, so a request that is retried after a storage conflict reuses the first key.
func (k keySpec) generate(req *engine.Request) (crypto.Signer, error) {
	return engine.Once(req, "key", func() (s crypto.Signer, err error) {
		switch k.name {
		case "rsa":
			s, err = rsa.GenerateKey(rand.Reader, int(k.bits))
		case "ec":
			curves := map[int64]elliptic.Curve{256: elliptic.P256(), 384: elliptic.P384(), 521: elliptic.P521()}
			s, err = ecdsa.GenerateKey(curves[k.bits], rand.Reader)
		default:
			_, s, err = ed25519.GenerateKey(rand.Reader)
		}
		if err != nil {
			return nil, fmt.Errorf("ssh: generate key: %w", err)
		}
		return s, nil
	})
}

// encodePrivateKey encodes a private key in a format that ssh and ssh-keygen can read.
func encodePrivateKey(s crypto.Signer) (string, error) {
	block := &pem.Block{}
	var err error
	switch k := s.(type) {
	case *rsa.PrivateKey:
		block.Type = "RSA PRIVATE KEY"
		block.Bytes = x509.MarshalPKCS1PrivateKey(k)
	case *ecdsa.PrivateKey:
		block.Type = "EC PRIVATE KEY"
		block.Bytes, err = x509.MarshalECPrivateKey(k)
	default:
		block, err = ssh.MarshalPrivateKey(s, "")
	}
	if err != nil {
		return "", fmt.Errorf("ssh: encode key: %w", err)
	}

	return string(pem.EncodeToMemory(block)), nil
}

// parsePublicKey parses either a full authorized_keys line or a bare base64-encoded key.
func parsePublicKey(text string) (ssh.PublicKey, error) {
	if key, isDSA := parseDSAKey(text); isDSA {
		return key, nil
	}

	if raw, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text)); err == nil {
		if bare, err := ssh.ParsePublicKey(raw); err == nil {
			text = string(ssh.MarshalAuthorizedKey(bare))
		}
	}

	public, _, options, rest, err := ssh.ParseAuthorizedKey([]byte(text))
	if err != nil {
		return nil, engine.Invalidf("public_key could not be parsed: it must be a line from a .pub file, such as \"ssh-ed25519 AAAA…\"; " +
			"RSA keys can have at most 16,384 bits")
	}
	if _, isCertificate := public.(*ssh.Certificate); isCertificate {
		return nil, engine.Invalidf("public_key is a certificate: provide the public key instead (the .pub file, not the -cert.pub file)")
	}
	if len(options) > 0 || strings.TrimSpace(string(rest)) != "" {
		return nil, engine.Invalidf("public_key must be a single key, without authorized_keys options")
	}
	return public, nil
}

// keyLengths maps each allowed key type to the key lengths that the role accepts. A type that has only one length, such as
// ed25519, may map to an empty list.
type keyLengths map[string][]int64

// shortNames maps each short key type name to the OpenSSH names that it covers.
func shortNames() map[string][]string {
	ecdsa := []string{ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521, ssh.KeyAlgoSKECDSA256}
	return map[string][]string{
		"rsa":     {ssh.KeyAlgoRSA},
		"dsa":     {dsaKeyType},
		"ec":      ecdsa,
		"ecdsa":   ecdsa,
		"ed25519": {ssh.KeyAlgoED25519, ssh.KeyAlgoSKED25519},
	}
}

// Take implements param.Value. For each key type, the input gives the lengths as a number, a list of numbers, or a
// comma-separated string.
func (l *keyLengths) Take(input any) error {
	raw, _ := input.(json.RawMessage)
	var lengths map[string]any
	if err := json.Unmarshal(raw, &lengths); err != nil {
		return fmt.Errorf("expected an object")
	}

	out := keyLengths{}
	for name, value := range lengths {
		sizes := []int64{}
		for _, item := range asList(value) {
			n, err := strconv.ParseInt(fmt.Sprint(item), 10, 64)
			if err != nil || n < 0 {
				return fmt.Errorf("%s: each key length must be a number of bits, such as 3072", name)
			}
			sizes = append(sizes, n)
		}

		if err := checkLengths(name, sizes); err != nil {
			return err
		}
		out[name] = sizes
	}

	*l = out
	return nil
}

// asList returns the items of a JSON list or a comma-separated string. Any other value is a single item.
func asList(value any) []any {
	switch value := value.(type) {
	case []any:
		return value
	case string:
		var list []any
		for _, s := range splitList(value) {
			list = append(list, s)
		}
		return list
	}
	return []any{value}
}

// checkLengths rejects an unknown key type. For a variable-length type such as rsa, sizes must contain at least one length.
func checkLengths(name string, sizes []int64) error {
	known := false
	for short, types := range shortNames() {
		if name == short || slices.Contains(types, name) {
			known = true
		}
	}
	if !known {
		return fmt.Errorf("unknown key type %q: it must be rsa, ec, ed25519, dsa, or an OpenSSH name such as ecdsa-sha2-nistp256", name)
	}

	needsLength := slices.Contains([]string{"rsa", ssh.KeyAlgoRSA, "ec", "ecdsa"}, name)
	hasLength := slices.ContainsFunc(sizes, func(n int64) bool { return n > 0 })
	if needsLength && !hasLength {
		return fmt.Errorf("key type %s needs at least one length, because keys of this type can have different lengths", name)
	}
	return nil
}

// Shown implements param.Value.
func (l *keyLengths) Shown() any {
	if *l == nil {
		return keyLengths{}
	}
	return *l
}

func (l keyLengths) checkKey(public ssh.PublicKey) error {
	if len(l) == 0 {
		return nil
	}

	bits := keyBits(public)
	hasFixedSize := bits == 0
	for name, sizes := range l {
		typeMatches := name == public.Type() || slices.Contains(shortNames()[name], public.Type())
		if !typeMatches {
			continue
		}

		namesCurve := name == public.Type() && strings.Contains(name, "ecdsa") // such a name implies the length
		if hasFixedSize || slices.Contains(sizes, bits) || namesCurve {
			return nil
		}
	}

	if hasFixedSize {
		return engine.Invalidf("the role does not allow keys of type %s (see allowed_user_key_lengths)", public.Type())
	}
	return engine.Invalidf("the role does not allow keys of type %s with %d bits (see allowed_user_key_lengths)", public.Type(), bits)
}

// keyBits returns the size of a key in bits, or 0 if its type has a fixed size.
func keyBits(public ssh.PublicKey) int64 {
	k, ok := public.(ssh.CryptoPublicKey)
	if !ok {
		return 0
	}
	switch k := k.CryptoPublicKey().(type) {
	case *rsa.PublicKey:
		return int64(k.N.BitLen())
	case *ecdsa.PublicKey:
		return int64(k.Curve.Params().BitSize)
	}
	return 0
}
