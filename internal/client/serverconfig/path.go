package serverconfig

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
)

// PolicyPrefix is the path of ACL policies.
const PolicyPrefix = "sys/policies/acl/"

// CleanPath trims the outer slashes of an API path. It refuses a path that a client or server would resolve to another one.
func CleanPath(path string) (string, error) {
	path = strings.Trim(path, "/")
	if strings.ContainsFunc(path, func(r rune) bool { return !unicode.IsPrint(r) || strings.ContainsRune(`?#%\`, r) }) {
		return "", fmt.Errorf(`%q must not contain ?, #, %%, \ or a control character`, path)
	}

	for segment := range strings.SplitSeq(path, "/") {
		if segment == "" || segment == "." || segment == ".." || segment != strings.TrimSpace(segment) {
			return "", fmt.Errorf(
				"%q has an invalid segment: a segment must not be empty, be \".\" or \"..\", or start or end with a space", path)
		}
	}
	return path, nil
}

// CheckConfigPath refuses aliases of a path, so that two resources cannot manage the same object unnoticed.
func CheckConfigPath(path string) error {
	switch {
	case strings.HasPrefix(path, "v1/"):
		return errors.New("specify the path without /v1/")
	case strings.HasPrefix(path, "sys/policy/"):
		return errors.New("use a VaultPolicy to manage an ACL policy")
	case isMount(path) && strings.HasSuffix(path, "/tune"), strings.HasPrefix(path, "sys/mounts/auth/"):
		return errors.New("use the mount's own path (sys/mounts/NAME or sys/auth/NAME), and put the mount's settings in data.config")
	case strings.Contains(path, "/sys/mounts/"), strings.Contains(path, "/sys/auth/"), strings.Contains(path, "/sys/polic"):
		return errors.New("set the Vault namespace in spec.namespace, not in the path")
	}
	return nil
}

// MeansAbsent reports whether a read's error status means that the path does not exist yet.
func MeansAbsent(path string, status int) bool {
	if status == 400 {
		return isMount(path) || strings.HasSuffix(path, "/config/ca")
	}
	return status == 404
}

// BuiltinSchema returns the schema of a policy or mount, which needs no help request.
func BuiltinSchema(path string) (Schema, bool) {
	switch {
	case strings.HasPrefix(path, PolicyPrefix):
		return Schema{Template: "/policies/acl/{name}", Fields: Values{
			"policy": nil, "allow_slashes_in_identity_templates": nil, "allow_wildcards_in_identity_templates": nil,
		}}, true
	case isMount(path):
		return mountSchema(), true
	}
	return Schema{}, false
}
