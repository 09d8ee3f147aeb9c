// Package hsmconfig parses the settings of the pkcs11 seal. The plugin and the server share it, so the server reports mistakes early.
package hsmconfig

import (
	"cmp"
	"crypto"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Mechanism is a PKCS#11 mechanism number.
type Mechanism uint64

// The supported mechanisms. With AnyMechanism, the key's type decides.
const (
	AnyMechanism Mechanism = 0
	AESGCM       Mechanism = 0x1087
	RSAOAEP      Mechanism = 0x0009
)

// KeyType names the type of key that m needs.
func (m Mechanism) KeyType() string {
	switch m {
	case AESGCM:
		return "AES"
	case RSAOAEP:
		return "RSA"
	}
	return "AES or RSA"
}

// Config selects a token and a key on it.
type Config struct {
	Library        string
	Slot           *uint64
	TokenLabel     string
	Serial         string
	PIN            string
	Key            KeyName
	Mechanism      Mechanism
	OAEPHash       crypto.Hash
	EncryptOnToken bool // disable_software_encryption
}

// String omits the PIN.
func (c Config) String() string { return "the key with " + c.Key.Describe() }

// MatchesToken reports whether a token matches every selector that is set.
func (c Config) MatchesToken(slot uint64, label, serial string) bool {
	slotMatches := c.Slot == nil || *c.Slot == slot
	labelMatches := c.TokenLabel == "" || c.TokenLabel == label
	serialMatches := c.Serial == "" || c.Serial == serial
	return slotMatches && labelMatches && serialMatches
}

// Parse reads the parameters of a seal stanza. Its errors quote no value.
func Parse(p map[string]string) (Config, error) {
	c := Config{Library: p["lib"], TokenLabel: p["token_label"], Serial: p["serial"], PIN: p["pin"]}
	switch {
	case c.Library == "":
		return c, errors.New("lib is missing: set it to the path of the HSM's PKCS#11 library")
	case p["slot"] == "" && c.TokenLabel == "" && c.Serial == "":
		return c, errors.New("no token is specified: set token_label, slot or serial")
	case c.PIN == "":
		return c, errors.New("pin is missing: set it to the user PIN, file://PATH or env://NAME")
	}

	if p["slot"] != "" {
		slot, err := parseNumber(p["slot"])
		if err != nil {
			return c, errors.New("slot must be a decimal number, or a hexadecimal number that starts with 0x")
		}
		c.Slot = &slot
	}

	var err error
	c.Key, err = ConfiguredKey(p)
	if err != nil {
		return c, err
	}

	c.Mechanism, err = parseMechanism(p["mechanism"])
	if err != nil {
		return c, err
	}

	c.OAEPHash, err = parseHash(cmp.Or(p["rsa_oaep_hash"], "sha256"))
	if err != nil {
		return c, err
	}

	c.EncryptOnToken, err = strconv.ParseBool(cmp.Or(p["disable_software_encryption"], "false"))
	if err != nil {
		return c, errors.New("disable_software_encryption must be true or false")
	}
	return c, nil
}

func parseNumber(s string) (uint64, error) {
	if digits, ok := strings.CutPrefix(strings.ToLower(s), "0x"); ok {
		return strconv.ParseUint(digits, 16, 64)
	}
	return strconv.ParseUint(s, 10, 64)
}

func parseMechanism(s string) (Mechanism, error) {
	name := strings.TrimPrefix(strings.ToUpper(s), "CKM_")
	number, _ := parseNumber(s)
	switch {
	case s == "":
		return AnyMechanism, nil
	case name == "AES_GCM" || Mechanism(number) == AESGCM:
		return AESGCM, nil
	case name == "RSA_PKCS_OAEP" || Mechanism(number) == RSAOAEP:
		return RSAOAEP, nil
	}
	return 0, errors.New("mechanism must be CKM_AES_GCM (0x1087) or CKM_RSA_PKCS_OAEP (0x0009)")
}

// OAEPHashes returns the values of rsa_oaep_hash.
func OAEPHashes() []crypto.Hash {
	return []crypto.Hash{crypto.SHA1, crypto.SHA224, crypto.SHA256, crypto.SHA384, crypto.SHA512}
}

func parseHash(s string) (crypto.Hash, error) {
	for _, hash := range OAEPHashes() {
		if strings.EqualFold(s, strings.ReplaceAll(hash.String(), "-", "")) {
			return hash, nil
		}
	}
	return 0, errors.New("rsa_oaep_hash must be sha1, sha224, sha256, sha384 or sha512")
}

// KeyName selects a key by its label, the bytes of its ID, or both.
type KeyName struct{ Label, ID string }

// ConfiguredKey reads key_label and key_id.
func ConfiguredKey(p map[string]string) (KeyName, error) {
	id, err := parseID(p["key_id"])
	if err != nil {
		return KeyName{}, errors.New("key_id must be an even number of hexadecimal digits, such as \"0x01\"")
	}
	if p["key_label"] == "" && id == "" {
		return KeyName{}, errors.New("no key is specified: set key_label or key_id")
	}
	return KeyName{p["key_label"], id}, nil
}

func parseID(s string) (string, error) {
	id, err := hex.DecodeString(strings.TrimPrefix(strings.ToLower(s), "0x"))
	return string(id), err
}

// String returns the key ID that is stored with a ciphertext: the label, a colon, and the ID in hexadecimal.
func (k KeyName) String() string { return fmt.Sprintf("%s:%x", k.Label, k.ID) }

// ParseKeyName is the inverse of String.
func ParseKeyName(s string) (KeyName, bool) {
	i := strings.LastIndexByte(s, ':')
	if i < 0 {
		return KeyName{}, false
	}

	id, err := parseID(s[i+1:])
	k := KeyName{s[:i], id}
	return k, err == nil && k != KeyName{}
}

// Describe names the key in a message.
func (k KeyName) Describe() string {
	switch {
	case k.ID == "":
		return fmt.Sprintf("label %q", k.Label)
	case k.Label == "":
		return fmt.Sprintf("ID 0x%x", k.ID)
	}
	return fmt.Sprintf("label %q and ID 0x%x", k.Label, k.ID)
}
