package storageimport

import (
	"context"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// registeredPlugin returns the plugin registered under m's mount type, or nil. apiPath names the mount in the report.
func registeredPlugin(ctx context.Context, r *importRun, m *oldMount, apiPath string) (*mount.Plugin, error) {
	id := catalog.ID{Type: catalog.MountType(m.Table == "auth"), Name: m.mountType()}
	e, err := r.Plugins.Get(ctx, r.Store, id)
	if err != nil {
		return nil, err
	}
	if len(e.Versions) == 0 {
		return nil, nil
	}

	p := &mount.Plugin{Version: m.Version, Backend: m.Backend}
	_, registered := e.Find(m.Version)
	pinnedToOther := e.Pinned != "" && e.Pinned != m.Version
	if registered && !pinnedToOther {
		return p, nil
	}

	p.Version, err = r.Plugins.Choose(ctx, r.Store, id, "")
	if err != nil {
		return nil, err
	}
	if m.Version != "" {
		r.report.Note(apiPath, fmt.Sprintf("the old server ran version %s of the %s, and this server runs a different version; "+
			"check that the new version can read the imported data", m.Version, id))
	}
	return p, nil
}

// pluginLease converts the lease of a secret or token into the form needed by the plugin mounted at e.
func pluginLease(e *mount.Entry, old *oldLease) mountimport.Lease {
	l := mountimport.Lease{Path: strings.TrimPrefix(old.Path, e.Path)}
	if s := old.Secret; s != nil {
		l.Internal = s.Internal
		l.TTL, l.MaxTTL = s.TTL, s.MaxTTL
		l.Data = old.Data
		return l
	}

	a := old.Auth
	l.Internal = a.Internal
	l.TTL, l.MaxTTL = a.TTL, a.MaxTTL
	l.Period = a.Period
	l.DisplayName = a.DisplayName
	l.Alias = a.Alias.Name
	for _, group := range a.Groups {
		l.Groups = append(l.Groups, group.Name)
	}
	return l
}

// leaseData returns what the engine of m needs to revoke an imported secret.
func leaseData(m *mount.Mounted, old *oldLease) ([]byte, error) {
	switch importer := m.Engine.(type) {
	case mountimport.LeaseImporter:
		return importer.ImportLease(pluginLease(&m.Entry, old))
	case mountimport.RevocationImporter:
		return importer.ImportRevocation(old.Secret.Internal)
	}
	return nil, fmt.Errorf("leases of a %q mount cannot be imported", m.Entry.Type)
}
