package pki

import (
	"context"
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/strongroom/strongroom/internal/base/templatelimit"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// configPlace is the one record of all settings, and of what issuers and keys there
// are: an issue reads it once, and whatever adds or takes away one of them meets
// everything else that does.
const configPlace = "config"

// config is that record. One that the cache gives is shared.
type config struct {
	Issuers       []issuerEntry `json:"issuers,omitempty"`
	Keys          []keyEntry    `json:"keys,omitempty"`
	DefaultIssuer string        `json:"default_issuer,omitempty"` // ID
	FollowLatest  bool          `json:"default_follows_latest_issuer,omitempty"`
	DefaultKey    string        `json:"default_key,omitempty"` // ID
	URLs          urls          `json:"urls,omitzero"`
	Path          string        `json:"path,omitempty"`     // URL of the mount, for templates
	AIAPath       string        `json:"aia_path,omitempty"` // URL of where its files are published
	CRL           crlConfig     `json:"crl,omitzero"`
	AutoTidy      *autoTidy     `json:"auto_tidy,omitempty"`
	ACME          *acmeConfig   `json:"acme,omitempty"`
}

// issuerEntry is what an issuer is called, which key is its own, and who signed it.
type issuerEntry struct {
	ID    string   `json:"id"`
	Name  string   `json:"name,omitempty"`
	Key   string   `json:"key,omitempty"` // ID; "": only its certificate is here
	Print string   `json:"public"`        // SHA-256 of SubjectPublicKeyInfo, hex
	Chain []string `json:"chain"`         // IDs, its own first: what is shown with its certificates
	// Imported is the chain that the old server showed. It stays, because clients may rely on its cross-signed certificates.
	Imported []string `json:"imported_chain,omitempty"`
}

// keyEntry is what a key is called, and its public half.
type keyEntry struct {
	ID    string `json:"id"`
	Name  string `json:"name,omitempty"`
	Type  string `json:"type"`   // rsa, ec or ed25519
	Print string `json:"public"` // SHA-256 of SubjectPublicKeyInfo, hex
}

// issuer is the entry of the issuer that ref names, by ID or name; nil if there is none.
func (c *config) issuer(ref string) *issuerEntry {
	if ref == "default" {
		ref = c.DefaultIssuer
	}
	for i := range c.Issuers {
		if e := &c.Issuers[i]; ref != "" && (e.ID == ref || e.Name == ref) {
			return e
		}
	}
	return nil
}

// key is the entry of the key that ref names, by ID or name; nil if there is none.
func (c *config) key(ref string) *keyEntry {
	if ref == "default" {
		ref = c.DefaultKey
	}
	for i := range c.Keys {
		if e := &c.Keys[i]; ref != "" && (e.ID == ref || e.Name == ref) {
			return e
		}
	}
	return nil
}

// keyOf is the entry of the key with that fingerprint; nil if there is none.
func (c *config) keyOf(public string) *keyEntry {
	for i := range c.Keys {
		if c.Keys[i].Print == public {
			return &c.Keys[i]
		}
	}
	return nil
}

// adopt gives issuers that came without a key theirs, if it is here now.
func (c *config) adopt() {
	for i := range c.Issuers {
		if e := &c.Issuers[i]; e.Key == "" {
			if k := c.keyOf(e.Print); k != nil {
				e.Key = k.ID
			}
		}
	}
}

// checkName refuses what cannot name an issuer or a key, or names another.
func checkName(name string, taken bool, what string) error {
	switch {
	case name == "":
		return nil
	case name == "default":
		return engine.Invalidf("the name \"default\" always refers to the default %s: choose another name", what)
	case !validName(name) || isUUID(name):
		return engine.Invalidf("%s name is invalid: use only letters, digits, \"_\", \"-\" and \".\". The name must not be a UUID, and must not start or end with \"-\" or \".\"", what)
	case taken:
		return engine.Invalidf("%s name already in use", what)
	}
	return nil
}

func isUUID(text string) bool {
	_, err := uuid.Parse(text)
	return err == nil
}

// checkIssuerName refuses name for the issuer id ("" for a new one).
func (c *config) checkIssuerName(name, id string) error {
	e := c.issuer(name)
	return checkName(name, e != nil && e.ID != id, "issuer")
}

// checkKeyName refuses name for the key id ("" for a new one).
func (c *config) checkKeyName(name, id string) error {
	e := c.key(name)
	return checkName(name, e != nil && e.ID != id, "key")
}

// validName says whether a name is one segment of letters, digits and underscores, with dashes and dots inside.
func validName(name string) bool {
	for i := range len(name) {
		c := name[i]
		word := c == '_' || c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
		if inside := i > 0 && i < len(name)-1 && (c == '-' || c == '.'); !word && !inside {
			return false
		}
	}
	return name != ""
}

// urls are where a certificate says that more about its issuer is found. They
// stand in the API, and in what is stored, by the same names.
type urls struct {
	Issuing   []string `json:"issuing_certificates,omitempty"`
	CRL       []string `json:"crl_distribution_points,omitempty"`
	Delta     []string `json:"delta_crl_distribution_points,omitempty"`
	OCSP      []string `json:"ocsp_servers,omitempty"`
	Templated bool     `json:"enable_templating,omitempty"`
}

// empty says whether an issuer leaves it to the mount's URLs.
func (u urls) empty() bool { return len(u.Issuing)+len(u.CRL)+len(u.Delta)+len(u.OCSP) == 0 }

// crlConfig is how lists of revoked certificates are made. Times are in seconds; 0
// stands for the default.
type crlConfig struct {
	Expiry      int64  `json:"expiry,omitempty"`
	Disable     bool   `json:"disable,omitempty"`
	OCSPDisable bool   `json:"ocsp_disable,omitempty"`
	OCSPExpiry  *int64 `json:"ocsp_expiry,omitempty"` // 0: answers name no time of the next
	AutoRebuild bool   `json:"auto_rebuild,omitempty"`
	Grace       int64  `json:"auto_rebuild_grace_period,omitempty"`
	MaxEntries  int64  `json:"max_crl_entries,omitempty"` // -1: no limit
	Delta       bool   `json:"enable_delta,omitempty"`
	DeltaEvery  int64  `json:"delta_rebuild_interval,omitempty"`
	// Written has the durations as the user wrote them, by parameter. Vault returns them so, and Terraform compares the strings.
	Written map[string]string `json:"written,omitempty"`
}

func decodeConfig(b []byte) (*config, error) {
	c := &config{}
	return c, json.Unmarshal(b, c)
}

// configStore reads the settings of a mount.
type configStore struct{ cache *storage.Cache[*config] }

// settings are the mount's, shared.
func (m *configStore) settings(ctx context.Context, v storage.View) (*config, error) {
	c, err := cachedAt(ctx, m.cache, v, configPlace, decodeConfig)
	if err == nil && c == nil {
		c = &config{}
	}
	return c, err
}

// configure has edit change the settings, and saves them.
func configure(ctx context.Context, v storage.View, edit func(c *config) error) (*config, error) {
	c := &config{}
	if _, err := storage.GetJSON(ctx, v, configPlace, c); err != nil {
		return nil, err
	}
	if err := edit(c); err != nil {
		return nil, err
	}
	return c, storage.PutJSON(v, configPlace, c)
}

// urlFields are the parameters of AIA URLs.
func urlFields(templated string) []engine.Field {
	return []engine.Field{
		{Name: "issuing_certificates", Type: engine.StringList, Help: "URLs where clients can download the issuer's certificate. Issued certificates include these URLs."},
		{Name: "crl_distribution_points", Type: engine.StringList, Help: "URLs of the CRL, to include in issued certificates."},
		{Name: "delta_crl_distribution_points", Type: engine.StringList, Help: "URLs of the delta CRL."},
		{Name: "ocsp_servers", Type: engine.StringList, Help: "URLs of OCSP responders, such as {{cluster_aia_path}}/ocsp."},
		{Name: templated, Type: engine.Bool, Help: "Expand {{issuer_id}}, {{cluster_path}} and {{cluster_aia_path}} in the URLs."},
	}
}

// configRoutes are the settings of the mount.
func (b *backend) configRoutes() []engine.Route {
	defaultRef := engine.Field{Name: "default", Help: "Name or ID of the issuer or key to use as the default."}
	follow := engine.Field{Name: "default_follows_latest_issuer", Type: engine.Bool, Help: "Make each newly generated or imported issuer the default, if this mount has the issuer's key."}
	return []engine.Route{
		{Path: "config/issuers", Help: "The default issuer.", Fields: []engine.Field{defaultRef, follow},
			Answers: engine.Answers{engine.Read: issuersConfig{}, engine.Update: issuersConfig{}}, Read: b.readIssuersConfig, Write: writeIssuersConfig},
		{Path: "root/replace", Help: `Make an issuer the default. If the request names no issuer, the issuer named "next" becomes the default.`,
			Fields: []engine.Field{{Name: "default", Default: "next", Help: "Name or ID of the new default issuer."}}, Answers: engine.Answers{engine.Update: issuersConfig{}}, Write: writeIssuersConfig},
		{Path: "config/keys", Help: "The default key.", Fields: []engine.Field{defaultRef},
			Answers: engine.Answers{engine.Read: keysConfig{}, engine.Update: keysConfig{}}, Read: b.readKeysConfig, Write: writeKeysConfig},
		{Path: "config/urls", Help: "URLs to include in issued certificates. An issuer that has its own URLs ignores this configuration.", Fields: urlFields("enable_templating"),
			Answers: engine.Answers{engine.Read: urlsConfig{}, engine.Update: urlsConfig{}}, Read: b.readURLs, Write: writeURLs},
		{Path: "config/cluster", Help: "The base URLs of this mount, for use in URL templates.", Fields: []engine.Field{
			{Name: "path", Help: "URL of the mount's API, such as https://vault.example.com/v1/pki."},
			{Name: "aia_path", Help: "URL where certificates and CRLs are published. This URL may use plain HTTP."}}, Answers: engine.Answers{engine.Read: clusterConfig{}, engine.Update: clusterConfig{}}, Read: b.readCluster, Write: writeCluster},
	}
}

func (b *backend) readIssuersConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := b.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: map[string]any{"default": c.DefaultIssuer, "default_follows_latest_issuer": c.FollowLatest}}, nil
}

func writeIssuersConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("default")
	if name == "" && !req.Data.Has("default_follows_latest_issuer") {
		return nil, engine.Invalidf("default must be the name or ID of an issuer")
	}
	keyless := false
	c, err := configure(ctx, req.Storage, func(c *config) error {
		if name != "" {
			e := c.issuer(name)
			if e == nil {
				return noIssuer(name)
			}
			c.DefaultIssuer, keyless = e.ID, e.Key == ""
		}
		if req.Data.Has("default_follows_latest_issuer") {
			c.FollowLatest = req.Data.Bool("default_follows_latest_issuer")
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	resp := &engine.Response{Data: map[string]any{"default": c.DefaultIssuer, "default_follows_latest_issuer": c.FollowLatest}}
	if keyless {
		resp.Warnings = append(resp.Warnings, "The new default issuer cannot sign certificates or CRLs, because this mount lacks its private key. Import the key at keys/import, or choose another issuer.")
	}
	return resp, nil
}

func (b *backend) readKeysConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := b.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: map[string]any{"default": c.DefaultKey}}, nil
}

func writeKeysConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("default")
	if name == "" {
		return nil, engine.Invalidf("default must be the name or ID of a key")
	}
	c, err := configure(ctx, req.Storage, func(c *config) error {
		e := c.key(name)
		if e == nil {
			return noKey(name)
		}
		c.DefaultKey = e.ID
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: map[string]any{"default": c.DefaultKey}}, nil
}

