package server

import (
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/request/browser"
	"github.com/strongroom/strongroom/internal/server/httpapi"
	"github.com/strongroom/strongroom/internal/settings"
)

var statusKey = regexp.MustCompile(`^(default|[1-5](xx|\d\d))$`)

// customHeaders decodes custom_response_headers. An invalid entry only causes a warning, because releases that ignored
// the block started with any content.
func (d *decoder) customHeaders(l *Listener) settings.Setter {
	return func(f settings.Field) error {
		if l.Headers == nil {
			l.Headers = httpapi.CustomHeaders{}
		}

		for _, status := range d.headerFields(f) {
			key := strings.ToLower(status.Name)
			if !statusKey.MatchString(key) {
				d.skipHeader(status, `use "default", a status such as "404", or a class such as "4xx"`)
				continue
			}
			if l.Headers[key] == nil {
				l.Headers[key] = http.Header{}
			}

			for _, header := range d.headerFields(status) {
				if err := addCustomHeader(l.Headers[key], header); err != nil {
					d.skipHeader(header, err.Error())
				}
			}
		}
		return nil
	}
}

func (d *decoder) headerFields(f settings.Field) []settings.Field {
	block, ok := f.Value.(*settings.Block)
	if !ok {
		d.skipHeader(f, `write custom_response_headers { "default" = { "NAME" = ["VALUE"] } }`)
		return nil
	}
	return block.Fields
}

func (d *decoder) skipHeader(f settings.Field, reason string) {
	d.Warnf("custom_response_headers: %q at %s has no effect: %s", f.Name, f.At, reason)
}

// addCustomHeader joins the field's values with semicolons, as Vault does.
func addCustomHeader(to http.Header, f settings.Field) error {
	values, _ := f.Value.([]string)
	if single, ok := f.Value.(string); ok {
		values = []string{single}
	}

	var parts []string
	for _, value := range values {
		if part := strings.TrimSpace(value); part != "" {
			parts = append(parts, part)
		}
	}
	if len(parts) == 0 {
		return errors.New("set it to a list with at least one value")
	}

	value := strings.Join(parts, "; ")
	if err := browser.CheckHeader(f.Name, []string{value}); err != nil {
		return err
	}
	if to.Get(f.Name) != "" {
		return errors.New("the header is already set for this status; put all its values in one list")
	}

	to.Set(f.Name, value)
	return nil
}

// withCustomHeaders adds the current headers of the listener at index to the responses of next.
func (s *running) withCustomHeaders(index int, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.applied.Load().Listeners[index].Headers.Serve(next, w, r)
	})
}

// reloadHeaders gives each listener the headers that next has for its address.
func (s *running) reloadHeaders(next []Listener) {
	listeners := slices.Clone(s.config.Listeners) // requests still read the old slice
	for i, l := range listeners {
		match := slices.IndexFunc(next, func(other Listener) bool { return other.Address == l.Address })
		if match >= 0 {
			listeners[i].Headers = next[match].Headers
		}
	}
	s.config.Listeners = listeners
}
