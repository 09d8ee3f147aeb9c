package sys

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
)

// sanitizedRoutes serve this node's configuration, without secrets
// (https://developer.hashicorp.com/vault/api-docs/system/config-state).
func sanitizedRoutes(config map[string]any) []engine.Route {
	return []engine.Route{{
		Path:     "config/state/sanitized",
		Help:     "Read this node's configuration, without any values that may be secret.",
		RootOnly: true,
		AnyNode:  true,
		Answers:  engine.Answers{engine.Read: engine.TopLevel{Data: sanitizedConfig{}}},
		Read: func(context.Context, *engine.Request) (*engine.Response, error) {
			return &engine.Response{TopLevel: true, Data: config}, nil
		}}}
}

// sanitizedConfig documents what server/sanitized.go generates.
type sanitizedConfig struct {
	APIAddr         string                       `json:"api_addr"`
	ClusterAddr     string                       `json:"cluster_addr"`
	ClusterName     string                       `json:"cluster_name"`
	UI              bool                         `json:"enable_ui"`
	LogLevel        string                       `json:"log_level"`
	LogFormat       string                       `json:"log_format"`
	LogFile         string                       `json:"log_file"`
	PIDFile         string                       `json:"pid_file"`
	DisableMlock    bool                         `json:"disable_mlock"`
	DefaultLeaseTTL int64                        `json:"default_lease_ttl" help:"In seconds."`
	MaxLeaseTTL     int64                        `json:"max_lease_ttl" help:"In seconds."`
	PluginDirectory string                       `json:"plugin_directory"`
	AllowAudit      bool                         `json:"unsafe_allow_api_audit_creation"`
	AuditFile       string                       `json:"suggested_audit_file" help:"Suggested file_path for a file audit device, in one of the audit_directories. Empty if none of those directories was writable when the server started."`
	AllowPrefix     bool                         `json:"allow_audit_log_prefixing"`
	Listeners       []sanitizedListener          `json:"listeners" api:"null"`
	Seals           []sanitizedSeal              `json:"seals"`
	Audit           []sanitizedDevice            `json:"audit" api:"null"`
	Lockouts        map[string]sanitizedLockouts `json:"user_lockout"`
	DisableLockout  bool                         `json:"disable_user_lockout"`
	Declared        int                          `json:"declared_requests"`
	Storage         sanitizedStorage             `json:"storage"`
	Registration    *sanitizedRegistration       `json:"service_registration,omitempty"`
}

type sanitizedListener struct {
	Type   string         `json:"type"`
	Config map[string]any `json:"config"`
}

type sanitizedSeal struct {
	Type     string `json:"type"`
	Disabled bool   `json:"disabled"`
}

type sanitizedDevice struct {
	Type string `json:"type"`
	Path string `json:"path"`
}

type sanitizedLockouts struct {
	Threshold int64 `json:"lockout_threshold"`
	Duration  int64 `json:"lockout_duration" help:"In seconds."`
	Reset     int64 `json:"lockout_counter_reset" help:"In seconds."`
	Disable   bool  `json:"disable_lockout"`
}

type sanitizedStorage struct {
	Type              string `json:"type"`
	RedirectAddr      string `json:"redirect_addr"`
	ClusterAddr       string `json:"cluster_addr"`
	DisableClustering bool   `json:"disable_clustering"`
	NodeID            string `json:"node_id"`
	Path              string `json:"path"`
}

type sanitizedRegistration struct {
	Type string `json:"type"`
}
