package cli

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Values for flags that do not take any string. Those of specialValues are tried only if a flag takes none of commonValues.
var (
	commonValues  = []string{"2", "2s", "key=value"}
	specialValues = []string{
		"true", "json", "info", "clock", "tls12", "auto-auth", "exclude-raw", "allow-default-globals", "compose", "127.0.0.1", "127.0.0.1:0",
		"a:1=b:2", "a/b", "/path", "http://127.0.0.1:0", "2026-03-01T14:30:00Z", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
	}
)

var (
	listedFlag = regexp.MustCompile(`(?m)^  (-\w[\w-]*)`)
	shortForm  = regexp.MustCompile(`short\s+form\s+is\s+(-\w+)`)
)

// A discovery finds the commands and flags of the release.
type discovery struct {
	*sandbox
	recorded recording // what -record found before
	shared   []string  // the flags of plainCommand
	names    []string  // their names, with the refused ones
	found    func(command string, facts []string)
}

func recordFlags(t *testing.T) {
	var mu sync.Mutex
	released := recording{}

	d := &discovery{sandbox: releasedSandbox(t), recorded: loadRecording(t, "flags")}
	d.names = d.flagNames(t, plainCommand)
	d.shared = d.acceptedFlags(t, plainCommand, d.names)
	d.found = func(command string, facts []string) {
		mu.Lock()
		defer mu.Unlock()
		released[command] = facts
	}

	t.Run("record", func(t *testing.T) { // waits for the parallel visits
		d.visit(t, "strongroom")
		d.visit(t, "strongroom-operator")
	})

	if released[plainCommand] == nil {
		t.Fatal("-record needs all of TestFlags: select no subtest")
	}
	released.save(t, "flags")
}

// flagNames returns the flags that a command may have, or nil if it completes none.
// Completion omits hidden flags and aliases, so it adds those from the help and the recording.
func (d *discovery) flagNames(t *testing.T, command string) []string {
	names := d.complete(t, command+" -")
	if len(names) == 0 {
		return nil
	}

	names = slices.Concat(names, d.names, d.recordedNames(command), allMatches(shortForm, d.run(t, command, "-h").output()))
	return slices.DeleteFunc(names, func(name string) bool { return name == "-help" })
}

func (d *discovery) recordedNames(command string) (names []string) {
	for _, flag := range flagsIn(d.recorded[command]) {
		names = append(names, flagName(flag))
	}
	return names
}

// complete returns the shell completions of a line.
func (d *discovery) complete(t *testing.T, line string) []string {
	if strings.HasPrefix(line, "strongroom-operator") {
		return nil
	}
	return strings.Fields(d.run(t, "env", "COMP_LINE="+line, "strongroom").stdout)
}

func (d *discovery) visit(t *testing.T, command string) {
	names := d.flagNames(t, command)
	if len(names) == 0 { // a group, or a command with its own parser
		help := d.run(t, command, "-h").output()
		names = slices.Concat(allMatches(listedFlag, help), d.names, d.recordedNames(command))

		for _, name := range d.subcommands(t, command, help) {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				d.visit(t, command+" "+name)
			})
		}
	}

	if parsed := d.parse(t, command); parsed.reachedUnknownFlag() {
		d.found(command, append(d.acceptedFlags(t, command, names), parsed.exitFact()))
	}
}

func (d *discovery) subcommands(t *testing.T, command, help string) []string {
	if names := d.complete(t, command+" "); len(names) > 0 {
		return names
	}
	if command == "strongroom kubectl" {
		return allMatches(regexp.MustCompile(`(?m)^  ([a-z-]+) `), help)
	}

	words := strings.Fields(command)
	return allMatches(regexp.MustCompile(`(?m)^(?:Usage:| {6}) (?:\S+ )?`+words[len(words)-1]+` ([a-z][a-z-]*)`), help)
}

// acceptedFlags asks the command's parser about each of names.
func (d *discovery) acceptedFlags(t *testing.T, command string, names []string) (flags []string) {
	hasShared := command != plainCommand && d.parse(t, command, d.shared...).reachedUnknownFlag()
	var shared []string
	if hasShared {
		shared = d.shared
	}

	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if !slices.ContainsFunc(shared, func(flag string) bool { return flagName(flag) == name }) {
			flags = append(flags, d.acceptedForms(t, command, name)...)
		}
	}

	for range flags {
		refused := d.refusedFlag(t, command, slices.Concat(flags, shared))
		if refused == "" {
			break
		}
		flags = slices.DeleteFunc(flags, func(flag string) bool { return flagName(flag) == refused })
	}

	if hasShared {
		return append(flags, sharedFlags)
	}
	return flags
}

// acceptedForms returns the recorded forms of one flag, or nil if the command lacks it.
func (d *discovery) acceptedForms(t *testing.T, command, name string) (forms []string) {
	output := d.run(t, command, name, anyString, unknownFlag).output()
	switch firstMatch(undefinedFlag, output) {
	case name:
		return nil
	case anyString:
		return []string{name}
	case unknownFlag:
		return []string{name + "=" + anyString}
	}
	if strings.Contains(output, "invalid boolean flag") { // the parser itself refuses it
		return nil
	}

	for _, values := range [][]string{commonValues, specialValues} {
		for _, value := range values {
			if d.parse(t, command, name+"="+value).reachedUnknownFlag() {
				forms = append(forms, name+"="+value)
			}
		}
		if len(forms) > 0 {
			return forms
		}
	}

	t.Errorf("add a value for %s %s to specialValues: %s", command, name, output)
	return nil
}

func allMatches(pattern *regexp.Regexp, text string) (found []string) {
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	slices.Sort(found)
	return slices.Compact(found)
}
