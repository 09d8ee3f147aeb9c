package cli

import "flag"

// refusedFlag is a Vault flag for a feature that Strongroom lacks. Ignoring it would not do what the user asked, so the command fails with
// the reason. The help does not list it.
type refusedFlag struct {
	reason string // the cause and the next step
	isBool bool
	set    bool
}

func RefuseString(f *flag.FlagSet, name, reason string) {
	f.Var(&refusedFlag{reason: reason}, name, "")
}

func RefuseBool(f *flag.FlagSet, name, reason string) {
	f.Var(&refusedFlag{reason: reason, isBool: true}, name, "")
}

func (r *refusedFlag) String() string   { return "" }
func (r *refusedFlag) IsBoolFlag() bool { return r.isBool }

// Set accepts "" and false, which scripts pass when they do not want the feature.
func (r *refusedFlag) Set(text string) (err error) {
	r.set = text != ""
	if r.isBool {
		r.set, err = ParseBool(text)
	}
	return err
}

// checkRefused returns an error if a refused flag is on the command line.
func checkRefused(flags *flag.FlagSet) (err error) {
	flags.Visit(func(f *flag.Flag) {
		if r, ok := f.Value.(*refusedFlag); ok && r.set {
			err = Usagef("Cannot use -%s: %s", f.Name, r.reason)
		}
	})
	return err
}
