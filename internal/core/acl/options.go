package acl

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"strings"

	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Source is a policy as it was written.
type Source struct {
	Text string `json:"policy"`
	policy.Options
}

// The parameters that set a policy's options.
const (
	AllowSlashes   = "allow_slashes_in_identity_templates"
	AllowWildcards = "allow_wildcards_in_identity_templates"
)

// OptionFields declares the parameters that ReadOptions reads.
func OptionFields() []engine.Field {
	return []engine.Field{
		{
			Name: AllowSlashes,
			Type: engine.Bool,
			Help: `Allow "/" in the values of templates. A value can then select deeper paths.`,
		},
		{
			Name: AllowWildcards,
			Type: engine.Bool,
			Help: `Allow "*" and "+" in the values of templates, as wildcards. A value can then match other users' paths.`,
		},
	}
}

// ReadOptions returns a request's options. An omitted one is false, as in OpenBao.
func ReadOptions(d engine.Data) policy.Options {
	return policy.Options{Slashes: d.Bool(AllowSlashes), Wildcards: d.Bool(AllowWildcards)}
}

// Parameters returns the options that are set, by the names of their parameters.
func (s Source) Parameters() map[string]any {
	set := map[string]any{AllowSlashes: s.Slashes, AllowWildcards: s.Wildcards}
	maps.DeleteFunc(set, func(_ string, value any) bool { return value == false })
	return set
}

// StoredOptions is the record of a policy that has options. It is written together with the text, so the text's version covers both.
type StoredOptions struct {
	policy.Options
	// TextSum keeps the options from applying to another text. In old data, this record may have outlived its text.
	TextSum string `json:"policy_sha256"`
}

// For returns the options if they were written with text.
func (o StoredOptions) For(text string) policy.Options {
	if o.TextSum == "" || o.TextSum != textSum(text) {
		return policy.Options{}
	}
	return o.Options
}

func textSum(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

func (s *Store) optionsKey(name string) string {
	return strings.TrimSuffix(s.prefix, "/") + "-options/" + name
}

func (s *Store) options(ctx context.Context, tx *storage.Tx, name, text string) (policy.Options, error) {
	var stored StoredOptions
	_, err := storage.GetJSON(ctx, tx, s.optionsKey(name), &stored)
	return stored.For(text), err
}

// parse uses Salvage because an import can store a text that Parse refuses. All other texts mean the same to both.
func (s *Store) parse(ctx context.Context, tx *storage.Tx, name, text string) (policy.Salvaged, error) {
	p := policy.Salvage(name, policy.Current(name, text))
	if !p.Templated() {
		return p, nil
	}

	options, err := s.options(ctx, tx, name, text)
	p.SetOptions(options)
	return p, err
}

// Adopt stores a policy without checking it, as an import must. A rule that cannot be parsed denies access: see policy.Salvage.
func (s *Store) Adopt(tx *storage.Tx, name string, source Source) error {
	name = strings.ToLower(name)
	tx.Put(s.prefix+name, []byte(source.Text))

	if source.Options == (policy.Options{}) {
		tx.Delete(s.optionsKey(name))
		return nil
	}
	return storage.PutJSON(tx, s.optionsKey(name), StoredOptions{source.Options, textSum(source.Text)})
}
