package pkihealth

import (
	"cmp"
	"context"
	"fmt"
	"time"
)

func checkAutoTidy(ctx context.Context, r *run) {
	path := r.apiPath("config/auto-tidy")
	config, ok := r.read(ctx, path)
	if !ok {
		return
	}
	if config["enabled"] != true {
		r.report(Informational, path,
			"Auto-tidy is off, so expired certificates pile up. Set enabled=true, tidy_cert_store=true and tidy_revoked_certs=true.")
		return
	}

	for _, name := range []string{"interval_duration", "pause_duration"} {
		value := duration(fmt.Sprint(config[name])).value()
		if status := grade(r.settings, name, func(d duration) bool { return value >= d.value() }); status != OK {
			r.report(status, path, "With %s=%s, auto-tidy may fall behind. Lower this setting.", name, value)
		}
	}
	if len(r.findings) == 0 {
		r.report(OK, path, "Auto-tidy is on.")
	}
}

func checkLastTidy(ctx context.Context, r *run) {
	path := r.apiPath("tidy-status")
	status, ok := r.read(ctx, path)
	if !ok {
		return
	}

	last, err := time.Parse(time.RFC3339, cmp.Or(status.text("time_finished"), status.text("time_started")))
	if err != nil {
		r.report(Critical, path, "No tidy run has been recorded. Start one by writing to %s, or turn on auto-tidy.", r.apiPath("tidy"))
		return
	}

	severity := grade(r.settings, "last_run", func(d duration) bool { return time.Since(last) >= d.value() })
	switch {
	case status.text("state") == "Error":
		r.report(max(severity, Warning), path, "The last tidy failed: %s.", status.text("error"))
	case severity == OK:
		r.report(OK, path, "The last tidy ran on %s.", last.Format(time.DateOnly))
	default:
		r.report(severity, path, "No tidy has run since %s. Start one by writing to %s, or check config/auto-tidy.",
			last.Format(time.DateOnly), r.apiPath("tidy"))
	}
}

func checkCertCount(ctx context.Context, r *run) {
	serials, ok := r.keys(ctx, r.apiPath("certs"))
	if !ok {
		return
	}

	status := grade(r.settings, "count", func(limit int) bool { return len(serials) >= limit })
	if status == OK {
		r.report(OK, r.apiPath("certs"), "Stored certificates: %d.", len(serials))
	} else {
		r.report(status, r.apiPath("certs"), "Stored certificates: %d. "+
			"Run tidy, shorten certificate TTLs, or set no_store=true on roles that issue many certificates.", len(serials))
	}
}
