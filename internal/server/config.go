// Package server owns the way from a command line to a running node: options and configuration, listeners, the log, the banner, and the
// wiring of everything else. It decides nothing about requests; those never come here.
package server

import (
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/declare"
	"github.com/strongroom/strongroom/internal/cluster/restore"
	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/lockout"
	"github.com/strongroom/strongroom/internal/doctor/heartbeat"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/server/httpapi"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/internal/settings/logs"
	"github.com/strongroom/strongroom/internal/settings/socket"
	"github.com/strongroom/strongroom/internal/settings/telemetry"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// Config is everything a server is told before it starts, from files, the environment and flags, complete and checked: no field waits for a default.
// Keys and defaults are Vault's (developer.hashicorp.com/vault/docs/configuration).
type Config struct {
	Listeners   []Listener // at least one; see FirstTCP
	Storage     Storage
	Seals       sealconfig.Stanzas
	APIAddr     string // URL of this node for clients
	ClusterAddr string // URL of this node for its peers, always https
	ClusterName string // empty: made at initialisation
	UI          bool
	Log         logs.Options
	Telemetry   metrics.Options
	Heartbeat   heartbeat.Config
	Audit       Audit
	Lockout     lockout.Defaults
	Plugins     catalog.Catalog
	PIDFile     string // empty: none
	Trial       *bool  // nil: not set; see leaveTrial

	// For a cluster that initializes itself.
	Declared           *declare.Plan // nil: nothing
	EmergencyTokenFile string        // empty: none

	Restore      *restore.Source      // nil: none
	Registration *ServiceRegistration // nil: none

	SnapshotMinRetention *time.Duration // nil: not set; see minRetention

	AcceptedWarnings []string // codes of the doctor's findings

	MaxMemory       int64 // bytes that the node may take while clients send it all that they can; 0: httpapi.DefaultMemory
	DisableMlock    bool
	DefaultLeaseTTL time.Duration
	MaxLeaseTTL     time.Duration
}

// Storage says where a node keeps its data. All kinds are one engine; "file" and "inmem" are clusters of one.
type Storage struct {
	Type    string // raft, file or inmem
	Path    string // a directory; empty for inmem
	NodeID  string // empty: see ResolveNodeID
	PodName string // of the pod that this server runs in; empty outside Kubernetes

	RetryJoin []RetryJoin
	NonVoter  bool // join without a vote, for good

	PerformanceMultiplier int           // seconds that a node waits for its leader, 1 to 10; 0: raftstore.DefaultHeartbeat
	TrailingLogs          uint64        // log entries kept after a snapshot; 0: the default
	SnapshotThreshold     uint64        // log entries between snapshots; 0: the default
	SnapshotInterval      time.Duration // between looks whether a snapshot is due; 0: the default
	MaxEntrySize          int64         // bytes of one entry

	at settings.Position
}

// RetryJoin is one node that may be asked to let this one into its cluster, or several that a provider finds.
type RetryJoin struct {
	LeaderAPIAddr string // URL

	AutoJoin       string // "provider=k8s …", see join.Discover
	AutoJoinScheme string // http or https; "": https
	AutoJoinPort   int    // 0: 8200

	// How to trust that node's TLS: PEM files, or the PEM text itself.
	LeaderTLSServerName                                         string
	LeaderCACertFile, LeaderClientCertFile, LeaderClientKeyFile string
	LeaderCACert, LeaderClientCert, LeaderClientKey             string
}

// Listener is one address that serves clients.
type Listener struct {
	Address        string         // host:port, or the path of a Unix socket
	Socket         *socket.Access // nil for TCP
	ClusterAddress string         // host:port of the cluster port; by default Address, one port up
	PublicAddress  string         // the URL at which anyone can reach this listener; see httpapi.Config.Exposed
	TLS            ListenerTLS
	HTTP           HTTPTimeouts
	XForwardedFor  XForwardedFor
	Proxy          ProxyProtocol
	Headers        httpapi.CustomHeaders

	MaxRequestSize     int64 // bytes; math.MaxInt64 for no limit
	MaxRequestDuration time.Duration

	// What anybody may ask for without a token, in every state of the node.
	UnauthenticatedMetrics  bool // telemetry { unauthenticated_metrics_access }
	UnauthenticatedPprof    bool // profiling { unauthenticated_pprof_access }
	UnauthenticatedInFlight bool // inflight_requests_logging { unauthenticated_in_flight_requests_access }

	// What the active node lets whoever has key shares do without a token.
	UnauthenticatedRekey        bool // disable_unauthed_rekey_endpoints = false
	UnauthenticatedGenerateRoot bool // disable_unauthed_generate_root_endpoints = false

	DisableUnseal        bool // sys/init and sys/unseal are for other listeners
	RequireRequestHeader bool // X-Vault-Request: true, which no browser sends by itself
	JSON                 httpapi.JSONLimits

	explicit []string // ceremonies for which the block has a disable_unauthed_… setting
	at       settings.Position
}

// ListenerTLS is how a listener speaks TLS. Versions and suites are crypto/tls's numbers.
type ListenerTLS struct {
	Disable                 bool
	CertFile, KeyFile       string
	MinVersion, MaxVersion  uint16 // MaxVersion 0: the newest
	CipherSuites            []uint16
	KeyExchanges            []tls.CurveID
	ClientCAFile            string
	RequireClientCert       bool // and verify it against ClientCAFile
	DisableClientCertPrompt bool // do not ask for a client certificate at all
}

// HTTPTimeouts are those of net/http.Server; nought is none.
type HTTPTimeouts struct{ Idle, ReadHeader, Read, Write time.Duration }

// XForwardedFor says which proxies are believed about where a request came from; without authorised addresses, none.
type XForwardedFor struct {
	Authorized                            []netip.Prefix
	HopSkips                              int
	RejectNotPresent, RejectNotAuthorized bool
}

// Ports and leases as Vault documents them.
const (
	defaultAddress     = "127.0.0.1:8200"
	defaultRequestTime = 90 * time.Second
	defaultLeaseTTL    = 768 * time.Hour
	defaultMaxEntry    = 1 << 20
)

// LoadConfig reads configuration files, and the *.hcl and *.json files of directories in the order of their names. Later files override
// earlier ones, listeners add up, and the VAULT_… variables of the environment override both. The warnings are for the
// operator; none of them and no error shows a value that may be secret. Every error names its file, line and cure.
func LoadConfig(paths ...string) (*Config, []string, error) {
	c := &Config{Telemetry: metrics.Options{Retention: telemetry.DefaultRetention}}
	d := new(decoder)
	if len(paths) == 0 {
		return nil, nil, errors.New("no configuration: specify a file or directory with -config=PATH, or try -dev")
	}
	if err := settings.Load(paths, func(b *settings.Block) error { return d.Decode(b, d.root(c)) }); err != nil {
		return nil, d.Warnings, err
	}
	if err := d.finish(c); err != nil {
		return nil, d.Warnings, err
	}
	return c, d.Warnings, nil
}

// environment overrides c with the documented variables.
func environment(c *Config) error {
	var errs []error
	override := func(name string, set settings.Setter) {
		if value := os.Getenv(name); value != "" {
			errs = append(errs, set(settings.Field{Name: name, At: settings.Position{File: "environment"}, Value: value}))
		}
	}
	log := c.Log.Settings()
	override("VAULT_API_ADDR", settings.BaseURL(&c.APIAddr))
	override("VAULT_CLUSTER_ADDR", settings.BaseURL(&c.ClusterAddr))
	override("VAULT_LOG_LEVEL", log["log_level"])
	override("VAULT_LOG_FORMAT", log["log_format"])
	override("VAULT_LOG_FILE", log["log_file"])
	override("VAULT_UI", settings.Boolean(&c.UI))
	override("VAULT_DISABLE_USER_LOCKOUT", settings.Boolean(&c.Lockout.Off))
	override("VAULT_DISABLE_MLOCK", settings.Boolean(&c.DisableMlock))
	c.Storage.PodName = os.Getenv("VAULT_K8S_POD_NAME")
	if c.Storage.Type == "raft" {
		override("VAULT_RAFT_NODE_ID", settings.Text(&c.Storage.NodeID))
		override("VAULT_RAFT_PATH", settings.Text(&c.Storage.Path))
	}
	if r := c.Registration; r != nil {
		override("VAULT_K8S_NAMESPACE", settings.Text(&r.Namespace))
		override("VAULT_K8S_POD_NAME", settings.Text(&r.PodName))
	}
	return errors.Join(append(errs, c.Seals.ApplyEnvironment(c.Restore != nil, os.Getenv))...)
}

// checkUnseal refuses a server that only key shares can unseal, if no listener accepts them.
func (c *Config) checkUnseal() error {
	hasAutoSeal := slices.ContainsFunc(c.Seals, func(s sealconfig.Stanza) bool { return s.Type != seal.Shamir })
	takesShares := slices.ContainsFunc(c.Listeners, func(l Listener) bool { return !l.DisableUnseal && !l.isPublic() })
	if hasAutoSeal || takesShares {
		return nil
	}
	return fmt.Errorf("%s: every listener has disable_unseal_endpoints or is public, so nobody can unseal this server: "+
		"add a listener without that setting, for example at 127.0.0.1:8210", c.Listeners[0].at)
}

// finish overrides c from the environment, checks it and fills in what depends on several fields.
func (d *decoder) finish(c *Config) error {
	if err := c.Seals.ApplyMultiseal(&d.Decoder, d.multiseal); err != nil {
		return err
	}
	if err := environment(c); err != nil {
		return err
	}
	if err := c.Seals.BindPlugins(&d.Decoder, &d.plugins); err != nil {
		return err
	}
	c.Plugins = d.plugins.Catalog(&d.Decoder, isBuiltin)
	c.Audit.plugins = d.plugins.Directory
	d.plugins.WarnOfUnused(&d.Decoder)
	if len(c.Listeners) == 0 {
		return errors.New("no listener is configured: add listener \"tcp\" { address = \"127.0.0.1:8200\" … }")
	}
	var errs []error
	for i := range c.Listeners {
		l := &c.Listeners[i]
		l.allowUnauthenticated(d.unauthenticated)
		errs = append(errs, l.check(), l.checkPublic(), d.checkProxyProtocol(l.Proxy, l.at))
	}
	if _, ok := c.FirstTCP(); !ok && c.Storage.Type == "raft" {
		errs = append(errs, fmt.Errorf("%s: storage \"raft\" needs a TCP listener for its cluster port: add listener \"tcp\", or use storage \"file\" for a single node", c.Storage.at))
	}
	errs = append(errs, c.Storage.check(), c.Seals.Check())
	if c.Declared != nil {
		errs = append(errs, c.Seals.CheckSelfInitialization())
	}
	errs = append(errs, c.checkUnseal(), c.checkFirstListener())
	c.MaxLeaseTTL = orDefault(c.MaxLeaseTTL, defaultLeaseTTL)
	c.DefaultLeaseTTL = orDefault(c.DefaultLeaseTTL, min(defaultLeaseTTL, c.MaxLeaseTTL))
	if c.DefaultLeaseTTL > c.MaxLeaseTTL {
		errs = append(errs, fmt.Errorf("default_lease_ttl (%s) is longer than max_lease_ttl (%s): raise max_lease_ttl or lower default_lease_ttl", c.DefaultLeaseTTL, c.MaxLeaseTTL))
	}
	c.Log = c.Log.Or(logs.Options{Level: "info", Format: "standard"})
	if err := errors.Join(errs...); err != nil {
		return err
	}
	if !c.DisableMlock {
		d.Warnf("this release does not lock memory, so keys can be swapped to disk: disable or encrypt swap, then set disable_mlock = true to confirm")
	}
	d.warnOfRestore(c)
	d.warnOfHeartbeat(c)
	return d.advertise(c)
}

func orDefault[T comparable](value, fallback T) T {
	var none T
	if value == none {
		return fallback
	}
	return value
}

func (l *Listener) check() error {
	l.MaxRequestDuration = orDefault(l.MaxRequestDuration, defaultRequestTime)
	if l.Socket != nil {
		return l.finishUnix()
	}
	l.Address = orDefault(l.Address, defaultAddress)
	if l.ClusterAddress == "" {
		var err error
		if l.ClusterAddress, err = nextPort(l.Address); err != nil {
			return fmt.Errorf("%s: listener: %w", l.at, err)
		}
	}
	t := &l.TLS
	switch {
	case t.Disable:
		return nil
	case t.CertFile == "" || t.KeyFile == "":
		return fmt.Errorf("%s: listener: tls_cert_file and tls_key_file are required; for plain HTTP behind a proxy that terminates TLS, set tls_disable = true", l.at)
	case t.MaxVersion != 0 && t.MaxVersion < t.MinVersion:
		return fmt.Errorf("%s: listener: tls_max_version is below tls_min_version: no client would be able to connect", l.at)
	case t.RequireClientCert && t.DisableClientCertPrompt:
		return fmt.Errorf("%s: listener: tls_require_and_verify_client_cert requires client certificates, but tls_disable_client_certs turns them off: keep only one of the two settings", l.at)
	case t.RequireClientCert && t.ClientCAFile == "":
		return fmt.Errorf("%s: listener: tls_require_and_verify_client_cert needs tls_client_ca_file, the CA that verifies client certificates", l.at)
	}
	return nil
}

func (s *Storage) check() error {
	switch {
	case s.Type == "":
		return errors.New("no storage is configured: add storage \"raft\" { path = \"/var/lib/strongroom\" }")
	case s.Type != "inmem" && s.Path == "":
		return fmt.Errorf("%s: storage %q: path is required: set it to the data directory", s.at, s.Type)
	case s.Type != "raft" && len(s.RetryJoin) > 0:
		return fmt.Errorf("%s: storage %q: this storage type supports only one node; retry_join requires storage \"raft\"", s.at, s.Type)
	}
	return nil
}

// nextPort is addr, one port up: where Vault puts the cluster port. Port 0 stays 0, any free port.
func nextPort(addr string) (string, error) {
	host, text, err := net.SplitHostPort(addr)
	if err != nil {
		return "", err
	}
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return "", fmt.Errorf("the port of %q must be a number from 0 to 65535", addr)
	}
	if port == math.MaxUint16 {
		return "", fmt.Errorf("cannot derive a cluster port from %q, because no higher port exists: set cluster_address and cluster_addr", addr)
	}
	if port != 0 {
		port++
	}
	return net.JoinHostPort(host, strconv.FormatUint(port, 10)), nil
}

