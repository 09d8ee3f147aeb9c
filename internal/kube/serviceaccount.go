package kube

import (
	"context"
	"net/http"
	"net/url"
)

// ServiceAccountAnnotations also returns the account's UID. If bearer is "", the client sends its own token.
func ServiceAccountAnnotations(
	ctx context.Context, c *Client, bearer, namespace, name string,
) (uid string, annotations map[string]string, err error) {
	var out struct {
		Kind     string `json:"kind"`
		Metadata struct {
			UID         string            `json:"uid"`
			Annotations map[string]string `json:"annotations"`
		} `json:"metadata"`
	}
	err = c.ask(ctx, question{
		method: http.MethodGet,
		path:   "/api/v1/namespaces/" + url.PathEscape(namespace) + "/serviceaccounts/" + url.PathEscape(name),
		bearer: bearer,
		limit:  maxPage,
		what:   "read service accounts",
		role:   "give that token's service account a ClusterRole with the verb get on serviceaccounts",
	}, &out)
	if err != nil {
		return out.Metadata.UID, out.Metadata.Annotations, err
	}

	if out.Kind != "ServiceAccount" {
		return out.Metadata.UID, out.Metadata.Annotations, ErrNotKube
	}
	return out.Metadata.UID, out.Metadata.Annotations, nil
}
