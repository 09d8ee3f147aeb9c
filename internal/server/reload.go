package server

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
)

// reconfigure reloads the configuration on SIGHUP. It applies the audit devices, log level, heartbeat, accepted warnings,
// response headers and, with enable_multiseal, the seals. It logs the other changes, which need a restart.
// An invalid configuration changes nothing.
func (s *running) reconfigure() {
	next, warnings, err := s.opts.Config()
	if err != nil {
		s.logger.Error("cannot use the reloaded configuration; keeping the old configuration", "error", err)
		return
	}
	for _, w := range warnings {
		s.logger.Warn(w)
	}
	switch changed, err := s.audit.Redeclare(next.Audit.Devices); {
	case err != nil:
		s.logger.Error("cannot use the audit devices in the new configuration; keeping the old devices", "error", err)
		next.Audit.Devices = s.config.Audit.Devices
	case changed:
		s.logger.Info("reloaded the audit devices", "devices", len(next.Audit.Devices))
	}
	if next.Log.Level != s.config.Log.Level {
		s.logs.Configure(hclog.LevelFromString(next.Log.Level))
		s.logger.Info("changed the log level", "level", next.Log.Level)
	}
	s.reloadSeals(next.Seals)
	s.reloadHeaders(next.Listeners)
	if other := s.config.differs(next); len(other) > 0 {
		s.logger.Warn("the configuration has changes that take effect when this server is restarted", "settings", other)
	}
	s.config.Audit.Devices, s.config.Log.Level = next.Audit.Devices, next.Log.Level
	s.config.AcceptedWarnings = next.AcceptedWarnings
	s.config.Heartbeat = next.Heartbeat
	s.applied.Store(new(*s.config))
}

// reloadSeals opens the seals again, so that new credentials and keys apply too. A new set of seals then waits for
// consent. Without enable_multiseal a change of seal is a migration, which needs a restart. So does the peer seal.
func (s *running) reloadSeals(next sealconfig.Stanzas) {
	if !next.Multi() {
		return
	}
	isPeer := func(s sealconfig.Stanza) bool { return s.Type == sealconfig.Peer }
	seals := slices.DeleteFunc(slices.Clone(next), isPeer)
	sealconfig.KeepRejectedPINs(s.config.Seals, seals)
	var o unseal.Options
	if err := sealconfig.Open(&o, seals); err != nil {
		s.logger.Error("cannot use the seals in the new configuration; keeping the old seals", "error", err)
		return
	}
	s.node.Unsealer.Reconfigure(o)
	if i := slices.IndexFunc(s.config.Seals, isPeer); i >= 0 {
		seals = append(seals, s.config.Seals[i])
	}
	if !sealconfig.Equal(s.config.Seals, seals) {
		s.logger.Info(`reloaded the seals; "vault operator seals status" shows whether the change needs approval`)
	}
	s.config.Seals = seals
}

// sameListener compares all settings, including those that Sanitized omits.
func sameListener(a, b Listener) bool {
	a.at = b.at
	a.explicit = b.explicit
	return reflect.DeepEqual(a, b)
}

// differs returns the settings in which c and next differ, except for audit devices and the log level.
func (c *Config) differs(next *Config) []string {
	old, now := c.Sanitized(), next.Sanitized()
	old["telemetry"], now["telemetry"] = c.Telemetry, next.Telemetry
	old["trial"], now["trial"] = c.isTrial(), next.isTrial()
	old["snapshot_min_retention"], now["snapshot_min_retention"] = c.minRetention(), next.minRetention()
	old["seals"], now["seals"] = true, sealconfig.Equal(c.Seals, next.Seals)
	old["listeners"], now["listeners"] = true, slices.EqualFunc(c.Listeners, next.Listeners, sameListener)
	maps.DeleteFunc(old, func(name string, value any) bool {
		return name == "audit" || name == "suggested_audit_file" || name == "log_level" || fmt.Sprint(value) == fmt.Sprint(now[name]) // which prints maps in the order of their keys
	})
	return slices.Sorted(maps.Keys(old))
}
