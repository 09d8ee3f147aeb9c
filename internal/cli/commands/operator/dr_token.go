package operator

import (
	"flag"

	"github.com/strongroom/strongroom/internal/cli"
)

// drTokenFlag declares -dr-token, which is ignored: the usual token authorizes the request.
func drTokenFlag(f *flag.FlagSet) {
	f.String("dr-token", "", "Ignored. This flag applies only to Vault Enterprise DR secondaries.")
}

// withDRToken is the setup of a command whose only flag is -dr-token.
func withDRToken(r cli.Request) func(*flag.FlagSet) cli.Action {
	return func(f *flag.FlagSet) cli.Action {
		drTokenFlag(f)
		return r.Action()
	}
}
