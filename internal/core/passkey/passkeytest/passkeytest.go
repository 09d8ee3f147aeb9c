// Package passkeytest provides a software authenticator for tests. Its responses have the format that a browser sends.
package passkeytest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"testing"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/protocol/webauthncbor"
	"github.com/go-webauthn/webauthn/protocol/webauthncose"
)

// Device is an authenticator that holds one passkey, which CreatePasskey creates.
type Device struct {
	Origin string // origin of the page that the browser shows
	Count  uint32 // signature counter; 0 disables it

	id   []byte
	key  *ecdsa.PrivateKey
	user any // the user handle, which a device returns with each use of a discoverable passkey
}

var encode = base64.RawURLEncoding.EncodeToString

// CreatePasskey creates a passkey from the registration options, and returns the authenticator's response.
func (d *Device) CreatePasskey(t testing.TB, options map[string]any) string {
	t.Helper()

	var err error
	d.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	d.id = []byte(rand.Text())
	if user, ok := options["user"].(map[string]any); ok {
		d.user = user["id"]
	}

	point, err := d.key.PublicKey.Bytes() // 4, x, y
	if err != nil {
		t.Fatal(err)
	}
	public, err := webauthncbor.Marshal(webauthncose.EC2PublicKeyData{
		KeyType:   int64(webauthncose.EllipticKey),
		Algorithm: int64(webauthncose.AlgES256),
		Curve:     int64(webauthncose.P256),
		XCoord:    point[1:33],
		YCoord:    point[33:],
	})
	if err != nil {
		t.Fatal(err)
	}

	data := d.authenticatorData(options["rp"].(map[string]any)["id"].(string), protocol.FlagAttestedCredentialData)
	data = append(data, make([]byte, 16)...) // AAGUID; zero hides the device model
	data = binary.BigEndian.AppendUint16(data, uint16(len(d.id)))
	data = append(append(data, d.id...), public...)
	object, err := webauthncbor.Marshal(map[string]any{"fmt": "none", "attStmt": map[string]any{}, "authData": data})
	if err != nil {
		t.Fatal(err)
	}

	return d.credentialJSON(t, map[string]any{
		"clientDataJSON":    encode(d.clientData(t, "webauthn.create", options)),
		"attestationObject": encode(object),
		"transports":        []string{"internal"},
	})
}

// Use signs the challenge in the login options, and returns the response.
func (d *Device) Use(t testing.TB, options map[string]any) string {
	t.Helper()
	if d.Count > 0 {
		d.Count++
	}

	data := d.authenticatorData(options["rpId"].(string), 0)
	client := d.clientData(t, "webauthn.get", options)
	sum := sha256.Sum256(client)
	signed := sha256.Sum256(append(data[:len(data):len(data)], sum[:]...))
	signature, err := ecdsa.SignASN1(rand.Reader, d.key, signed[:])
	if err != nil {
		t.Fatal(err)
	}

	return d.credentialJSON(t, map[string]any{
		"clientDataJSON":    encode(client),
		"authenticatorData": encode(data),
		"signature":         encode(signature),
		"userHandle":        d.user,
	})
}

func (d *Device) authenticatorData(rpID string, extraFlags protocol.AuthenticatorFlags) []byte {
	rpIDHash := sha256.Sum256([]byte(rpID))
	flags := protocol.FlagUserPresent | protocol.FlagUserVerified | extraFlags
	data := append(rpIDHash[:], byte(flags))
	return binary.BigEndian.AppendUint32(data, d.Count)
}

func (d *Device) clientData(t testing.TB, kind string, options map[string]any) []byte {
	t.Helper()
	return marshal(t, map[string]any{"type": kind, "challenge": options["challenge"], "origin": d.Origin, "crossOrigin": false})
}

func (d *Device) credentialJSON(t testing.TB, response map[string]any) string {
	t.Helper()
	return string(marshal(t, map[string]any{
		"id":                     encode(d.id),
		"rawId":                  encode(d.id),
		"type":                   "public-key",
		"clientExtensionResults": map[string]any{},
		"response":               response,
	}))
}

func marshal(t testing.TB, v any) []byte {
	t.Helper()
	encoded, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}