func (b *backend) readURLs(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := b.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: c.URLs.describe("enable_templating")}, nil
}

func writeURLs(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := configure(ctx, req.Storage, func(c *config) error { return c.URLs.edit(req.Data, "enable_templating") })
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: c.URLs.describe("enable_templating")}, nil
}

// describe is u in the form of the API. templated is what its switch is called there.
func (u urls) describe(templated string) map[string]any {
	list := func(l []string) []string { return append([]string{}, l...) }
	return map[string]any{"issuing_certificates": list(u.Issuing), "crl_distribution_points": list(u.CRL), "delta_crl_distribution_points": list(u.Delta),
		"ocsp_servers": list(u.OCSP), templated: u.Templated}
}

// edit sets what d gives of u.
func (u *urls) edit(d engine.Data, templated string) error {
	if d.Has(templated) {
		u.Templated = d.Bool(templated)
	}
	// As every template may be filled in, to see whether a URL comes of it.
	sample := strings.NewReplacer("{{issuer_id}}", "id", "{{cluster_path}}", "https://cluster", "{{cluster_aia_path}}", "http://cluster")
	for name, list := range map[string]*[]string{"issuing_certificates": &u.Issuing, "crl_distribution_points": &u.CRL, "delta_crl_distribution_points": &u.Delta, "ocsp_servers": &u.OCSP} {
		if d.Has(name) {
			*list = slices.Clone(d.Strings(name))
		}
		for _, s := range *list {
			if !u.Templated && !isURL(s) || u.Templated && !isURL(sample.Replace(s)) {
				return engine.Invalidf("invalid URL found in %s: %q: it must start with http://, https://, ldap://, ldaps:// or ftp://. If %s is true, the URL may contain {{issuer_id}}, {{cluster_path}} and {{cluster_aia_path}}", name, s, templated)
			}
		}
	}
	return nil
}

