package compare

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"regexp"
	"strings"

	"golang.org/x/crypto/ssh"
)

// A decodedString comes from inside a certificate.
type decodedString string

var (
	base64DER = regexp.MustCompile(`^M[A-I][A-Za-z0-9+/=]{150,}$`)
	jwtSyntax = regexp.MustCompile(`^eyJ[\w-]+\.[\w-]+\.[\w-]+$`)
	printable = regexp.MustCompile(`^[ -~]+$`)
)

// decodeDocument returns the contents of PEM blocks, base64 DER, an SSH certificate or a JWT, and nil for other strings.
// In a map whose key ends in "!", an extra entry counts as a difference.
func decodeDocument(s string) map[string]any {
	var decoded map[string]any
	switch {
	case strings.HasPrefix(strings.TrimSpace(s), "-----BEGIN "):
		decoded = decodePEM(s)
	case strings.Contains(s, "-cert-v01@openssh.com "):
		decoded = decodeSSHCertificate(s)
	case base64DER.MatchString(s):
		der, _ := base64.StdEncoding.DecodeString(s) // decodeDER refuses the rest of a bad encoding
		return decodeDER("base64", der)
	case jwtSyntax.MatchString(s):
		decoded = map[string]any{}
		for i, name := range []string{"header", "claims!"} {
			part, _ := base64.RawURLEncoding.DecodeString(strings.Split(s, ".")[i])
			decoded[name], _ = decodeJSON(part) // a bad part shows as null
		}
		return decoded
	}
	if decoded != nil {
		decoded["newline"] = strings.HasSuffix(s, "\n")
	}
	return decoded
}

func decodePEM(s string) map[string]any {
	var blocks []any
	for block, rest := pem.Decode([]byte(s)); block != nil; block, rest = pem.Decode(rest) {
		decoded := decodeDER(block.Type, block.Bytes)
		if decoded == nil {
			decoded = map[string]any{"pem": decodedString(block.Type)}
		}
		blocks = append(blocks, decoded)
	}
	switch len(blocks) {
	case 0:
		return nil
	case 1:
		return blocks[0].(map[string]any)
	}
	return map[string]any{"blocks": blocks}
}

func decodeDER(label string, der []byte) map[string]any {
	var fields map[string]any
	if c, err := x509.ParseCertificate(der); err == nil {
		fields = map[string]any{
			"signature": decodedString(c.SignatureAlgorithm.String()), "issuer": describeDER(c.RawIssuer), "subject": describeDER(c.RawSubject),
			"not_before": c.NotBefore.Unix(), "not_after": c.NotAfter.Unix(), "lifetime": c.NotAfter.Unix() - c.NotBefore.Unix(),
			"key": describeKey(c.RawSubjectPublicKeyInfo), "ext!": describeExtensions(c.Extensions),
		}
	} else if r, err := x509.ParseCertificateRequest(der); err == nil {
		fields = map[string]any{
			"signature": decodedString(r.SignatureAlgorithm.String()), "subject": describeDER(r.RawSubject),
			"key": describeKey(r.RawSubjectPublicKeyInfo), "ext!": describeExtensions(r.Extensions),
		}
	} else if l, err := x509.ParseRevocationList(der); err == nil {
		fields = map[string]any{
			"signature": decodedString(l.SignatureAlgorithm.String()), "issuer": describeDER(l.RawIssuer),
			"lifetime": l.NextUpdate.Unix() - l.ThisUpdate.Unix(), "revoked": int64(len(l.RevokedCertificateEntries)),
			"ext!": describeExtensions(l.Extensions),
		}
	} else if _, err := x509.ParsePKIXPublicKey(der); err == nil {
		fields = map[string]any{"key": describeKey(der)}
	} else if _, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		fields = map[string]any{"private": "PKCS8"}
	} else if _, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		fields = map[string]any{"private": "PKCS1"}
	} else {
		return nil
	}
	fields["pem"] = decodedString(label)
	return fields
}

func describeKey(info []byte) decodedString {
	var key struct {
		Algorithm asn1.RawValue
		Bits      asn1.BitString
	}
	_, _ = asn1.Unmarshal(info, &key) // crypto/x509 has parsed it
	return decodedString(fmt.Sprintf("%s %d bytes", describeDER(key.Algorithm.FullBytes), len(key.Bits.Bytes)))
}

var objectNames = map[string]string{
	"2.5.4.3": "CN", "2.5.4.5": "serial", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.10": "O", "2.5.4.11": "OU",
	"2.5.29.14": "subjectKeyId", "2.5.29.15": "keyUsage", "2.5.29.17": "altNames", "2.5.29.19": "basicConstraints",
	"2.5.29.20": "crlNumber", "2.5.29.27": "deltaOf", "2.5.29.30": "nameConstraints", "2.5.29.31": "crlPoints", "2.5.29.32": "policies",
	"2.5.29.35": "authorityKeyId", "2.5.29.37": "extKeyUsage", "2.5.29.46": "freshestCRL", "1.3.6.1.5.5.7.1.1": "authorityInfo",
}

func objectName(id asn1.ObjectIdentifier) string {
	if name, ok := objectNames[id.String()]; ok {
		return name
	}
	return id.String()
}

func describeExtensions(extensions []pkix.Extension) map[string]any {
	described := map[string]any{}
	for _, e := range extensions {
		name, value := objectName(e.Id), describeDER(e.Value)
		if strings.HasSuffix(name, "KeyId") || name == "crlNumber" || name == "deltaOf" {
			value = "present"
		}
		if e.Critical {
			value = "critical " + value
		}
		described[name] = value
	}
	return described
}

// describeDER writes a sequence of DER values on one line.
func describeDER(der []byte) decodedString {
	var parts []string
	for len(der) > 0 {
		var value asn1.RawValue
		rest, err := asn1.Unmarshal(der, &value)
		if err != nil {
			return decodedString(hex.EncodeToString(der))
		}
		var id asn1.ObjectIdentifier
		part := hex.EncodeToString(value.Bytes)
		if _, err := asn1.Unmarshal(value.FullBytes, &id); err == nil {
			part = objectName(id)
		} else if value.IsCompound {
			part = "(" + string(describeDER(value.Bytes)) + ")"
		} else if printable.Match(value.Bytes) {
			part = string(value.Bytes)
		}
		if value.Class == asn1.ClassContextSpecific {
			part = fmt.Sprintf("[%d]%s", value.Tag, part)
		}
		parts, der = append(parts, part), rest
	}
	return decodedString(strings.Join(parts, " "))
}

func decodeSSHCertificate(s string) map[string]any {
	key, _, _, _, _ := ssh.ParseAuthorizedKey([]byte(s)) // nil after an error
	c, ok := key.(*ssh.Certificate)
	if !ok {
		return nil
	}
	options := func(m map[string]string) map[string]any {
		converted := map[string]any{}
		for name, value := range m {
			converted[name] = decodedString(value)
		}
		return converted
	}
	return map[string]any{
		"kind": c.Type(), "type": int64(c.CertType), "id": c.KeyId, "signature": c.Signature.Format,
		"principals": mapSlice(c.ValidPrincipals, func(name string) any { return name }),
		"after":      int64(c.ValidAfter), "before": int64(c.ValidBefore), "lifetime": int64(c.ValidBefore - c.ValidAfter),
		"critical!": options(c.CriticalOptions), "ext!": options(c.Extensions),
	}
}
