package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/config/crd"
)

const (
	// schemasPath publishes the schemas of the operator's kinds to every authenticated user. Reading the CRDs themselves needs
	// cluster-wide permissions, which an operator with -watch-namespaces lacks.
	schemasPath    = "/openapi/v3/apis/secrets.hashicorp.com/v1beta1"
	schemasTimeout = 30 * time.Second
)

// fieldTree is the part of an OpenAPI schema that decides which fields the API server stores.
type fieldTree struct {
	Properties   map[string]*fieldTree   `json:"properties"`
	Items        *fieldTree              `json:"items"`
	Values       *fieldTree              `json:"additionalProperties"`
	KeepsUnknown bool                    `json:"x-kubernetes-preserve-unknown-fields"`
	Kinds        []struct{ Kind string } `json:"x-kubernetes-group-version-kind"`
}

// UnmarshalJSON also accepts a boolean, which is valid for additionalProperties.
func (s *fieldTree) UnmarshalJSON(data []byte) error {
	if err := json.Unmarshal(data, &s.KeepsUnknown); err == nil {
		return nil
	}

	type plain fieldTree
	return json.Unmarshal(data, (*plain)(s))
}

// droppedBy lists the fields of s that the served schema would drop.
func (s *fieldTree) droppedBy(served *fieldTree, path string) (dropped []string) {
	compare := func(want, have *fieldTree, path string) {
		if want == nil {
			return
		}
		if have != nil {
			dropped = append(dropped, want.droppedBy(have, path)...)
		} else if !served.KeepsUnknown {
			dropped = append(dropped, path)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		compare(s.Properties[name], served.Properties[name], path+"."+name)
	}
	compare(s.Items, served.Items, path+"[]")
	compare(s.Values, served.Values, path+".*")
	return dropped
}

// schemaDiff lists the parts of this version's CRDs that the cluster lacks.
type schemaDiff struct {
	kinds  []string
	fields []string // missing from served kinds, such as VaultSecret.status.secretMAC
}

// err returns nil if nothing is missing.
func (d schemaDiff) err() error {
	const maxListed = 5
	missing := slices.Concat(d.kinds, d.fields)
	if len(missing) == 0 {
		return nil
	}

	text := strings.Join(missing[:min(maxListed, len(missing))], ", ")
	if len(missing) > maxListed {
		text += fmt.Sprintf(" and %d more", len(missing)-maxListed)
	}
	return fmt.Errorf("the cluster's CustomResourceDefinitions lack %s; stop any other operator that installs these CRDs. "+
		"Then either upgrade the Helm release with hooks enabled, or run: strongroom-operator crds apply", text)
}

// schemaChecker compares the schemas that a cluster serves with this version's. It is not safe for concurrent use.
type schemaChecker struct {
	client *http.Client
	url    string
	want   map[string]*fieldTree // by kind
	etag   string                // ETag of the document that last was computed from
	last   schemaDiff
}

func newSchemaChecker(cluster *rest.Config) (*schemaChecker, error) {
	want, err := ownSchemas()
	if err != nil {
		return nil, err
	}

	server, _, err := rest.DefaultServerUrlFor(cluster)
	if err != nil {
		return nil, fmt.Errorf("connect to the cluster: %w", err)
	}
	client, err := rest.HTTPClientFor(cluster)
	if err != nil {
		return nil, fmt.Errorf("connect to the cluster: %w", err)
	}
	return &schemaChecker{client: client, url: server.JoinPath(schemasPath).String(), want: want}, nil
}

// ownSchemas returns the schemas of the embedded CRDs by kind.
func ownSchemas() (map[string]*fieldTree, error) {
	names, err := fs.Glob(crd.Files, "*.yaml")
	if err != nil {
		return nil, err
	}

	schemas := make(map[string]*fieldTree)
	for _, name := range names {
		var definition struct {
			Spec struct {
				Names    struct{ Kind string }
				Versions [1]struct {
					Schema struct{ OpenAPIV3Schema *fieldTree }
				}
			}
		}

		text, err := crd.Files.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if err := yaml.Unmarshal(text, &definition); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		schemas[definition.Spec.Names.Kind] = definition.Spec.Versions[0].Schema.OpenAPIV3Schema
	}
	return schemas, nil
}

// diff reuses the last result if the cluster's schemas are unchanged.
func (c *schemaChecker) diff(ctx context.Context) (schemaDiff, error) {
	ctx, cancel := context.WithTimeout(ctx, schemasTimeout)
	defer cancel()

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.url, nil)
	if err != nil {
		return schemaDiff{}, err
	}
	request.Header.Set("Accept", "application/json")
	if c.etag != "" {
		request.Header.Set("If-None-Match", c.etag)
	}

	response, err := c.client.Do(request)
	if err != nil {
		return schemaDiff{}, fmt.Errorf("cannot check the cluster's CRDs: %w", err)
	}
	defer response.Body.Close()

	var document struct {
		Components struct{ Schemas map[string]*fieldTree }
	}
	switch response.StatusCode {
	case http.StatusNotModified:
		return c.last, nil
	case http.StatusNotFound: // no kind is served
	case http.StatusOK:
		if err := json.NewDecoder(response.Body).Decode(&document); err != nil {
			return schemaDiff{}, fmt.Errorf("cannot check the cluster's CRDs: read %s: %w", schemasPath, err)
		}
	default:
		return schemaDiff{}, fmt.Errorf("cannot check the cluster's CRDs: GET %s: %s; "+
			"the ClusterRole system:discovery must allow this request", schemasPath, response.Status)
	}

	c.etag = response.Header.Get("Etag")
	c.last = compareSchemas(c.want, document.Components.Schemas)
	return c.last, nil
}

// compareSchemas compares the wanted schemas, by kind, with those of an OpenAPI document.
func compareSchemas(want, published map[string]*fieldTree) (d schemaDiff) {
	served := make(map[string]*fieldTree)
	for _, schema := range published {
		if schema != nil && len(schema.Kinds) == 1 {
			served[schema.Kinds[0].Kind] = schema
		}
	}

	for _, kind := range slices.Sorted(maps.Keys(want)) {
		if have := served[kind]; have != nil {
			d.fields = append(d.fields, want[kind].droppedBy(have, kind)...)
		} else {
			d.kinds = append(d.kinds, kind)
		}
	}
	return d
}
