package mirror

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// source reads a path of the old server. If that refuses, source reports a loss and returns nil, as it does if nothing is there.
func (r *realm) source(ctx context.Context, at string) (map[string]any, error) {
	data, err := read(ctx, r.from, at)
	if err != nil && !broken(err) {
		r.lose(at, "the old server does not give it: "+short(err))
	}
	return data, unless(err)
}

// one copies the named fields of the object at a path, and reports whether the new server has it.
func (r *realm) one(ctx context.Context, at string, only ...string) (bool, error) {
	data, err := r.source(ctx, at)
	if data == nil {
		return false, err
	}
	want := given(data)
	maps.DeleteFunc(want, func(name string, _ any) bool { return !slices.Contains(only, name) })
	return r.put(ctx, at, want), nil
}

// each copies the named fields of all that is listed at a path.
func (r *realm) each(ctx context.Context, at, counted string, only ...string) error {
	names, whole, err := r.names(ctx, at)
	if err != nil {
		return err
	}
	for _, name := range names {
		copied, err := r.one(ctx, at+"/"+name, only...)
		if err != nil {
			return err
		}
		if copied {
			r.count(counted)
		}
	}
	r.prune(ctx, whole, at+"/", names)
	return nil
}

// namedLosses is how many objects of one list are named that cannot be copied: there may be very many certificates.
const namedLosses = 100

// reportAll reports all that is listed at a path as lost.
func (r *realm) reportAll(ctx context.Context, at, reason string) error {
	names, _, err := r.names(ctx, at)
	for i, name := range names {
		if i == namedLosses {
			r.lose(at, fmt.Sprintf("the same is true of %d more", len(names)-i))
			break
		}
		r.lose(at+"/"+name, reason)
	}
	return err
}

// prune deletes what is below prefix on the new server if the old one had it and has it no more. It does nothing unless names are all that the old one has.
func (r *realm) prune(ctx context.Context, whole bool, prefix string, names []string) {
	if !whole {
		return
	}
	for at := range r.gone(prefix, names) {
		r.remove(ctx, at)
	}
}

// remove deletes on the new server what the old one had, and has no more.
func (r *realm) remove(ctx context.Context, at string) {
	if _, err := r.to.Logical().DeleteWithContext(ctx, at); err != nil {
		r.lose(at, "the old server has deleted it, and the new one does not: "+short(err))
		return
	}
	r.wrote()
}

// mfaMethods reports the methods of login MFA.
func (r accessCopy) mfaMethods(ctx context.Context) error {
	return r.reportAll(ctx, "identity/mfa/method", "not copied, because second factors cannot be read: create it again, or import a snapshot")
}

// clusterCopy copies what only the root namespace has.
type clusterCopy struct{ *realm }

// cluster copies the settings of the whole cluster, unless the copy is of a namespace or into one.
func (r clusterCopy) cluster(ctx context.Context) error {
	if r.path != "" || r.from.Namespace() != "" {
		return nil
	}
	if r.to.Namespace() != "" {
		return r.omitted(ctx)
	}
	for _, at := range []string{"sys/quotas/rate-limit", "sys/quotas/lease-count"} {
		if err := r.each(ctx, at, "quotas", "path", "rate", "interval", "block_interval", "role", "inheritable", "max_leases", "group_by", "secondary_rate"); err != nil {
			return err
		}
	}
	if _, err := r.one(ctx, "sys/quotas/config", "enable_rate_limit_audit_logging", "enable_rate_limit_response_headers", "rate_limit_exempt_paths", "absolute_rate_limit_exempt_paths"); err != nil {
		return err
	}
	cors, err := r.source(ctx, "sys/config/cors")
	if err != nil {
		return err
	}
	if flag(cors["enabled"]) {
		r.put(ctx, "sys/config/cors", given(cors))
	} else if cors != nil && r.before("sys/config/cors") != (state{}) {
		r.forget("sys/config/cors")
		r.remove(ctx, "sys/config/cors")
	}
	if err := r.reportAll(ctx, "sys/config/ui/headers", "not copied: set custom_response_headers in the listener's configuration"); err != nil {
		return err
	}
	return r.audit(ctx)
}

// omitted reports the settings of the old cluster, which a namespace of the new one cannot have.
func (r clusterCopy) omitted(ctx context.Context) error {
	const reason = "not copied into a namespace, because it applies to the whole cluster: set it in the root namespace if you need it"
	for _, at := range []string{"sys/quotas/rate-limit", "sys/quotas/lease-count", "sys/config/ui/headers"} {
		if err := r.reportAll(ctx, at, reason); err != nil {
			return err
		}
	}
	for _, setting := range []struct{ at, field string }{
		{"sys/quotas/config", "enable_rate_limit_audit_logging"}, {"sys/quotas/config", "enable_rate_limit_response_headers"},
		{"sys/config/cors", "enabled"}, {"sys/config/auditing/request-headers", "headers"},
	} {
		data, err := r.source(ctx, setting.at)
		if err != nil {
			return err
		}
		if !isZero(data[setting.field]) {
			r.lose(setting.at, reason)
		}
	}
	devices, err := r.source(ctx, "sys/audit")
	for name := range devices {
		r.alert("sys/audit/"+name, "audit devices are not copied: check that the root namespace of the new server has one")
	}
	return err
}

// audit copies the audited headers, and reports the audit devices that the new server lacks.
func (r clusterCopy) audit(ctx context.Context) error {
	const at = "sys/config/auditing/request-headers"
	config, err := r.source(ctx, at)
	if err != nil {
		return err
	}
	have, _ := read(ctx, r.to, at) // if that is refused, so are the writes, which are reported
	for name, settings := range object(config["headers"]) {
		if !same(settings, object(have["headers"])[name]) {
			r.put(ctx, at+"/"+name, object(settings))
		}
	}
	devices, err := r.source(ctx, "sys/audit")
	have, _ = read(ctx, r.to, "sys/audit") // if that is refused, all devices are reported
	for name := range devices {
		if have[name] == nil {
			r.alert("sys/audit/"+name, "audit devices are not copied: enable one on the new server")
		}
	}
	return err
}
