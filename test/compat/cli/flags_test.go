package cli

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A flag is recorded as "-name" if it takes no value, and otherwise as "-name=VALUE" for each kind of value that it takes.
const (
	anyString   = "-text" // starts with a hyphen, so that a parser fails if it expects no value
	unknownFlag = "-no-such-flag"

	plainCommand = "strongroom operator seal" // has only the flags that all client commands share
	sharedFlags  = "the flags of " + plainCommand
)

// undefinedFlag and refusal match the errors of Go's flag package, and of our flags that are parsed only to be refused.
var (
	undefinedFlag = regexp.MustCompile(`not defined: (-[\w-]+)`)
	refusal       = regexp.MustCompile(`(?m)^(?:Cannot use|Error:) (-[\w-]+): `)
)

func TestFlags(t *testing.T) {
	if *record {
		recordFlags(t)
	}
	t.Parallel()

	released := loadRecording(t, "flags")
	s := currentSandbox(t)
	for command := range released {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			checkFlags(t, s, released, command)
		})
	}
}

func checkFlags(t *testing.T, s *sandbox, released recording, command string) {
	facts := released[command]
	flags := flagsIn(facts)
	if slices.Contains(facts, sharedFlags) {
		flags = append(flags, flagsIn(released[plainCommand])...)
	}

	parsed := s.parse(t, command, flags...)
	if !parsed.reachedUnknownFlag() {
		if bare := s.parse(t, command); !bare.reachedUnknownFlag() {
			t.Fatalf("the release had the command %q:\n%s", command, bare.output())
		}
		for _, flag := range flags {
			if !s.parse(t, command, flag).reachedUnknownFlag() {
				t.Errorf("the release accepted %s %s", command, flag)
			}
		}
		t.Fatalf("%s rejects its released flags:\n%s", command, parsed.output())
	}

	if !slices.Contains(facts, parsed.exitFact()) {
		t.Errorf("%s %s exits with %d, unlike in the release", command, unknownFlag, parsed.code)
	}
	if refused := s.refusedFlag(t, command, flags); refused != "" {
		t.Errorf("the release accepted %s %s, which is now refused", command, refused)
	}
}

func flagsIn(facts []string) []string {
	return slices.DeleteFunc(slices.Clone(facts), func(fact string) bool { return !strings.HasPrefix(fact, "-") })
}

// parse passes flags to a command. An unknown flag follows them, so that the command does not run.
func (s *sandbox) parse(t *testing.T, command string, flags ...string) result {
	// A string flag follows each boolean one. If that takes a value now, it consumes the name, and the string is an error.
	var guard []string
	for _, flag := range flags {
		if name, isString := strings.CutSuffix(flag, "="+anyString); isString {
			guard = []string{name, anyString}
		}
	}

	var args []string
	for _, flag := range flags {
		if name, value, takesValue := strings.Cut(flag, "="); takesValue {
			args = append(args, flag, name, value)
		} else {
			args = slices.Concat(args, []string{flag}, guard)
		}
	}
	return s.run(t, command, append(args, unknownFlag, anyString)...)
}

func (r result) reachedUnknownFlag() bool {
	return firstMatch(undefinedFlag, r.output()) == unknownFlag
}

// refusedFlag returns one of flags that the command parses and then refuses, or "".
func (s *sandbox) refusedFlag(t *testing.T, command string, flags []string) string {
	var usageError string // is detected after the refusals, and keeps the command from running
	switch {
	case command == "strongroom server":
		usageError = "unexpected"
	case slices.Contains(flags, "-header=key=value"):
		usageError = "-header=X-Vault-Reserved=1"
	default:
		return ""
	}
	return firstMatch(refusal, s.run(t, command, append(slices.Clone(flags), usageError)...).output())
}

func flagName(flag string) string {
	name, _, _ := strings.Cut(flag, "=")
	return name
}

func firstMatch(pattern *regexp.Regexp, text string) string {
	if match := pattern.FindStringSubmatch(text); match != nil {
		return match[1]
	}
	return ""
}

func TestChangedFlagsAreDetected(t *testing.T) {
	s := currentSandbox(t)
	for _, c := range []struct{ change, command, flags string }{
		{"removed command", "strongroom kv removed", ""},
		{"removed flag", "strongroom kv get", "-removed -mount=-text"},
		{"needs a value", "strongroom kv get", "-field -non-interactive -mount=-text"},
		{"needs a value", "strongroom kubectl explain", "-kind -login -n=-text"},
		{"takes no value", "strongroom agent", "-exit-after-auth=-text"},
		{"takes another type", "strongroom-operator", "-shards=2s"},
	} {
		if s.parse(t, c.command, strings.Fields(c.flags)...).reachedUnknownFlag() {
			t.Errorf("undetected: %+v", c)
		}
	}

	for command, flag := range map[string]string{"strongroom server": "-recovery", "strongroom operator init": "-consul-auto"} {
		if s.refusedFlag(t, command, []string{flag, "-header=key=value"}) != flag {
			t.Errorf("the pattern refusal does not match the error of %s %s", command, flag)
		}
	}
}

func TestEveryBinaryIsChecked(t *testing.T) {
	entries, err := os.ReadDir("../../../cmd")
	check(t, err)

	var names []string
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	if want := []string{"strongroom", "strongroom-kms-pkcs11", "strongroom-operator"}; !slices.Equal(names, want) {
		t.Errorf("cmd has %s, but this package knows %s: keep a released binary, and add a new one to recordFlags", names, want)
	}
}
