package sys

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha3"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"hash"
	"strconv"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
)

// maxRandom is the most random bytes a request gets, as in Vault.
const maxRandom = 128 << 10

// toolRoutes serve sys/tools/, which touch nothing stored
// (https://developer.hashicorp.com/vault/api-docs/system/tools).
func toolRoutes() []engine.Route {
	random, sum := param.Fields[randomInput](), param.Fields[hashInput]()
	const randomHelp, hashHelp = "Generate random bytes.", "Compute the hash of the input."
	return []engine.Route{
		{Path: "tools/random", Help: randomHelp, Fields: random, Answers: engine.Answers{engine.Update: toolRandom{}}, Write: randomBytes},
		{Path: "tools/random/{urlbytes}", Help: randomHelp, Fields: random, Answers: engine.Answers{engine.Update: toolRandom{}}, Write: randomBytes},
		{Path: "tools/random/{source}/{urlbytes}", Help: randomHelp, Fields: random, Answers: engine.Answers{engine.Update: toolRandom{}}, Write: randomBytes},
		{Path: "tools/hash", Help: hashHelp, Fields: sum, Answers: engine.Answers{engine.Update: toolHash{}}, Write: hashData},
		{Path: "tools/hash/{urlalgorithm}", Help: hashHelp, Fields: sum, Answers: engine.Answers{engine.Update: toolHash{}}, Write: hashData},
	}
}

type toolRandom struct {
	Bytes string `json:"random_bytes"`
}

type toolHash struct {
	Sum string `json:"sum"`
}

type randomInput struct {
	URLBytes string `param:"urlbytes" help:"Path segment that gives either the number of bytes or the entropy source."`
	Source   string `param:"source" help:"Entropy source: platform, seal or all. All three behave the same."`
	Bytes    int64  `param:"bytes" default:"32" help:"Number of bytes to generate."`
	Format   string `param:"format" help:"Output encoding: hex or base64."`
}

type hashInput struct {
	URLAlgorithm string `param:"urlalgorithm" help:"Hash algorithm, given in the URL."`
	Algorithm    string `param:"algorithm" help:"Hash algorithm: sha2-224, sha2-256, sha2-384, sha2-512, sha3-224, sha3-256, sha3-384 or sha3-512."`
	Input        string `param:"input" help:"Data to hash, in base64."`
	Format       string `param:"format" help:"Output encoding: hex or base64."`
}

func isSource(name string) bool { return name == "platform" || name == "seal" || name == "all" }

func randomBytes(_ context.Context, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[randomInput](req.Data)
	if err != nil {
		return nil, err
	}
	n, source := in.Bytes, in.Source
	if text := in.URLBytes; source == "" && isSource(text) {
		source = text
	} else if text != "" {
		if n, err = strconv.ParseInt(text, 10, 64); err != nil {
			return nil, engine.Invalidf("the number of bytes must be a whole number")
		}
	}
	switch {
	case source != "" && !isSource(source):
		return nil, engine.Invalidf("unsupported entropy source %q: use platform, seal or all", source)
	case n < 1:
		return nil, engine.Invalidf(`"bytes" cannot be less than 1`)
	case n > maxRandom:
		return nil, engine.Invalidf(`"bytes" cannot be more than %d`, maxRandom)
	}
	b := make([]byte, n)
	rand.Read(b)
	text, err := encoded(b, in.Format, "base64")
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: map[string]any{"random_bytes": text}}, nil
}

// encoded returns b in the requested format, or in def.
func encoded(b []byte, format, def string) (string, error) {
	if format == "" {
		format = def
	}
	switch format {
	case "hex":
		return hex.EncodeToString(b), nil
	case "base64":
		return base64.StdEncoding.EncodeToString(b), nil
	}
	return "", engine.Invalidf("unsupported encoding format %q; must be \"hex\" or \"base64\"", format)
}

func hashData(_ context.Context, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[hashInput](req.Data)
	if err != nil {
		return nil, err
	}
	name := cmp.Or(in.URLAlgorithm, in.Algorithm)
	h := hasher(name)
	if h == nil {
		return nil, engine.Invalidf("unsupported algorithm %q: use sha2-N or sha3-N, where N is 224, 256, 384 or 512", name)
	}
	input, err := base64.StdEncoding.DecodeString(in.Input)
	if err != nil {
		return nil, engine.Invalidf("unable to decode input as base64")
	}
	h.Write(input)
	text, err := encoded(h.Sum(nil), in.Format, "hex")
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: map[string]any{"sum": text}}, nil
}

// hasher is the hash function called name, sha2-256 if that is empty; nil for none.
func hasher(name string) hash.Hash {
	switch name {
	case "sha2-224":
		return sha256.New224()
	case "", "sha2-256":
		return sha256.New()
	case "sha2-384":
		return sha512.New384()
	case "sha2-512":
		return sha512.New()
	case "sha3-224":
		return sha3.New224()
	case "sha3-256":
		return sha3.New256()
	case "sha3-384":
		return sha3.New384()
	case "sha3-512":
		return sha3.New512()
	}
	return nil
}
