package admin

import (
	"flag"
	"strconv"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// lockoutFlags say when an auth method locks out who fails to log in.
type lockoutFlags struct {
	threshold       uint
	duration, reset cli.TTL
	disable         bool
}

func (l *lockoutFlags) declare(f *flag.FlagSet) {
	f.UintVar(&l.threshold, "user-lockout-threshold", 0, "Number of failed logins that lock a user out. 0 uses the default of 5. Lockout applies to the approle, ldap and userpass auth methods.")
	f.Var(&l.duration, "user-lockout-duration", "How long a user stays locked out. 0 uses the default of 15m.")
	f.Var(&l.reset, "user-lockout-counter-reset-duration", "Reset a user's count of failed logins when this much time has passed since the last failure. 0 uses the default of 15m.")
	f.BoolVar(&l.disable, "user-lockout-disable", false, "Disable user lockout.")
}

// changes is what was given, or nil.
func (l *lockoutFlags) changes(c *cli.Call) *api.TuneUserLockoutConfigInput {
	var input api.TuneUserLockoutConfigInput
	set := func(flag, value string, field **string) {
		if c.Given(flag) {
			*field = &value
		}
	}
	set("user-lockout-threshold", strconv.FormatUint(uint64(l.threshold), 10), &input.LockoutThreshold)
	set("user-lockout-duration", l.duration.Duration.String(), &input.LockoutDuration)
	set("user-lockout-counter-reset-duration", l.reset.Duration.String(), &input.LockoutCounterResetDuration)
	if c.Given("user-lockout-disable") {
		input.DisableLockout = &l.disable
	}
	if input == (api.TuneUserLockoutConfigInput{}) {
		return nil
	}
	return &input
}
