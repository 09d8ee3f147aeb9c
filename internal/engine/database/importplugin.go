package database

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// importPluginConnection is importConnection for an external plugin, which it does not start.
// r holds this server's parameters, and details holds the plugin's.
func (b *backend) importPluginConnection(
	ctx context.Context, into mountimport.Target, name string, r mountimport.Record, details json.RawMessage,
) (stored bool, err error) {
	path := "config/" + name
	body, unknown := r.RequestBody(commonFields())
	if len(unknown) > 0 {
		into.Alert(path, mountimport.UnknownParameters(unknown))
		return false, nil
	}

	c, err := b.decodePluginConnection(ctx, name, body)
	if engine.KindOf(err) == engine.Invalid {
		into.ReportLoss(path, fmt.Sprintf("not imported: %v. "+
			"Without %s, the connection's roles are not imported either, and its leases cannot be revoked",
			err, describePlugin(r.Text("plugin_name"), r.Text("plugin_version"))))
		return false, nil
	}
	if err != nil {
		return false, err
	}

	var given map[string]any
	if len(details) > 0 {
		if err := json.Unmarshal(details, &given); err != nil {
			return false, mountimport.Malformed("the stored connection %s", name)
		}
	}

	config := map[string]any{} // given may be nil
	maps.Copy(config, given)
	c.setPluginConfig(config)
	return true, into.Do(ctx, func(_ context.Context, req *engine.Request) error { return c.save(req.Storage) })
}

// decodePluginConnection returns a new connection with the server's own parameters from a request body.
func (b *backend) decodePluginConnection(ctx context.Context, name string, body []byte) (*connection, error) {
	d, _, err := engine.Decode(commonFields(), body, nil, nil)
	if err != nil {
		return nil, err
	}

	c := &connection{name: name, AllowedRoles: []string{}}
	if err := c.readPlugin(ctx, b.plugins, d); err != nil {
		return nil, err
	}
	return c, nil
}

func describePlugin(name, version string) string {
	if version == "" {
		return fmt.Sprintf("the database plugin %q", name)
	}
	return fmt.Sprintf("version %s of the database plugin %q", version, name)
}
