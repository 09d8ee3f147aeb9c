package setup

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/keyshare"
)

// kitFile is the content of the user's recovery-kit.yaml, with Unix line endings.
type kitFile string

// isBlank reports whether the file has only comments, such as a failed run's messages.
func (f kitFile) isBlank() bool {
	for line := range strings.Lines(string(f)) {
		content, _, _ := strings.Cut(line, "#")
		if content := strings.TrimSpace(content); content != "" && content != "---" {
			return false
		}
	}
	return true
}

// secrets returns the data of each recovery Secret, and whether all documents are manifests. It splits them as kubectl does.
// It returns no error, because the parser's might quote a key.
func (f kitFile) secrets() (secrets []map[string]string, valid bool) {
	valid = true
	for _, document := range regexp.MustCompile(`(?m)^---[ \t]*(#.*)?$`).Split(string(f), -1) {
		asJSON, err := yaml.YAMLToJSON([]byte(document))
		if err != nil {
			valid = false
			continue
		}
		if string(asJSON) == "null" { // the document is empty, or has only comments
			continue
		}

		var manifest struct {
			Kind       string
			StringData map[string]string
		}
		if err := json.Unmarshal(asJSON, &manifest); err != nil || manifest.Kind == "" {
			valid = false
			continue
		}

		if _, ok := manifest.StringData["BACKUP_URL"]; ok {
			secrets = append(secrets, manifest.StringData)
		}
	}
	return secrets, valid
}

// keys returns the file's password and shares.
// Those of current take precedence if the file's are missing or truncated, or if the file is another cluster's.
func (f kitFile) keys(current recoveryKit) keyshare.KitKeys {
	if current.Shares != nil && f.hasOtherUnsealKey(current) {
		return current.KitKeys
	}

	keys, _ := keyshare.ParseKitKeys(string(f))
	if strings.HasPrefix(current.Password, keys.Password) {
		keys.Password = current.Password
	}
	if strings.HasPrefix(strings.Join(current.Shares, " "), strings.Join(keys.Shares, " ")) {
		keys.Shares, keys.OtherThreshold = current.Shares, false
	}
	return keys
}

func (f kitFile) hasOtherUnsealKey(current recoveryKit) bool {
	secrets, _ := f.secrets()
	if len(secrets) == 0 {
		return false
	}

	key := secrets[len(secrets)-1]["UNSEAL_KEY"]
	return key != "" && key != current.secret["UNSEAL_KEY"]
}

// problems says why the file cannot serve as the current kit. It names no value.
func (f kitFile) problems(current recoveryKit) []string {
	secrets, valid := f.secrets()
	if !valid {
		return []string{"It is not a valid manifest, so kubectl cannot apply it."}
	}
	if len(secrets) == 0 {
		return []string{"It has no Secret with BACKUP_URL in stringData."}
	}

	var problems []string
	if len(secrets) > 1 {
		problems = append(problems, fmt.Sprintf("It has %d kits, and the last overrides the others.", len(secrets)))
	}

	last := secrets[len(secrets)-1]
	both := maps.Clone(last)
	maps.Copy(both, current.secret)
	for _, name := range cli.SortedKeys(both) {
		value, inFile := last[name]
		want, inCluster := current.secret[name]
		switch {
		case !inFile:
			problems = append(problems, "It lacks "+name+".")
		case !inCluster:
			problems = append(problems, "It has "+name+", which the cluster lacks.")
		case value != want && name == kitCAKey:
			problems = append(problems, "Its TLS_CA differs from the cluster's, and a rewrite drops it. "+
				"If clients still need that CA, follow the doctor's fix instead.")
		case value != want:
			problems = append(problems, "Its "+name+" differs from the cluster's.")
		}
	}

	written, _ := keyshare.ParseKitKeys(string(f))
	if known := f.keys(current); known.Password != written.Password || !slices.Equal(known.Shares, written.Shares) {
		problems = append(problems, "It lacks the password or key shares, which this pod keeps for only an hour.")
	}
	return problems
}

// hasCurrentSteps allows additional lines, such as the user's notes.
func (f kitFile) hasCurrentSteps(current recoveryKit) bool {
	for line := range strings.Lines(current.header + "\n" + clearData) {
		if !strings.Contains(string(f), strings.TrimSpace(line)) {
			return false
		}
	}
	return true
}
