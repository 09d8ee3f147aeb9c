package cli

import (
	"slices"
	"strings"
	"testing"
)

const needsKubernetes = "needs a Kubernetes API server"

// cannotSucceed has the commands whose steps all fail here, with the reason.
var cannotSucceed = map[string]string{
	"strongroom injector":             needsKubernetes,
	"strongroom kubectl adopt":        needsKubernetes,
	"strongroom kubectl diff":         needsKubernetes,
	"strongroom kubectl explain":      needsKubernetes,
	"strongroom kubectl release":      needsKubernetes,
	"strongroom kubectl sync":         needsKubernetes,
	"strongroom tls":                  needsKubernetes,
	"strongroom tls ensure":           needsKubernetes,
	"strongroom-operator check":       needsKubernetes,
	"strongroom-operator crds apply":  needsKubernetes,
	"strongroom operator setup":       "needs the chart's pods, and a cluster in which the doctor finds no problem",
	"strongroom lease renew":          "needs a database or an LDAP server, whose leases are renewable",
	"strongroom plugin reload-status": "always fails",
	"strongroom plugin runtime":       "always fails",
}

func TestEveryCommandHasSteps(t *testing.T) {
	t.Parallel()
	commands := loadRecording(t, "flags")

	hasStep, succeeds, asksForJSON := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, steps := range loadScenarios(t) {
		for _, s := range slices.DeleteFunc(steps, step.isDirective) {
			command := commandOf(s, commands)
			hasStep[command] = true
			if !s.expectsFailure() {
				succeeds[command] = true
				asksForJSON[command] = asksForJSON[command] || strings.Contains(s.line, " -format=json")
			}
		}
	}

	for command, flags := range commands {
		switch {
		case !hasStep[command]:
			t.Errorf("%s has no step: add one to scenarios", command)
		case cannotSucceed[command] != "":
		case !succeeds[command]:
			t.Errorf("%s has no step that succeeds: add one, or give the reason in cannotSucceed", command)
		case hasFormatFlag(flags) && !asksForJSON[command]:
			t.Errorf("%s has no step that succeeds with -format=json: add one", command)
		}
	}

	for command := range cannotSucceed {
		if succeeds[command] || commands[command] == nil {
			t.Errorf("%s succeeds, or was never released: delete it from cannotSucceed", command)
		}
	}
}

func hasFormatFlag(flags []string) bool {
	return slices.ContainsFunc(flags, func(flag string) bool { return flagName(flag) == "-format" })
}

// commandOf returns the longest name of a released command in the step, or "".
func commandOf(s step, commands recording) (found string) {
	line := strings.ReplaceAll(" "+s.line+" ", " vault ", " strongroom ")
	for command := range commands {
		if strings.Contains(line, " "+command+" ") && len(command) > len(found) {
			found = command
		}
	}
	return found
}
