package patch

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	jsonpatch "github.com/evanphx/json-patch/v5"
)

// patchContainer applies a user's JSON patch to an agent's container. Patches written for Vault's injector expect the startup
// script in the container's args field. Other patches in users' manifests expect the whole command line in the command field.
// patchContainer tries the args layout first, and then the command layout.
func patchContainer(c object, text string) ([]byte, error) {
	steps, err := jsonpatch.DecodePatch([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("invalid JSON patch: %w", err)
	}

	options := jsonpatch.NewApplyOptions()
	options.AccumulatedCopySizeLimit = maxAnnotations // each copy operation can double the container
	apply := func(c object) ([]byte, error) {
		encoded, err := json.Marshal(c)
		if err != nil {
			return nil, err
		}
		return steps.ApplyWithOptions(encoded, options)
	}

	argsLayout, argsErr := apply(c)
	if argsErr == nil && runsScript(argsLayout) {
		return argsLayout, nil
	}
	if commandLayout, err := apply(withoutArgs(c)); err == nil {
		return commandLayout, nil
	}
	return argsLayout, argsErr
}

// runsScript reports whether a container passes a script to a shell. If so, the container's command field ends with a flag such as
// -c, and the first element of args is the script.
func runsScript(container []byte) bool {
	var c struct{ Command, Args []string }
	if err := json.Unmarshal(container, &c); err != nil {
		return false
	}
	if len(c.Command) == 0 || len(c.Args) == 0 {
		return false
	}

	last := c.Command[len(c.Command)-1]
	isScriptFlag := strings.HasPrefix(last, "-") && strings.HasSuffix(last, "c") && !strings.Contains(last, "=")
	return isScriptFlag && !strings.HasPrefix(c.Args[0], "-")
}

// withoutArgs returns the container with its whole command line in the command field. If the pod sets agent-configmap, that
// command line runs the agent directly, without a shell.
func withoutArgs(c object) object {
	script := c["args"].([]string)[0]
	c = maps.Clone(c)
	delete(c, "args")

	c["command"] = []string{"/bin/sh", "-ec", script}
	if flag, ok := strings.CutPrefix(script, startScript+" "); ok {
		c["command"] = []string{"vault", "agent", flag}
	}
	return c
}
