package server

import (
	"crypto/tls"
	"fmt"
	"maps"
	"math"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/join"
	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/internal/settings/telemetry"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// The keys of every block, as Vault documents them. A key that is missing here is warned of as unknown.

const (
	notYet  = "this release does not support it"
	nothing = "this server has no such feature"
)

func (d *decoder) root(c *Config) settings.Setters {
	storage := settings.Typed("raft", func(kind string, body *settings.Block) error { return d.storage(c, kind, body) })
	known := settings.Setters{
		"listener":                        settings.Typed("tcp", func(kind string, body *settings.Block) error { return d.listener(c, kind, body) }),
		"storage":                         storage,
		"backend":                         storage,
		"ha_storage":                      settings.Refused("not supported: storage \"raft\" has built-in replication; remove this block"),
		"seal":                            settings.Labelled(seal.Shamir, func(kind string, body *settings.Block) error { return c.Seals.Decode(&d.Decoder, kind, body) }),
		"enable_multiseal":                settings.Boolean(&d.multiseal),
		"accepted_warnings":               settings.Texts(&c.AcceptedWarnings),
		"api_addr":                        settings.BaseURL(&c.APIAddr),
		"cluster_addr":                    settings.BaseURL(&c.ClusterAddr),
		"cluster_name":                    settings.Text(&c.ClusterName),
		"ui":                              settings.Boolean(&c.UI),
		"heartbeat":                       c.setHeartbeat,
		"telemetry":                       d.Nested(telemetry.Settings(&d.Decoder, &c.Telemetry, "/v1/sys/metrics")),
		"trial":                           c.setTrial,
		"snapshot_min_retention":          c.setMinRetention,
		"pid_file":                        settings.Text(&c.PIDFile),
		"emergency_token_file":            settings.Text(&c.EmergencyTokenFile),
		"disable_mlock":                   settings.Boolean(&c.DisableMlock),
		"enable_unauthenticated_access":   d.unauthenticatedAccess(),
		"max_memory":                      settings.Count(&c.MaxMemory, 256<<20, math.MaxInt64),
		"audit":                           settings.Labelled("file", func(kind string, body *settings.Block) error { return d.audit(c, kind, body) }),
		"user_lockout":                    settings.Typed("all", func(kind string, body *settings.Block) error { return d.userLockout(c, kind, body) }),
		"initialize":                      settings.Labelled("name", func(name string, body *settings.Block) error { return d.initialize(c, name, body) }),
		"restore":                         settings.Labelled("aws-s3", func(kind string, body *settings.Block) error { return d.restore(c, kind, body) }),
		"audit_directories":               settings.Folders(&c.Audit.Folders),
		"unsafe_allow_api_audit_creation": settings.Boolean(&c.Audit.AllowAPI),
		"allow_audit_log_prefixing":       settings.Boolean(&c.Audit.AllowPrefix),
		"default_lease_ttl":               settings.Duration(&c.DefaultLeaseTTL),
		"max_lease_ttl":                   settings.Duration(&c.MaxLeaseTTL),
		"service_registration": settings.Typed("kubernetes", func(kind string, body *settings.Block) error {
			return d.serviceRegistration(c, kind, body)
		}),
	}
	maps.Copy(known, c.Log.Settings())
	maps.Copy(known, d.plugins.Setters(&d.Decoder))
	d.Ignore(known, notYet, "default_max_request_duration", "raw_storage_endpoint",
		"introspection_endpoint", "enable_response_header_hostname", "enable_response_header_raft_node_id", "disable_clustering",
		"enable_post_unseal_trace", "post_unseal_trace_directory")
	return d.Ignore(known, nothing, "cache_size", "disable_cache", "detect_deadlocks", "license_path", "entropy", "kms_library", "replication",
		"reporting", "sentinel", "experiments", "disable_sealwrap", "disable_performance_standby", "disable_printable_check",
		"imprecise_lease_role_tracking", "request_limiter", "adaptive_overload_protection", "administrative_namespace_path")
}

func (d *decoder) storage(c *Config, kind string, body *settings.Block) error {
	// A later file's storage replaces an earlier one's; two in one file would lose one.
	if c.Storage.Type != "" && c.Storage.at.File == body.At.File {
		return fmt.Errorf("%s: duplicate storage block (the first is at %s): keep one", body.At, c.Storage.at)
	}
	s := Storage{Type: kind, MaxEntrySize: defaultMaxEntry, at: body.At}
	known := settings.Setters{
		"path":                    settings.Text(&s.Path),
		"node_id":                 settings.Text(&s.NodeID),
		"retry_join":              d.retryJoin(&s),
		"retry_join_as_non_voter": settings.Boolean(&s.NonVoter),
		"performance_multiplier":  settings.Count(&s.PerformanceMultiplier, 0, 10),
		"trailing_logs":           settings.Count(&s.TrailingLogs, 0, math.MaxInt64),
		"snapshot_threshold":      d.Inert(notYet, settings.Count(&s.SnapshotThreshold, 0, math.MaxInt64)),
		"snapshot_interval":       d.Inert(notYet, settings.Duration(&s.SnapshotInterval)),
		"max_entry_size":          d.Inert(notYet, settings.Count(&s.MaxEntrySize, 64<<10, 64<<20)),
	}
	d.Ignore(known, nothing, "max_mount_and_namespace_table_entry_size", "raft_wal", "raft_log_verifier_enabled",
		"raft_log_verification_interval", "autopilot_upgrade_version", "autopilot_redundancy_zone")
	d.Ignore(known, notYet, "autopilot_reconcile_interval", "autopilot_update_interval")
	d.Ignore(known, "autopilot settings are stored in the cluster: use \"vault operator raft autopilot set-config\"", "autopilot")
	switch kind {
	case "raft", "file", "inmem":
	default:
		return fmt.Errorf("%s: storage %q is not supported: use \"raft\" (this server's own replicated storage). A single node can also use \"file\" or \"inmem\"", body.At, kind)
	}
	err := d.Decode(body, known)
	c.Storage = s
	return err
}

func (d *decoder) retryJoin(s *Storage) settings.Setter {
	return func(f settings.Field) error {
		var j RetryJoin
		known := settings.Setters{
			"leader_api_addr":         settings.BaseURL(&j.LeaderAPIAddr),
			"leader_tls_servername":   settings.Text(&j.LeaderTLSServerName),
			"leader_ca_cert_file":     settings.Text(&j.LeaderCACertFile),
			"leader_client_cert_file": settings.Text(&j.LeaderClientCertFile),
			"leader_client_key_file":  settings.Text(&j.LeaderClientKeyFile),
			"leader_ca_cert":          settings.Text(&j.LeaderCACert),
			"leader_client_cert":      settings.Text(&j.LeaderClientCert),
			"leader_client_key":       settings.Text(&j.LeaderClientKey),
			"auto_join":               settings.Text(&j.AutoJoin),
			"auto_join_scheme":        settings.OneOf(&j.AutoJoinScheme, "http", "https"),
			"auto_join_port":          settings.Count(&j.AutoJoinPort, 1, math.MaxUint16),
		}
		if err := d.Nested(known)(f); err != nil {
			return err
		}
		switch {
		case j.LeaderAPIAddr == "" && j.AutoJoin == "":
			return f.Errorf("leader_api_addr is missing: set it to the address of a node to join, such as https://vault-0.example.com:8200, or set auto_join = \"provider=k8s …\"")
		case j.AutoJoin == "" && (j.AutoJoinScheme != "" || j.AutoJoinPort != 0):
			return f.Errorf("auto_join_scheme and auto_join_port require auto_join")
		case j.LeaderCACert != "" && j.LeaderCACertFile != "":
			return f.Errorf("leader_ca_cert and leader_ca_cert_file cannot both be set: keep one")
		case (j.LeaderClientCertFile == "") != (j.LeaderClientKeyFile == "") || (j.LeaderClientCert == "") != (j.LeaderClientKey == ""):
			return f.Errorf("a client certificate and its private key must be set together")
		}
		if j.AutoJoin != "" {
			if err := join.CheckDiscovery(j.AutoJoin); err != nil {
				return f.Errorf("%w", err)
			}
		}
		s.RetryJoin = append(s.RetryJoin, j)
		return nil
	}
}

func (d *decoder) listener(c *Config, kind string, body *settings.Block) error {
	if kind != "tcp" && kind != "unix" && kind != publicListener {
		return fmt.Errorf("%s: listener %q is not supported: use listener \"tcp\" or \"unix\"", body.At, kind)
	}
	l := newListener()
	l.at = body.At
	known := settings.Setters{
		"address":                                  settings.Address(&l.Address),
		"cluster_address":                          settings.Address(&l.ClusterAddress),
		"tls_disable":                              settings.Boolean(&l.TLS.Disable),
		"tls_cert_file":                            settings.Text(&l.TLS.CertFile),
		"tls_key_file":                             settings.Text(&l.TLS.KeyFile),
		"tls_min_version":                          d.TLSVersion(&l.TLS.MinVersion),
		"tls_max_version":                          d.TLSVersion(&l.TLS.MaxVersion),
		"tls_cipher_suites":                        d.CipherSuites(&l.TLS.CipherSuites),
		"tls_client_ca_file":                       settings.Text(&l.TLS.ClientCAFile),
		"tls_require_and_verify_client_cert":       settings.Boolean(&l.TLS.RequireClientCert),
		"tls_disable_client_certs":                 settings.Boolean(&l.TLS.DisableClientCertPrompt),
		"http_idle_timeout":                        settings.Duration(&l.HTTP.Idle),
		"http_read_header_timeout":                 settings.Duration(&l.HTTP.ReadHeader),
		"http_read_timeout":                        settings.Duration(&l.HTTP.Read),
		"http_write_timeout":                       settings.Duration(&l.HTTP.Write),
		"max_request_size":                         settings.Size(&l.MaxRequestSize),
		"max_request_duration":                     settings.Duration(&l.MaxRequestDuration),
		"max_json_depth":                           settings.Count(&l.JSON.Depth, 0, math.MaxInt32),
		"max_json_string_value_length":             settings.Count(&l.JSON.String, 0, math.MaxInt32),
		"max_json_object_entry_count":              settings.Count(&l.JSON.Entries, 0, math.MaxInt32),
		"max_json_array_element_count":             settings.Count(&l.JSON.Elements, 0, math.MaxInt32),
		"max_json_token":                           settings.Count(&l.JSON.Values, 0, math.MaxInt32),
		"custom_response_headers":                  d.customHeaders(&l),
		"require_request_header":                   settings.Boolean(&l.RequireRequestHeader),
		"disable_unseal_endpoints":                 settings.Boolean(&l.DisableUnseal),
		"disable_unauthed_rekey_endpoints":         l.requireToken(rekeyAccess, &l.UnauthenticatedRekey),
		"disable_unauthed_generate_root_endpoints": l.requireToken(generateRootAccess, &l.UnauthenticatedGenerateRoot),
		"telemetry":                                d.Nested(d.listenerTelemetry(&l)),
		"profiling": d.Nested(settings.Setters{"unauthenticated_pprof_access": settings.Boolean(&l.UnauthenticatedPprof),
			"unauthenticated_in_flight_request_access": settings.Boolean(&l.UnauthenticatedInFlight)}),
		"inflight_requests_logging": d.Nested(settings.Setters{"unauthenticated_in_flight_requests_access": settings.Boolean(&l.UnauthenticatedInFlight)}),
	}
	known["public_address"] = settings.Refused(`it needs listener "public": change this listener's type, or remove the setting`)
	if kind == publicListener {
		known["public_address"] = settings.BaseURL(&l.PublicAddress)
	}
	d.forwardedFor(known, &l.XForwardedFor)
	d.proxyProtocol(known, &l.Proxy)
	// Protection that is asked for and not given is worse than a server that does not start.
	known["chroot_namespace"] = settings.Refused("not supported in this release, so the listener cannot be restricted to a namespace: remove the setting")

	var keyExchanges settings.Field // decoded last, because it depends on the other TLS settings
	known["tls_key_exchange_preferences"] = func(f settings.Field) error {
		keyExchanges = f
		return nil
	}

	d.Ignore(known, notYet, "cors", "redact_addresses", "redact_cluster_name",
		"redact_version", "disable_replication_status_endpoints", "disable_request_limiter", "agent_api")
	d.Ignore(known, nothing, "tls_prefer_server_cipher_suites")
	if kind == "unix" {
		d.unixSettings(known, &l)
	}
	if err := d.Decode(body, known); err != nil {
		return err
	}

	if kind == publicListener && !l.isPublic() {
		return fmt.Errorf("%s: listener: public_address is missing: set it to a URL such as https://vault.example.com", body.At)
	}

	if !l.TLS.Disable {
		allowed, err := d.KeyExchanges(keyExchanges, l.TLS.MaxVersion)
		if err != nil {
			return err
		}
		l.TLS.KeyExchanges = allowed
	}

	c.Listeners = append(c.Listeners, l)
	return nil
}

// newListener is a listener with the documented defaults.
func newListener() Listener {
	return Listener{
		TLS:                ListenerTLS{MinVersion: tls.VersionTLS12},
		HTTP:               HTTPTimeouts{Idle: 5 * time.Minute, ReadHeader: 10 * time.Second, Read: 30 * time.Second},
		XForwardedFor:      XForwardedFor{RejectNotPresent: true, RejectNotAuthorized: true},
		MaxRequestSize:     32 << 20,
		MaxRequestDuration: defaultRequestTime,
	}
}

func (d *decoder) listenerTelemetry(l *Listener) settings.Setters {
	known := settings.Setters{"unauthenticated_metrics_access": settings.Boolean(&l.UnauthenticatedMetrics)}
	known["metrics_only"] = settings.RefusedIfTrue("not supported, so this listener would serve the whole API: remove the listener, or remove the setting to accept that")
	known["disallow_metrics"] = settings.RefusedIfTrue("not supported: remove the setting. Without unauthenticated_metrics_access, only a token with access to sys/metrics can read the metrics")
	return d.Ignore(known, notYet, "add_lease_metrics_namespace_labels", "add_mount_point_rollback_metrics")
}

func (d *decoder) forwardedFor(known settings.Setters, x *XForwardedFor) {
	known["x_forwarded_for_authorized_addrs"] = settings.Networks(&x.Authorized)
	known["x_forwarded_for_hop_skips"] = settings.Count(&x.HopSkips, 0, 1000)
	known["x_forwarded_for_reject_not_present"] = settings.Boolean(&x.RejectNotPresent)
	known["x_forwarded_for_reject_not_authorized"] = settings.Boolean(&x.RejectNotAuthorized)
	d.Ignore(known, notYet, "x_forwarded_for_client_cert_header", "x_forwarded_for_client_cert_header_decoders")
}
