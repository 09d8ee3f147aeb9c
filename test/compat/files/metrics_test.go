package files_test

import (
	"context"
	"errors"
	"strings"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/strongroom/strongroom/test/helpers/jsonshape"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// metrics describes the scrape of one active node with an audit device, a login, quotas and a snapshot schedule.
func metrics(r *run) {
	r.startServer(`audit "file" "main" { file_path = "$DIR/audit.log" }`)
	r.write("sys/auth/userpass", fields{"type": "userpass"})
	r.write("auth/userpass/users/ann", fields{"password": "correct horse"})
	r.write("auth/userpass/login/ann", fields{"password": "correct horse"})
	token := r.write("auth/token/create", fields{"ttl": "1h"}).Auth.ClientToken
	r.write("auth/token/revoke", fields{"token": token})

	r.write("sys/quotas/rate-limit/slow", fields{"path": "secret/", "rate": 1, "interval": "1h"})
	poll.Until(r, "the quota to refuse a request", func() bool {
		_, err := r.client.Logical().ReadWithContext(r.Context(), "secret/data/app")
		return err != nil
	})

	r.write("sys/quotas/lease-count/one", fields{"path": "auth/userpass/", "max_leases": 1})
	poll.Until(r, "the quota to refuse a login", func() bool {
		_, err := r.client.Logical().WriteWithContext(r.Context(), "auth/userpass/login/ann", fields{"password": "correct horse"})
		return err != nil
	})

	r.write(schedules+"config/nightly", fields{"storage_type": "local", "path_prefix": r.path("backups"), "local_max_space": 1 << 30, "interval": "24h"})
	poll.Until(r, "a snapshot", func() bool {
		url, _ := r.scheduleStatus()["last_snapshot_url"].(string)
		return url != ""
	})

	// Background work adds some metrics. If one never appears, the comparison names it.
	_ = poll.Wait(r.Context(), func(context.Context) error {
		r.facts = nil
		r.describeScrape()
		if len(jsonshape.Lost(r.expected, r.facts)) > 0 {
			return errors.New("metrics are missing")
		}
		return nil
	})
}

func (r *run) describeScrape() {
	response, err := r.client.Logical().ReadRawWithDataWithContext(r.Context(), "sys/metrics", map[string][]string{"format": {"prometheus"}})
	r.check(err)
	defer response.Body.Close()

	parser := expfmt.NewTextParser(model.LegacyValidation)
	families, err := parser.TextToMetricFamilies(response.Body)
	r.check(err)

	for name, family := range families {
		// The names in these groups depend on the Go version and the kernel.
		if group, _, _ := strings.Cut(name, "_"); group == "go" || group == "process" {
			r.fact("%s_* exists", group)
			continue
		}

		// Raft samples these only after it has run for a while.
		if strings.HasPrefix(name, "vault_raft_thread_") || name == "vault_raft_leader_oldestLogAge" {
			continue
		}

		r.fact("%s is a %s", name, strings.ToLower(family.GetType().String()))
		for _, series := range family.GetMetric() {
			for _, label := range series.GetLabel() {
				r.fact("%s has the label %s", name, label.GetName())
			}
			for _, quantile := range series.GetSummary().GetQuantile() {
				r.fact("%s has the quantile %v", name, quantile.GetQuantile())
			}
			for _, bucket := range series.GetHistogram().GetBucket() {
				r.fact("%s has the bucket %v", name, bucket.GetUpperBound())
			}
		}
	}
}