// advertise fills in what this node says of itself: api_addr from the first TCP listener, cluster_addr from api_addr. A node that others
// must reach never guesses: a listener on every interface says nothing of where those others find it.
func (d *decoder) advertise(c *Config) error {
	l, ok := c.FirstTCP()
	if !ok { // a single node that only local processes can reach
		return nil
	}
	if c.APIAddr == "" {
		host, port, err := net.SplitHostPort(l.Address)
		if err != nil {
			return fmt.Errorf("%s: listener: %w", l.at, err)
		}
		if ip := net.ParseIP(host); host == "" || (ip != nil && ip.IsUnspecified()) {
			if host, err = guessHost(c, l); err != nil {
				return err
			}
			d.Warnf("api_addr is not set; this node advertises %s to clients: set api_addr or VAULT_API_ADDR if that address is wrong", host)
		}
		scheme := "https"
		if l.TLS.Disable {
			scheme = "http"
		}
		c.APIAddr = scheme + "://" + net.JoinHostPort(host, port)
	}
	if c.ClusterAddr == "" {
		u, err := url.Parse(c.APIAddr)
		if err != nil {
			return fmt.Errorf("api_addr: %w", err)
		}
		port := orDefault(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
		host, err := nextPort(net.JoinHostPort(u.Hostname(), port))
		if err != nil {
			return fmt.Errorf("cluster_addr is not set and cannot be derived from the port of api_addr: %w", err)
		}
		c.ClusterAddr = "https://" + host
		return nil
	}
	u, err := url.Parse(c.ClusterAddr)
	if err != nil {
		return fmt.Errorf("cluster_addr: %w", err)
	}
	u.Scheme = "https" // as Vault: the cluster port speaks nothing else
	c.ClusterAddr = u.String()
	return nil
}

// guessHost is where a node whose listener is on every interface may be reached.
func guessHost(c *Config, l Listener) (string, error) {
	if c.ClusterAddr != "" {
		u, err := url.Parse(c.ClusterAddr)
		if err != nil {
			return "", fmt.Errorf("cluster_addr: %w", err)
		}
		return u.Hostname(), nil
	}
	if c.Storage.Type == "raft" {
		return "", fmt.Errorf("%s: listener: the listener binds to all interfaces, so the address at which other nodes reach this node is unknown: "+
			"set api_addr = \"https://THIS-HOST:8200\" or VAULT_API_ADDR. Also set cluster_addr if the cluster port is not the API port plus one", l.at)
	}
	return "127.0.0.1", nil
}