func isURL(s string) bool {
	u, err := url.Parse(s)
	return err == nil && u.Host != "" && slices.Contains([]string{"http", "https", "ldap", "ldaps", "ftp"}, u.Scheme)
}

// maxURLs limits the total length of a certificate's URLs.
const maxURLs templatelimit.Limit = 64 << 10

// filled returns the URLs for a certificate from the issuer id, with their templates expanded.
func (u urls) filled(c *config, id string) (urls, error) {
	if !u.Templated {
		return u, nil
	}
	var missing string
	room := maxURLs
	fill := func(list []string) []string {
		out := make([]string, len(list))
		for i, s := range list {
			switch {
			case strings.Contains(s, "{{cluster_path}}") && c.Path == "":
				missing = "path"
			case strings.Contains(s, "{{cluster_aia_path}}") && c.AIAPath == "":
				missing = "aia_path"
			}
			var err error
			if out[i], err = room.Expand(s, "{{issuer_id}}", id, "{{cluster_path}}", c.Path, "{{cluster_aia_path}}", c.AIAPath); err != nil {
				room = -1
			}
			room -= templatelimit.Limit(len(out[i]))
		}
		return out
	}
	out := urls{Issuing: fill(u.Issuing), CRL: fill(u.CRL), Delta: fill(u.Delta), OCSP: fill(u.OCSP)}
	if room < 0 {
		return urls{}, engine.Invalidf("the certificate's URL templates expand to more than %d KiB: shorten them, or the paths in config/cluster", maxURLs>>10)
	}
	if missing != "" {
		return out, engine.Invalidf("unable to expand the certificate's URL templates: set %s in config/cluster", missing)
	}
	return out, nil
}

func (b *backend) readCluster(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := b.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: map[string]any{"path": c.Path, "aia_path": c.AIAPath}}, nil
}

func writeCluster(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := configure(ctx, req.Storage, func(c *config) error {
		for name, at := range map[string]*string{"path": &c.Path, "aia_path": &c.AIAPath} {
			if !req.Data.Has(name) {
				continue
			}
			if *at = strings.TrimSuffix(req.Data.String(name), "/"); *at != "" && !isURL(*at) {
				return engine.Invalidf("%s must be a URL", name)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: map[string]any{"path": c.Path, "aia_path": c.AIAPath}}, nil
}

// orDefault is n seconds, or usual if n is 0.
func orDefault(n int64, usual time.Duration) time.Duration {
	if n == 0 {
		return usual
	}
	return time.Duration(n) * time.Second
}
