package server

import "flag"

// acceptClientFlags adds the flags that Vault accepts with every command. They configure a client, so the server only warns about them.
func (o *Options) acceptClientFlags(flags *flag.FlagSet) {
	ignore := func(name string) func(string) error {
		return func(string) error {
			o.ignored = append(o.ignored, "-"+name+" has no effect: it applies only to commands that send requests to a server")
			return nil
		}
	}

	valueFlags := []string{
		"address", "agent-address", "ca-cert", "ca-path", "client-cert", "client-key", "header", "mfa", "namespace", "ns",
		"tls-server-name", "unlock-key", "wrap-ttl",
	}
	for _, name := range valueFlags {
		flags.Func(name, "", ignore(name))
	}

	boolFlags := []string{
		"disable-redirects", "non-interactive", "output-curl-string", "output-policy", "policy-override", "tls-skip-verify",
	}
	for _, name := range boolFlags {
		flags.BoolFunc(name, "", ignore(name))
	}
}
