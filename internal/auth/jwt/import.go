package jwt

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/storage"
)

// Import implements mountimport.Importer.
func (m *Method) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	if err := importConfig(ctx, from, into); err != nil {
		return err
	}

	return mountimport.EachRecord(ctx, from, "role/", func(name string, r mountimport.Record) error {
		r.ConvertToSeconds("clock_skew_leeway", "expiration_leeway", "not_before_leeway")
		if r.Text("callback_mode") != "direct" {
			r.Drop("poll_interval")
		}

		// Roles that predate these fields get the defaults of that time.
		for field, oldDefault := range map[string]string{"role_type": typeJWT, "bound_claims_type": "string"} {
			if r.IsBlank(field) {
				r.Set(field, oldDefault)
			}
		}

		return into.Write(ctx, "role/"+name, auth.ImportToken(r,
			"policies", "policies",
			"num_uses", "num_uses",
			"ttl", "ttl",
			"max_ttl", "max_ttl",
			"period", "period",
			"bound_cidrs", "bound_cidrs"))
	})
}

// importConfig stores the configuration without contacting the provider, which may not be reachable from this server yet.
func importConfig(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	value, err := from.Get(configKey)
	if err != nil {
		return err
	}
	if value == nil {
		return nil
	}
	r, err := mountimport.Parse(configKey, value)
	if err != nil {
		return err
	}

	if r.IsBlank("provider_config") {
		r.Drop("provider_config")
	}
	if !r.IsBlank("unsupported_critical_cert_extensions") { // safe to drop, because certificate checks are stricter without this setting
		into.ReportLoss("config", "unsupported_critical_cert_extensions is not supported: "+
			"logins fail if the provider's certificate has an unsupported critical extension")
		r.Drop("unsupported_critical_cert_extensions")
	}

	fields := param.Fields[config]()
	body, unknown := r.RequestBody(fields)
	if len(unknown) > 0 {
		into.Alert("config", mountimport.UnknownParameters(unknown))
		return nil
	}
	d, _, err := engine.Decode(fields, body, nil, nil)
	if err != nil {
		return err
	}

	c, err := given(d)
	if configErr, ok := errors.AsType[*engine.Error](err); ok {
		into.ReportLoss("config", "not imported, so nobody can log in: "+configErr.Error())
		return nil
	}
	if err != nil {
		return err
	}

	return into.Do(ctx, func(_ context.Context, req *engine.Request) error { return storage.PutJSON(req.Storage, configKey, c) })
}
