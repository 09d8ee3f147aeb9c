package kube

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// decodeStrict parses one JSON or YAML object of at most limit bytes. It rejects unknown fields, because a misspelled restriction would
// widen access. Scalars such as 1.10 and no stay strings. fields describes out in the error.
func decodeStrict(text string, limit int, out any, fields string) error {
	if len(text) > limit {
		return fmt.Errorf("it is larger than %d bytes", limit)
	}
	if json.Valid([]byte(text)) { // some encoders escape slashes, which the YAML parser refuses; no label or resource has a backslash
		text = strings.ReplaceAll(text, `\/`, "/")
	}

	decoder := yaml.NewDecoder(strings.NewReader(text))
	decoder.KnownFields(true)

	const malformed = "it must be one JSON or YAML object, with "
	if err := decoder.Decode(out); err != nil {
		return errors.New(malformed + fields)
	}
	if err := decoder.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) { // something follows the object
		return errors.New(malformed + fields)
	}
	return nil
}

// ParseSelector parses a namespace LabelSelector. The error for an empty selector suggests listParam, the role's namespace list.
func ParseSelector(text, listParam string) (labels.Selector, error) {
	var in struct {
		Labels      map[string]string                  `yaml:"matchLabels"`
		Expressions []*metav1.LabelSelectorRequirement `yaml:"matchExpressions"`
	}
	if err := decodeStrict(text, 16<<10, &in, "only the fields matchLabels and matchExpressions"); err != nil {
		return nil, err
	}
	if len(in.Labels)+len(in.Expressions) == 0 {
		return nil, fmt.Errorf(`the selector has no matchLabels or matchExpressions (to allow every namespace, set %s="*")`, listParam)
	}

	selector := metav1.LabelSelector{MatchLabels: in.Labels}
	for _, e := range in.Expressions {
		if e == nil {
			return nil, errors.New("matchExpressions has an empty item")
		}
		selector.MatchExpressions = append(selector.MatchExpressions, *e)
	}
	return metav1.LabelSelectorAsSelector(&selector)
}

// Rule is an RBAC PolicyRule.
type Rule struct {
	APIGroups []string `json:"apiGroups,omitempty" yaml:"apiGroups"`
	Resources []string `json:"resources,omitempty" yaml:"resources"`
	// ResourceNames are pointers because the parser would skip a null string, and an empty list allows every name.
	ResourceNames   []*string `json:"resourceNames,omitempty" yaml:"resourceNames"`
	NonResourceURLs []string  `json:"nonResourceURLs,omitempty" yaml:"nonResourceURLs"`
	Verbs           []string  `json:"verbs" yaml:"verbs"`
}

// ParseRules reads an object with a list of rules. It may be the whole manifest of a Role, of which only the rules are used.
func ParseRules(text string) ([]*Rule, error) {
	var in struct {
		Rules      []*Rule   `yaml:"rules"`
		APIVersion string    `yaml:"apiVersion"`
		Kind       string    `yaml:"kind"`
		Metadata   yaml.Node `yaml:"metadata"`
	}
	const fields = "a list of rules. A rule may have only the fields apiGroups, resources, resourceNames, nonResourceURLs and verbs"
	if err := decodeStrict(text, 256<<10, &in, fields); err != nil {
		return nil, err
	}

	for i, r := range in.Rules {
		if r == nil || len(r.Verbs) == 0 {
			return nil, fmt.Errorf("rule %d has no verbs", i+1)
		}
		if slices.Contains(r.ResourceNames, nil) {
			return nil, fmt.Errorf("rule %d has an empty item in resourceNames", i+1)
		}
	}
	return in.Rules, nil
}
