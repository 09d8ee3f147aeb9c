package kube

import (
	"context"
	"net/http"
	"net/url"
)

// NamespaceLabels needs the verb get on namespaces. If bearer is "", the client sends its own token.
func (c *Client) NamespaceLabels(ctx context.Context, bearer, name string) (map[string]string, error) {
	var out struct {
		Kind     string `json:"kind"`
		Metadata struct {
			Name   string            `json:"name"`
			Labels map[string]string `json:"labels"`
		} `json:"metadata"`
	}
	err := c.ask(ctx, question{
		method: http.MethodGet,
		path:   "/api/v1/namespaces/" + url.PathEscape(name),
		bearer: bearer,
		limit:  maxPage,
		what:   "read namespaces",
		role:   "give this server's service account a ClusterRole with the verb get on namespaces",
	}, &out)
	if err != nil {
		return out.Metadata.Labels, err
	}

	if out.Kind != "Namespace" || out.Metadata.Name != name { // no labels at all would satisfy NotIn and DoesNotExist
		return out.Metadata.Labels, ErrNotKube
	}
	return out.Metadata.Labels, nil
}
