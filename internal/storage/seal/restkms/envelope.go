package restkms

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"regexp"

	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Envelope is the stored format of a wrapped key (docs/format/seals.md). The service encrypts only a random data key.
// Stored data is untrusted: Key never goes into a request, and Version only after ValidVersion.
type Envelope struct {
	Key       string `json:"key"`      // the service's key, as it was configured
	Version   string `json:"version"`  // of that key
	DataKey   []byte `json:"data_key"` // encrypted by the service
	Box       []byte `json:"box"`      // encrypted by the data key
	Signature []byte `json:"signature,omitempty"`
	Checksum  uint32 `json:"crc32c"` // distinguishes damage from a deleted key version
}

const maxEnvelope = 16 << 10

// ValidVersion reports whether version is safe as a segment of a URL's path.
func ValidVersion(version string) bool {
	return regexp.MustCompile(`^[0-9A-Za-z]{1,64}$`).MatchString(version)
}

func CRC32C(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }

// Purpose is the associated data that binds a ciphertext to its use.
func Purpose(sealType string) []byte { return []byte("strongroom unseal key v1 " + sealType) }

var errDamaged = fmt.Errorf("the stored copy of the unseal key is damaged, or comes from a seal of another type: %w", secret.ErrOpen)

// ParseEnvelope decodes what Marshal returned. Anything else is secret.ErrOpen.
func ParseEnvelope(sealType string, stored []byte) (*Envelope, error) {
	if len(stored) > maxEnvelope {
		return nil, errDamaged
	}

	e := new(Envelope)
	if err := json.Unmarshal(stored, e); err != nil {
		return nil, errDamaged
	}
	if e.Checksum != e.checksum(sealType) || !ValidVersion(e.Version) {
		return nil, errDamaged
	}
	return e, nil
}

// Marshal sets Checksum and encodes e.
func (e *Envelope) Marshal(sealType string) ([]byte, error) {
	e.Checksum = e.checksum(sealType)
	return json.Marshal(e)
}

// Seal sets Box, and binds it to the other fields.
func (e *Envelope) Seal(sealType string, dataKey secret.Bytes, key []byte) (err error) {
	e.Box, err = secret.Seal(dataKey, key, e.header(sealType))
	return err
}

// Open decrypts Box with the data key from host. The checksum has passed, so a failure points to a bad response.
func (e *Envelope) Open(sealType, host string, dataKey secret.Bytes) ([]byte, error) {
	key, err := secret.Open(dataKey, e.Box, e.header(sealType))
	if err != nil {
		return nil, BadResponse(host, "a data key that does not decrypt the stored copy of the unseal key")
	}
	return key, nil
}

// Signed returns the bytes that Signature covers.
func (e *Envelope) Signed(sealType string) []byte { return appendFields(e.header(sealType), e.Box) }

func (e *Envelope) header(sealType string) []byte {
	return appendFields(nil, Purpose(sealType), []byte(e.Key), []byte(e.Version), e.DataKey)
}

func (e *Envelope) checksum(sealType string) uint32 {
	return CRC32C(appendFields(e.Signed(sealType), e.Signature))
}

func appendFields(b []byte, fields ...[]byte) []byte {
	for _, f := range fields {
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(f))), f...)
	}
	return b
}
