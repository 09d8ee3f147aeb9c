package server

import (
	"fmt"
	"math"
	"slices"

	"github.com/strongroom/strongroom/internal/core/lockout"
	"github.com/strongroom/strongroom/internal/settings"
)

// userLockout decodes user_lockout "NAME" { … } (developer.hashicorp.com/vault/docs/configuration/user-lockout).
func (d *decoder) userLockout(c *Config, kind string, body *settings.Block) error {
	if !slices.Contains([]string{"all", "userpass", "ldap", "approle"}, kind) {
		return fmt.Errorf("%s: user_lockout %q: the name must be all, userpass, ldap or approle, because no other auth method counts failed logins", body.At, kind)
	}
	var l lockout.Config
	err := d.Decode(body, settings.Setters{
		"lockout_threshold":     settings.Count(&l.Threshold, 1, math.MaxInt32),
		"lockout_duration":      settings.Duration(&l.Duration),
		"lockout_counter_reset": settings.Duration(&l.Reset),
		"disable_lockout":       settings.Boolean(&l.Disabled),
	})
	if c.Lockout.Types == nil {
		c.Lockout.Types = map[string]lockout.Config{}
	}
	c.Lockout.Types[kind] = l
	return err
}
