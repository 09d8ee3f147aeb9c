package storageimport

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/strongroom/strongroom/internal/request/browser"
	"github.com/strongroom/strongroom/internal/storage"
)

// Reasons for not importing a cluster-wide setting.
const (
	reasonClusterWide = "not imported into a namespace, because this setting applies to the whole cluster. Set it in the root namespace"
	reasonAlreadySet  = "not imported: this cluster already has its own value for this setting"
)

func (r *importRun) importCORS(ctx context.Context, ns *oldNamespace, w *batchWriter) error {
	const apiPath = "sys/config/cors"
	var old struct {
		browser.CORS
		Enabled int `json:"enabled"`
	}
	if _, err := r.readJSON(ns.prefix+"sys/config/cors", &old); err != nil {
		return err
	}
	if old.Enabled == 0 {
		return nil
	}

	cors := old.CORS
	cors.Enabled = true
	cors.Headers = slices.DeleteFunc(cors.Headers, func(h string) bool { return slices.Contains(browser.StandardHeaders(), h) })

	return r.importBrowserSetting(ctx, ns, w, apiPath, cors.Check(), func(s *browser.Settings) bool {
		if !s.CORS.Enabled {
			s.CORS = cors
		}
		return slices.Equal(s.CORS.Origins, cors.Origins) && slices.Equal(s.CORS.Headers, cors.Headers)
	})
}

func (r *importRun) importUIHeaders(ctx context.Context, ns *oldNamespace, w *batchWriter) error {
	var old struct{ Headers map[string][]string }
	if _, err := r.readJSON(ns.prefix+"sys/uiconfig", &old); err != nil {
		return err
	}

	for _, name := range slices.Sorted(maps.Keys(old.Headers)) {
		apiPath := "sys/config/ui/headers/" + name
		values := old.Headers[name]
		name = http.CanonicalHeaderKey(name)
		if name == "Content-Security-Policy" {
			r.report.Note(apiPath, "not imported: the header was written for the old web UI, "+
				"and this server's UI has its own content security policy")
			continue
		}

		err := r.importBrowserSetting(ctx, ns, w, apiPath, browser.CheckHeader(name, values), func(s *browser.Settings) bool {
			if s.UI[name] == nil {
				s.UI[name] = values
			}
			return slices.Equal(s.UI[name], values)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// importBrowserSetting imports the setting at apiPath, unless it is invalid. The set function applies the setting, and returns
// false if the cluster already has a different value.
func (r *importRun) importBrowserSetting(
	ctx context.Context, ns *oldNamespace, w *batchWriter, apiPath string, validationErr error, set func(*browser.Settings) bool,
) error {
	if ns.isMovedRoot {
		r.report.AddLoss(apiPath, reasonClusterWide)
		return nil
	}
	if validationErr != nil {
		r.report.AddLoss(apiPath, "not imported: "+validationErr.Error())
		return nil
	}

	setOrReport := func(s *browser.Settings) {
		applied := set(s)
		if !applied {
			r.report.AddLoss(apiPath, reasonAlreadySet)
		}
	}
	return w.runInBatch(ctx, func(tx *storage.Tx) error { return browser.Change(ctx, tx, setOrReport) })
}
