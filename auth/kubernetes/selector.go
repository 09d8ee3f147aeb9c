package kubernetes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"go.yaml.in/yaml/v3"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/kube"
)

const maxSelector = 16 << 10 // bytes

// parseSelector reads a Kubernetes LabelSelector in JSON or YAML. It refuses unknown fields and an empty selector, which would both match
// every namespace. Scalars keep their spelling: "1.10" and "no" are label values, not a number and a boolean.
func parseSelector(text string) (labels.Selector, error) {
	if len(text) > maxSelector {
		return nil, fmt.Errorf("it is over %d bytes", maxSelector)
	}
	var in struct {
		Labels      map[string]string                  `yaml:"matchLabels"`
		Expressions []*metav1.LabelSelectorRequirement `yaml:"matchExpressions"`
	}
	if json.Valid([]byte(text)) { // some encoders escape slashes, which the YAML parser refuses; no label has a backslash
		text = strings.ReplaceAll(text, `\/`, "/")
	}
	decoder := yaml.NewDecoder(strings.NewReader(text))
	decoder.KnownFields(true)
	if decoder.Decode(&in) != nil || !errors.Is(decoder.Decode(new(yaml.Node)), io.EOF) {
		return nil, errors.New("it must be one JSON or YAML object, with no fields but matchLabels and matchExpressions")
	}
	if len(in.Labels)+len(in.Expressions) == 0 {
		return nil, errors.New(`it has no condition (to allow every namespace, set bound_service_account_namespaces="*")`)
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

// checkNamespace refuses a verified service account unless the role lists its namespace, or selects it by its labels.
// The labels are read at every login, also with local_token_verification, so removing one takes effect at once.
func (m *Method) checkNamespace(ctx context.Context, conf *config, version uint64, r *role, jwt string, who account) error {
	if matches(r.Namespaces, who.Namespace) {
		return nil
	}
	selector, err := parseSelector(r.Selector)
	if err != nil { // also if the role has none
		return errNamespace()
	}
	reviewer, whose, err := m.reviewer(conf, jwt)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, m.timeout)
	defer cancel()
	set, err := m.clientFor(conf, version).NamespaceLabels(ctx, string(reviewer), who.Namespace)
	if err != nil {
		return m.explainNamespace(conf.Host, whose, err)
	}
	if !selector.Matches(labels.Set(set)) {
		return errNamespace()
	}
	return nil
}

func errNamespace() error { return engine.Errorf(engine.Denied, "namespace not authorized") }

// explainNamespace is explain for a failed read of a namespace.
func (m *Method) explainNamespace(host string, w whose, err error) error {
	refused, _ := errors.AsType[*kube.StatusError](err)
	switch {
	case refused != nil && refused.Status == http.StatusNotFound:
		return errNamespace()
	case refused != nil && refused.Status == http.StatusForbidden:
		return engine.Errorf(w.blame(), "lookup failed: the role has a namespace selector, but %s does not let %s read namespaces; %s", host, w, refused.Role)
	case errors.Is(err, kube.ErrNotKube):
		return &engine.Error{Kind: engine.Upstream, Err: err, Text: "lookup failed: " + host + " did not return the namespace; check that kubernetes_host is a Kubernetes API server"}
	}
	return m.explain(host, w, err)
}
