package server

import (
	"errors"
	"net"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/declare"
	"github.com/strongroom/strongroom/internal/settings"
)

// initialize decodes initialize "NAME" { request "NAME" { … } }. Neither a warning nor an error shows what data holds.
func (d *decoder) initialize(c *Config, stanza string, body *settings.Block) error {
	var errs []error
	for _, f := range body.Fields {
		if f.Name != "request" {
			errs = append(errs, f.Errorf("an initialize stanza can contain only request \"NAME\" { … } blocks"))
			continue
		}
		errs = append(errs, settings.Labelled("name", func(name string, body *settings.Block) error {
			return d.declared(c, stanza, name, body)
		})(f))
	}
	return errors.Join(errs...)
}

func (d *decoder) declared(c *Config, stanza, name string, body *settings.Block) error {
	r := declare.Request{Stanza: stanza, Name: name, At: body.At.String()}
	plain := func(to *any) settings.Setter {
		return func(f settings.Field) error {
			switch value := f.Value.(type) {
			case string:
				*to = value
			case *settings.Block:
				m := map[string]any{}
				for _, inner := range value.Fields {
					switch v := inner.Value.(type) {
					case string:
						m[inner.Name] = v
					case []string:
						var list []any
						for _, text := range v {
							list = append(list, text)
						}
						m[inner.Name] = list
					default:
						return inner.Errorf("expected a single value or a list")
					}
				}
				*to = m
			default:
				return f.Errorf("expected a single value or { eval_source = … }")
			}
			return nil
		}
	}
	known := settings.Setters{"operation": plain(&r.Operation), "path": plain(&r.Path), "token": plain(&r.Token), "allow_failure": plain(&r.AllowFailure),
		"data": func(f settings.Field) error {
			t, ok := f.Value.(settings.Tree)
			if !ok {
				return f.Errorf("expected a map: data = { … }")
			}
			r.Data = t.Value
			return nil
		}}
	for _, f := range body.Fields {
		if _, ok := known[f.Name]; !ok {
			return f.Errorf("a request supports only operation, path, token, data and allow_failure")
		}
	}
	if err := d.Decode(body, known); err != nil {
		return err
	}
	if c.Declared == nil {
		c.Declared = new(declare.Plan)
	}
	return c.Declared.Add(r)
}

// founder says whether this node is the one to found a cluster that initializes itself: it stands alone, or is what the first retry_join names, or,
// where pods are found by auto_join, it is the first of them. So at most one node of a cluster is.
func (c *Config) founder() bool {
	if len(c.Storage.RetryJoin) == 0 {
		return true
	}
	first := c.Storage.RetryJoin[0]
	if first.AutoJoin != "" {
		return strings.HasSuffix(c.Storage.PodName, "-0")
	}
	named, err := url.Parse(first.LeaderAPIAddr)
	if err != nil {
		return false
	}
	api, err := url.Parse(c.APIAddr)
	if err == nil && api.Host == named.Host {
		return true
	}
	// In Kubernetes api_addr is the pod's IP address, cluster_addr the pod's name.
	own, err := url.Parse(c.ClusterAddr)
	return err == nil && own.Hostname() == named.Hostname() && net.ParseIP(named.Hostname()) == nil && named.Hostname() != "localhost"
}
