package sealconfig

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

func sealFlag(p map[string]string, name string) (bool, error) {
	value, err := strconv.ParseBool(cmp.Or(p[name], "false"))
	if err != nil {
		return false, fmt.Errorf("%s: must be true or false", name)
	}
	return value, nil
}

// unlessDisallowed hides the environment from a stanza that has disallow_env_vars.
func unlessDisallowed(p map[string]string, _ bool, getenv func(string) string) func(string) string {
	value, _ := ReadSetting("disallow_env_vars", p["disallow_env_vars"]) // openSeal reports the errors
	if disallowed, _ := strconv.ParseBool(value); disallowed {
		return func(string) string { return "" }
	}
	return getenv
}

// pathReference resolves a setting that names a file. It returns the path, not the content, so the seal notices a replaced file.
func pathReference(value string) (string, error) {
	path, ok := strings.CutPrefix(value, "file://")
	switch {
	case ok && path == "": // "" would select the machine's identity
		return "", errors.New("file:// needs a path")
	case ok:
		return path, nil
	}

	content, err := readReference(value)
	return string(content), err
}
