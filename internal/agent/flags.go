package agent

import (
	"errors"
	"flag"
	"strconv"
	"strings"
)

// requestFlags adds the request flags that all other commands accept. The agent must accept them because wrapper scripts pass the
// same flags to every command.
func (o *options) requestFlags(flags *flag.FlagSet) {
	flags.Func("header", "`key=value` header to send with every request to the server; may be repeated", func(s string) error {
		name, value, ok := strings.Cut(s, "=")
		if !ok || name == "" {
			return errors.New("expected key=value")
		}
		if strings.HasPrefix(strings.ToLower(name), "x-vault-") {
			return errors.New("headers that start with X-Vault- are reserved")
		}
		o.headers.Add(name, value)
		return nil
	})

	flags.Func("mfa", "`method:passcode` of a second factor, sent as X-Vault-MFA; may be repeated", func(s string) error {
		o.headers.Add("X-Vault-MFA", s)
		return nil
	})

	onlyIfTrue := func(name, usage string, apply func() error) {
		flags.BoolFunc(name, usage, func(s string) error {
			on, err := strconv.ParseBool(s)
			if err != nil {
				return err
			}
			if !on {
				return nil
			}
			return apply()
		})
	}
	onlyIfTrue("policy-override", "request an override of soft-mandatory Sentinel policies, if the server supports them", func() error {
		o.headers.Set("X-Vault-Policy-Override", "true")
		return nil
	})

	flags.Bool("non-interactive", false, "has no effect: the "+o.name+" never prompts")
	for name, reason := range map[string]string{
		"agent-address": "the " + o.name + " connects to the server at -address",
		"unlock-key":    "the " + o.name + " does not unlock namespaces",
	} {
		flags.Func(name, "has no effect: "+reason, func(string) error {
			o.warnings = append(o.warnings, "-"+name+" has no effect: "+reason)
			return nil
		})
	}

	for _, name := range []string{"output-curl-string", "output-policy"} {
		onlyIfTrue(name, "not supported: this flag applies to a single request, but this command sends many", func() error {
			return errors.New("this flag applies to a single request, but the " + o.name + " sends many: " +
				"use the flag with a command such as vault read")
		})
	}
}
