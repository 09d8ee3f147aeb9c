package storageimport

import (
	"context"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/storage"
)

func (r *importRun) importTokenRoles(ctx context.Context, ns *oldNamespace, w *batchWriter, prefix string) error {
	return r.eachRecord(prefix, func(name string, value []byte) error {
		old, err := mountimport.Parse(prefix+name, value)
		if err != nil {
			return err
		}

		apiPath := ns.path + "auth/token/roles/" + name
		auth.ImportToken(old.Drop("name"), "period", "period", "explicit_max_ttl", "explicit_max_ttl", "bound_cidrs", "bound_cidrs")
		fields := param.Fields[token.Role]()
		body, unknown := old.RequestBody(fields)
		if len(unknown) > 0 {
			r.report.Alert(apiPath, mountimport.UnknownParameters(unknown))
			return nil
		}

		role, err := decodeTokenRole(fields, body)
		if err != nil {
			r.report.AddLoss(apiPath, "not imported: "+err.Error())
			return nil
		}
		role.NullAliases = string(old["allowed_entity_aliases"]) == "null"

		r.report.Counts["token roles"]++
		return w.runInBatch(ctx, func(tx *storage.Tx) error { return ns.tokens.PutRole(tx, name, role) })
	})
}

func decodeTokenRole(fields []engine.Field, body []byte) (*token.Role, error) {
	data, _, err := engine.Decode(fields, body, nil, nil)
	if err != nil {
		return nil, err
	}
	role, err := param.Decode[token.Role](data)
	if err != nil {
		return nil, err
	}
	return role, role.Complete("")
}
