package server

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/core/gainedrights"
	"github.com/strongroom/strongroom/internal/core/mount"
)

func TestImportsKnowEveryRouteThatGainsARight(t *testing.T) {
	s := startFullServer(t)
	paths := []string{"sys/", "identity/", "auth/token/"}
	for key, kind := range builtin() {
		path := mount.TypeName(key) + "/"
		if kind.Auth {
			path = "auth/" + path
		}
		paths = append(paths, path)
	}

	for _, path := range paths {
		m := s.node.Session().MountAt(t.Context(), "", path)
		known := gainedrights.Routes("", path, m.Entry.Type)

		for _, route := range m.Engine.Routes() {
			folder, _, hasName := strings.Cut(route.Path, "{")
			if !hasName || !route.UpdateCreates() {
				continue
			}

			i := slices.IndexFunc(known, func(r gainedrights.Route) bool { return strings.HasPrefix(r.String(), path+folder+" ") })
			if i < 0 || strings.Contains(known[i].String(), string(route.VaultCreatesWith)) {
				t.Fatalf("%s%s is missing or wrong in %v", path, route.Path, known)
			}
			known = slices.Delete(known, i, i+1)
		}
		if len(known) > 0 {
			t.Errorf("these routes gain nothing: %v", known)
		}
	}
}
