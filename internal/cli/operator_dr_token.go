package cli

import (
	"flag"
)

// drTokenFlag declares -dr-token, which is ignored: the usual token authorizes the request.
func drTokenFlag(f *flag.FlagSet) {
	f.String("dr-token", "", "Ignored. This flag applies only to Vault Enterprise DR secondaries.")
}

// withDRToken is the setup of a command whose only flag is -dr-token.
func withDRToken(r Request) func(*flag.FlagSet) Action {
	return func(f *flag.FlagSet) Action {
		drTokenFlag(f)
		return r.Action()
	}
}
