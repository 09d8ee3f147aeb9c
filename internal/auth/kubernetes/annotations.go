package kubernetes

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/kube"
)

// annotationPrefix marks the annotations that become alias metadata. The rest of the annotation's name is the key.
const annotationPrefix = "vault.hashicorp.com/alias-metadata-"

// readAnnotations returns the annotations of a verified service account. A login must fail if they cannot be read, because a deny
// rule whose template has no value is skipped.
func (m *Method) readAnnotations(ctx context.Context, conf *config, version uint64, jwt string, who account) (map[string]string, error) {
	client := m.clientFor(conf, version)
	reviewerJWT, tokenOwner, err := m.reviewer(client, conf, jwt)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, m.timeout)
	defer cancel()
	uid, annotations, err := kube.ServiceAccountAnnotations(ctx, client.Client, string(reviewerJWT), who.Namespace, who.Name)

	statusErr, _ := errors.AsType[*kube.StatusError](err)
	wasDeleted := statusErr != nil && statusErr.Status == http.StatusNotFound
	wasRecreated := err == nil && uid != who.UID
	switch {
	case wasDeleted || wasRecreated:
		return nil, engine.Errorf(engine.Denied, "lookup failed: the token's service account %s/%s was deleted; log in with a new token",
			who.Namespace, who.Name)
	case statusErr != nil && statusErr.Status == http.StatusForbidden:
		return nil, engine.Errorf(tokenOwner.blame(), "lookup failed: use_annotations_as_alias_metadata is set, "+
			"but %s does not let %s read service accounts; %s", conf.Host, tokenOwner, statusErr.Role)
	case errors.Is(err, kube.ErrNotKube):
		return nil, &engine.Error{
			Kind: engine.Upstream,
			Err:  err,
			Text: "lookup failed: " + conf.Host + " did not return the service account; " +
				"check that kubernetes_host is a Kubernetes API server",
		}
	case err != nil:
		return nil, m.explain(conf.Host, tokenOwner, err)
	}
	return annotations, nil
}

// withAnnotations returns a login's metadata plus the annotations that have annotationPrefix. An annotation cannot replace a key of
// the login: whoever can annotate one service account could otherwise get the templated access of another.
func withAnnotations(metadata, annotations map[string]string) (map[string]string, error) {
	merged := maps.Clone(metadata)
	for name, value := range annotations {
		key, ok := strings.CutPrefix(name, annotationPrefix)
		if !ok {
			continue
		}
		if _, reserved := metadata[key]; reserved {
			return nil, engine.Invalidf("the service account has the annotation %s, but the login itself sets the key %q: "+
				"rename the annotation",
				name, key)
		}
		merged[key] = value
	}
	return merged, auth.CheckMetadata("the alias metadata from the service account's annotations", merged)
}
