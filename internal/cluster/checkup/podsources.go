package checkup

import (
	"crypto/subtle"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/doctor"
)

// source is one use of a Secret or ConfigMap, as charts/vault/templates/_sources.tpl describes it.
type source struct {
	doctor.PodObject
	Dir   string      `json:"dir"`   // an optional volume with the current content
	Mount string      `json:"mount"` // the required volume, if the container receives all keys
	Keys  []sourceKey `json:"keys"`  // otherwise
}

type sourceKey struct {
	Name     string `json:"name"`
	Optional bool   `json:"optional"`

	// A variable and a subPath mount keep the value that the container started with.
	Env  string `json:"env"`
	File string `json:"file"`
}

// checkSources omits what it cannot read, so that the report promises nothing about it.
func checkSources(list string) (objects []doctor.PodObject) {
	var sources []source
	if err := json.Unmarshal([]byte(list), &sources); err != nil {
		return nil
	}

	for _, s := range sources {
		if object, err := s.check(); err == nil {
			objects = append(objects, object)
		}
	}
	return objects
}

// ChangedVariables returns the variables that a restart of the container would change, with their new values.
// It omits a Secret that lacks a required key, because the container could not start with it.
func ChangedVariables(list string) map[string]string {
	var sources []source
	if err := json.Unmarshal([]byte(list), &sources); err != nil {
		return nil
	}

	variables := map[string]string{}
	for _, s := range sources {
		object, err := s.check()
		if err != nil {
			continue
		}

		for _, key := range s.Keys {
			if key.Env != "" && slices.Contains(object.ChangedKeys, key.Name) {
				value, _ := os.ReadFile(filepath.Join(s.Dir, key.Name)) // an optional key may have been removed
				variables[key.Env] = string(value)
			}
		}
	}
	return variables
}

// check compares the source's current keys with those that the container uses. An error means that it cannot tell.
func (s source) check() (doctor.PodObject, error) {
	object := s.PodObject
	present, err := listKeys(s.Dir)
	if err != nil {
		return object, err
	}

	if s.Mount != "" {
		mounted, err := listKeys(s.Mount)
		if err != nil {
			return object, err
		}
		if len(mounted) == 0 {
			return object, errors.New("an empty source looks like a deleted one")
		}

		object.Missing = len(present) == 0
		return object, nil
	}

	if slices.ContainsFunc(s.Keys, sourceKey.wasAbsentAtStart) {
		return object, errors.New("a source that never had the key looks like a deleted one")
	}

	for _, key := range s.Keys {
		if !key.Optional && !slices.Contains(present, key.Name) {
			object.MissingKeys = append(object.MissingKeys, key.Name)
		}
	}
	if len(object.MissingKeys) > 0 {
		object.Missing = len(present) == 0
		return object, nil
	}

	for _, key := range s.Keys {
		changed, err := key.hasChanged(s.Dir)
		if err != nil {
			return object, err
		}
		if changed {
			object.ChangedKeys = append(object.ChangedKeys, key.Name)
		}
	}
	return object, nil
}

// wasAbsentAtStart relies on the kubelet, which mounts an empty directory for a subPath that does not exist.
func (k sourceKey) wasAbsentAtStart() bool {
	info, err := os.Stat(k.File)
	return err == nil && info.IsDir()
}

func (k sourceKey) hasChanged(dir string) (bool, error) {
	if k.Env == "" && k.File == "" {
		return false, nil
	}
	if strings.ContainsAny(k.Env, ".-") { // the container's shell drops such a variable, so a restart would not apply it
		return false, nil
	}

	current, err := os.ReadFile(filepath.Join(dir, k.Name))
	if err != nil && !os.IsNotExist(err) {
		return false, err
	}
	if k.Env != "" {
		return subtle.ConstantTimeCompare(current, []byte(os.Getenv(k.Env))) == 0, nil
	}

	atStart, err := os.ReadFile(k.File)
	return subtle.ConstantTimeCompare(current, atStart) == 0, err
}

// listKeys returns the keys in a volume. The kubelet's own entries begin with two dots, and a directory is a nested mount.
func listKeys(dir string) (keys []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if !entry.IsDir() && !strings.HasPrefix(entry.Name(), "..") {
			keys = append(keys, entry.Name())
		}
	}
	return keys, err
}
