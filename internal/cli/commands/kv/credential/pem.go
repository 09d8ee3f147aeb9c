package credential

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strings"
)

// cutPEM returns a part for each PEM block in text, and what surrounds the blocks.
// It is more lenient than encoding/pem, because keys are often stored indented, or on one line.
func cutPEM(text string) (blocks []Part, rest string) {
	for {
		before, block, _ := strings.Cut(text, "-----BEGIN ")
		label, block, _ := strings.Cut(block, "-----")
		body, after, isComplete := strings.Cut(block, "-----END "+label+"-----")
		if !isComplete {
			return blocks, strings.TrimSpace(rest + text)
		}

		body = strings.TrimSpace(strings.NewReplacer(`\n`, "\n", `\r`, "").Replace(body))
		if strings.HasSuffix(label, "PRIVATE KEY") {
			body = privateLine(body)
		}
		blocks = append(blocks, Part{Text: body, IsPublic: publicLabel().MatchString(label)})
		rest += before + "\n"
		text = after
	}
}

// privateLine returns a line of a private key that has secret bytes, so that neither its certificate nor its public key has it.
// Unlike the whole body, one line is also found if each line has a prefix, as in a patch or a log.
func privateLine(body string) string {
	const shortestLine, usualLine, longestLine = 60, 64, 76
	lines := slices.DeleteFunc(strings.Fields(body), func(line string) bool { return len(line) < shortestLine })
	if len(lines) == 0 {
		return body
	}

	encoded, width := strings.Join(lines, ""), len(lines[0])
	if width > longestLine { // stored without line breaks
		width = usualLine
	}
	key, err := base64.StdEncoding.DecodeString(encoded[:len(encoded)/4*4])
	if err != nil || len(encoded) < width {
		return body
	}

	start := base64.StdEncoding.EncodedLen(privateOffset(key)) / width * width
	if start+width <= len(encoded) {
		return strings.Clone(encoded[start:][:width])
	}

	// The secret is in the last line, which is shorter. If little is left of it there, only the whole body is certain to have it.
	whole := strings.Join(strings.Fields(body), "")
	if len(whole)-start < width/2 {
		return body
	}
	return strings.Clone(whole[start:])
}

// privateOffset returns a position in a key's secret bytes, or near enough to share a line with them.
func privateOffset(key []byte) int {
	const (
		openSSHHeader   = "openssh-key-v1\x00\x00\x00\x00\x04none\x00\x00\x00\x04none\x00\x00\x00\x00\x00\x00\x00\x01"
		openSSHFraming  = 32 // lengths and check numbers, and a margin
		longestElliptic = 300
	)

	if rest, ok := bytes.CutPrefix(key, []byte(openSSHHeader)); ok && len(rest) >= 4 {
		publicSize := int(binary.BigEndian.Uint16(rest[2:]))
		return len(openSSHHeader) + 2*publicSize + openSSHFraming // the public key comes twice
	}
	if len(key) <= longestElliptic { // the public point comes last
		return 0
	}
	return len(key) * 2 / 3 // RSA's public modulus comes first
}
