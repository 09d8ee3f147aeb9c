package storageimport

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/quota"
	"github.com/strongroom/strongroom/internal/storage"
)

// oldQuota is a quota as the old server stores it. Durations are nanoseconds.
type oldQuota struct {
	ID, Type, Name, Role string
	Namespace            string `json:"namespace_path"`
	Mount                string `json:"mount_path"`
	Suffix               string `json:"path_suffix"`
	Rate                 float64
	Interval             time.Duration
	BlockInterval        time.Duration `json:"block_interval"`
	Inheritable          bool
	MaxLeases            int64   `json:"max_leases"`
	GroupBy              string  `json:"group_by"`
	SecondaryRate        float64 `json:"secondary_rate"`
}

func (q *oldQuota) rule() quota.Rule {
	path := q.Mount + q.Suffix
	if q.Namespace != namespace.RootID { // q.Namespace is then a namespace path that ends in a slash
		path = q.Namespace + path
	}

	rule := quota.Rule{
		ID:          q.ID,
		Type:        q.Type,
		Name:        strings.ToLower(q.Name),
		Path:        path,
		Role:        q.Role,
		Inheritable: q.Inheritable,
		MaxLeases:   q.MaxLeases,
	}
	if q.Name != rule.Name {
		rule.Spelling = q.Name
	}

	if q.Type == quota.RateLimit {
		rule.Rate = q.Rate
		rule.Interval = q.Interval
		rule.BlockInterval = q.BlockInterval
		rule.GroupBy = q.GroupBy
		rule.SecondaryRate = q.SecondaryRate
		if rule.GroupBy == "" {
			rule.GroupBy = quota.ByIP
		}
		if rule.Interval == 0 {
			rule.Interval = time.Second
		}
	}
	return rule
}

// reportQuotas reports the quotas as not imported. Quotas apply to the whole cluster, so an import into a non-root namespace skips them.
func (r *importRun) reportQuotas() error {
	for key, err := range r.snapshot.ListKeys("sys/quotas/") {
		if err != nil {
			return err
		}
		if strings.Count(key, "/") > 2 { // the record is a quota, and its storage key is also its API path
			r.report.AddLoss(key, reasonClusterWide)
		}
	}
	return r.snapshot.Skip("sys/quotas/")
}

// importQuotas imports the cluster's quotas, which are stored in the root namespace.
func (r *importRun) importQuotas(ctx context.Context, ns *oldNamespace) error {
	if ns.adopted != nil { // not the old root namespace
		return nil
	}
	if ns.isMovedRoot {
		return r.reportQuotas()
	}

	var all []quota.Rule
	for _, kind := range []string{quota.RateLimit, quota.LeaseCount} {
		for key, err := range r.snapshot.ListKeys("sys/quotas/" + kind + "/") {
			if err != nil {
				return err
			}
			var q oldQuota
			if _, err := r.readJSON(key, &q); err != nil {
				return err
			}
			q.Type = kind
			all = append(all, q.rule())
		}
	}

	var config struct {
		Exempt   []string `json:"rate_limit_exempt_paths"`
		Absolute []string `json:"absolute_rate_limit_exempt_paths"`
		Audit    bool     `json:"enable_rate_limit_audit_logging"`
		Headers  bool     `json:"enable_rate_limit_response_headers"`
	}
	configured, err := r.readJSON("sys/quotas/config", &config)
	if err != nil {
		return err
	}
	if !configured && len(all) == 0 {
		return nil
	}
	if err := r.snapshot.Skip("sys/quotas/default_rate_limit_exempt_paths_toggle"); err != nil {
		return err
	}

	tx := storage.Begin(r.store)
	err = quota.Open(ns.id).Change(ctx, tx, func(rules *quota.Rules) error {
		old := quota.Config{
			ExemptPaths:     append(config.Exempt, config.Absolute...),
			AuditLogging:    config.Audit,
			ResponseHeaders: config.Headers,
		}
		switch {
		case !configured:
		case sameJSON(rules.Config, quota.DefaultConfig()):
			rules.Config = old
		case !sameJSON(rules.Config, old):
			r.report.AddLoss("sys/quotas/config", "not imported: this cluster keeps its existing quota settings")
		}

		for _, q := range all {
			r.addQuota(rules, q)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return tx.Commit(ctx)
}

// addQuota adds q to rules, or reports it as lost if an existing quota has its name or path.
func (r *importRun) addQuota(rules *quota.Rules, q quota.Rule) {
	var conflicting string
	if slices.ContainsFunc(rules.All, func(existing quota.Rule) bool { return existing.Type == q.Type && existing.Name == q.Name }) {
		conflicting = q.Name
	} else {
		conflicting = rules.Put(q)
	}
	if conflicting != "" {
		r.report.AddLoss("sys/quotas/"+q.Type+"/"+q.Name,
			"not imported: this cluster's quota "+conflicting+" has the same name or path, and stays in effect")
		return
	}
	r.report.Counts["quotas"]++
}
