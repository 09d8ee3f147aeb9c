package pki

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// tidyPlace is the record of the clean-up that runs, or ran last.
	tidyPlace = "tidy"
	// tidyBatch is how many records one step of a clean-up looks at; steps follow each
	// other by the due index, about one a second, so that no request waits for them.
	tidyBatch = 500
	dueTidy   = "tidy"      // in the due index: the next step
	dueAuto   = "auto-tidy" // in the due index: the next clean-up by itself
)

// tidyConfig is what a clean-up removes. Times are in seconds.
type tidyConfig struct {
	Certs        bool  `json:"tidy_cert_store"`
	Revoked      bool  `json:"tidy_revoked_certs"`
	Issuers      bool  `json:"tidy_expired_issuers"`
	Buffer       int64 `json:"safety_buffer"`        // after a certificate's end
	IssuerBuffer int64 `json:"issuer_safety_buffer"` // after an issuer's
	Pause        int64 `json:"pause_duration"`       // between steps
	// PauseNanos is what pause_duration has beyond whole seconds. It is only read back, because steps are a second apart anyway.
	PauseNanos int64 `json:"pause_nanoseconds,omitempty"`
}

// autoTidy is the clean-up that happens by itself.
type autoTidy struct {
	tidyConfig
	Enabled  bool  `json:"enabled"`
	Interval int64 `json:"interval_duration"` // seconds
	// Inert has the inertTidySettings that differ from their defaults: true, or a number of seconds.
	Inert map[string]any `json:"inert,omitempty"`
}

// tidyRun is a clean-up. It is what the next step goes on from, on whatever node.
type tidyRun struct {
	tidyConfig
	State      string `json:"state"` // Inactive, Running, Finished, Error, Cancelled
	Phase      int    `json:"phase"` // of phases
	After      string `json:"after,omitempty"`
	Seen       int64  `json:"seen"` // records that the phase has looked at
	CertCount  int64  `json:"cert_store_deleted_count"`
	RevokedN   int64  `json:"revoked_cert_deleted_count"`
	IssuerN    int64  `json:"issuer_deleted_count"`
	Started    int64  `json:"started"` // Unix, seconds
	Finished   int64  `json:"finished,omitempty"`
	Error      string `json:"error,omitempty"`
	Automatic  bool   `json:"automatic,omitempty"`
	LastAuto   int64  `json:"last_auto_tidy_finished,omitempty"`
	DueAt      int64  `json:"due,omitempty"`      // of the next step
	AutoDueAt  int64  `json:"auto_due,omitempty"` // of the next clean-up by itself
	NewNumbers bool   `json:"new_numbers,omitempty"`
}

const running = "Running"

// tidyFields are the parameters of a clean-up.
func tidyFields() []engine.Field {
	no := func(name string) engine.Field {
		return engine.Field{Name: name, Type: engine.Bool, Help: "Without effect: this server does not store the data that this option would remove."}
	}
	return []engine.Field{
		{Name: "tidy_cert_store", Type: engine.Bool, Help: "Remove certificates that have expired."},
		{Name: "tidy_revoked_certs", Type: engine.Bool, Help: "Remove the revocation records of expired certificates."},
		{Name: "tidy_expired_issuers", Type: engine.Bool, Help: "Remove expired issuers. The default issuer and all keys are kept."},
		{Name: "safety_buffer", Type: engine.Duration, Default: 72 * time.Hour, Help: "How long to keep certificates and revocation records after they expire."},
		{Name: "issuer_safety_buffer", Type: engine.Duration, Default: 8760 * time.Hour, Help: "How long to keep issuers after they expire."},
		{Name: "pause_duration", Type: engine.Duration, Help: fmt.Sprintf("How long to pause after each batch of %d records.", tidyBatch)},
		{Name: "tidy_revocation_list", Type: engine.Bool, Of: "tidy_revoked_certs", Help: "Old name of tidy_revoked_certs."},
		no("tidy_revoked_cert_issuer_associations"), no("tidy_move_legacy_ca_bundle"), no("tidy_revocation_queue"),
		no("tidy_cross_cluster_revoked_certs"), {Name: "tidy_acme", Type: engine.Bool, Help: "Without effect: ACME orders and accounts are removed automatically."},
		no("tidy_cert_metadata"), no("tidy_cmpv2_nonce_store"),
		{Name: "revocation_queue_safety_buffer", Type: engine.Duration, Help: "Without effect."}, {Name: "acme_account_safety_buffer", Type: engine.Duration, Help: "Without effect: idle accounts are always deleted after 90 days."},
	}
}

// tidying deletes what is over, when it is asked to or by itself.
type tidying struct {
	configs *configStore
	issuers *issuerStore
	lists   *revocationLists
	logger  hclog.Logger
}

// tidyRoutes clean up.
func (h *tidying) routes() []engine.Route {
	auto := append([]engine.Field{
		{Name: "enabled", Type: engine.Bool, Help: "Run tidy automatically."},
		{Name: "interval_duration", Type: engine.Duration, Help: "Time between automatic tidy runs. The default is 12h."},
		{Name: "min_startup_backoff_duration", Type: engine.Duration, Help: "Without effect: auto-tidy keeps its schedule across restarts, so it needs no startup delay."},
		{Name: "max_startup_backoff_duration", Type: engine.Duration, Help: "Without effect: auto-tidy keeps its schedule across restarts, so it needs no startup delay."},
		{Name: "maintain_stored_certificate_counts", Type: engine.Bool, Help: "Not supported: this server does not count certificates."},
		{Name: "publish_stored_certificate_count_metrics", Type: engine.Bool, Help: "Not supported: this server does not count certificates."}}, tidyFields()...)
	return []engine.Route{
		{Path: "tidy", Help: "Start a tidy, which removes expired data.", Fields: tidyFields(), Answers: engine.Answers{engine.Update: engine.Accepted{}}, Write: startTidy},
		{Path: "tidy-status", Help: "Status of the running or most recent tidy.", Answers: engine.Answers{engine.Read: tidyInfo{}}, Read: tidyStatus},
		{Path: "tidy-cancel", Help: "Cancel the running tidy.", Answers: engine.Answers{engine.Update: tidyInfo{}}, Write: h.cancelTidy},
		{Path: "config/auto-tidy", Help: "Settings for automatic tidy.", Fields: auto, Answers: engine.Answers{engine.Read: autoTidyInfo{}, engine.Update: autoTidyInfo{}}, Read: h.readAutoTidy, Write: writeAutoTidy},
	}
}

// edit sets what d gives; with all everything.
func (t *tidyConfig) edit(d engine.Data, all bool) error {
	for name, at := range map[string]*bool{"tidy_cert_store": &t.Certs, "tidy_revoked_certs": &t.Revoked, "tidy_expired_issuers": &t.Issuers} {
		if all || d.Has(name) {
			*at = d.Bool(name)
		}
	}
	t.Revoked = t.Revoked || d.Bool("tidy_revocation_list")
	for name, at := range map[string]*int64{"safety_buffer": &t.Buffer, "issuer_safety_buffer": &t.IssuerBuffer, "pause_duration": &t.Pause} {
		if all || d.Has(name) {
			*at = int64(d.Duration(name) / time.Second)
		}
	}
	if all || d.Has("pause_duration") {
		t.PauseNanos = int64(d.Duration("pause_duration") % time.Second)
	}
	if t.Buffer < 1 || t.IssuerBuffer < 1 {
		return engine.Invalidf("safety_buffer and issuer_safety_buffer must be greater than zero")
	}
	return nil
}

// pause is pause_duration in the form that Vault returns, such as 1m0s.
func (t *tidyConfig) pause() string {
	return (time.Duration(t.Pause)*time.Second + time.Duration(t.PauseNanos)).String()
}

// loadTidy is the run that runs, or ran last.
func loadTidy(ctx context.Context, v storage.View) (*tidyRun, error) {
	t := &tidyRun{State: "Inactive"}
	_, err := storage.GetJSON(ctx, v, tidyPlace, t)
	return t, err
}

// begin begins a run that does what does says.
func (t *tidyRun) begin(req *engine.Request, does tidyConfig, automatic bool) error {
	now := time.Now().Unix()
	*t = tidyRun{tidyConfig: does, State: running, Started: now, Automatic: automatic, LastAuto: t.LastAuto, AutoDueAt: t.AutoDueAt}
	return t.next(req, now)
}

// next puts the next step at a time, and saves the run.
func (t *tidyRun) next(req *engine.Request, at int64) error {
	t.DueAt = at
	req.Due.Add(at, dueTidy)
	return storage.PutJSON(req.Storage, tidyPlace, t)
}

func startTidy(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	t, err := loadTidy(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	if t.State == running {
		// The web UI matches "still running".
		return &engine.Response{Accepted: true, Warnings: []string{"A tidy is still running, so a new one was not started. Read tidy-status to follow its progress."}}, nil
	}
	var does tidyConfig
	if err := does.edit(req.Data, true); err != nil {
		return nil, err
	}
	if !does.Certs && !does.Revoked && !does.Issuers {
		return &engine.Response{Warnings: []string{"No tidy was started. Choose what to remove with tidy_cert_store, tidy_revoked_certs or tidy_expired_issuers."}}, nil
	}
	resp := &engine.Response{Accepted: true, Warnings: []string{"The tidy runs in the background. Read tidy-status to follow its progress."}}
	return resp, t.begin(req, does, false)
}

func (h *tidying) cancelTidy(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	t, err := loadTidy(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	if t.State != running {
		return &engine.Response{Data: t.describe(), Warnings: []string{"No tidy is running, so there was nothing to cancel."}}, nil
	}
	req.Due.Remove(t.DueAt, dueTidy)
	t.finish("Cancelled", "")
	c, err := h.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: t.describe()}, t.scheduleAuto(req, c)
}

func tidyStatus(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	t, err := loadTidy(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: t.describe()}, nil
}

// finish ends the run in a state.
func (t *tidyRun) finish(state, cause string) {
	t.State, t.Error, t.Finished, t.DueAt = state, cause, time.Now().Unix(), 0
	if t.Automatic {
		t.LastAuto = t.Finished
	}
}

// describe is the run in the form of the API.
func (t *tidyRun) describe() map[string]any {
	at := func(n int64) any {
		if n == 0 {
			return nil
		}
		return rfc3339(n)
	}
	data := map[string]any{"state": t.State, "error": nil, "message": nil, "time_started": at(t.Started), "time_finished": at(t.Finished),
		"tidy_cert_store": t.Certs, "tidy_revoked_certs": t.Revoked, "tidy_expired_issuers": t.Issuers, "safety_buffer": t.Buffer, "issuer_safety_buffer": t.IssuerBuffer,
		"pause_duration": t.pause(), "cert_store_deleted_count": t.CertCount, "revoked_cert_deleted_count": t.RevokedN,
		"issuer_deleted_count": t.IssuerN, "last_auto_tidy_finished": at(t.LastAuto), "missing_issuer_cert_count": 0}
	if t.Error != "" {
		data["error"] = t.Error
	}
	if t.State == running {
		data["message"] = fmt.Sprintf("Tidying %s: %d entries checked", []string{"certificate store", "revoked certificates", "issuers"}[min(t.Phase, 2)], t.Seen)
	}
	return data
}

func (h *tidying) readAutoTidy(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := h.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: c.autoTidy().describe()}, nil
}

// autoTidy is the clean-up that happens by itself, or its defaults.
func (c *config) autoTidy() *autoTidy {
	if c.AutoTidy != nil {
		return c.AutoTidy
	}
	return &autoTidy{tidyConfig: tidyConfig{Buffer: 259200, IssuerBuffer: 31536000}, Interval: 43200}
}

func (a *autoTidy) describe() map[string]any {
	data := map[string]any{"enabled": a.Enabled, "interval_duration": a.Interval, "tidy_cert_store": a.Certs, "tidy_revoked_certs": a.Revoked,
		"tidy_expired_issuers": a.Issuers, "safety_buffer": a.Buffer, "issuer_safety_buffer": a.IssuerBuffer, "pause_duration": a.pause()}
	maps.Copy(data, inertTidySettings())
	maps.Copy(data, a.Inert)
	return data
}

func writeAutoTidy(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	for _, name := range []string{"maintain_stored_certificate_counts", "publish_stored_certificate_count_metrics"} {
		if req.Data.Bool(name) {
			return nil, engine.Invalidf("%s: this server keeps no count of stored certificates, so omit this field", name)
		}
	}
	c, err := configure(ctx, req.Storage, func(c *config) error {
		a := *c.autoTidy()
		if err := a.edit(req.Data, false); err != nil {
			return err
		}
		if req.Data.Has("enabled") {
			a.Enabled = req.Data.Bool("enabled")
		}
		if req.Data.Has("interval_duration") {
			if a.Interval = int64(req.Data.Duration("interval_duration") / time.Second); a.Interval < 1 {
				return engine.Invalidf("interval_duration must be greater than zero")
			}
		}
		a.editInert(req.Data)
		if a.Enabled && !a.Certs && !a.Revoked && !a.Issuers && !slices.Contains(slices.Collect(maps.Values(a.Inert)), true) {
			return engine.Invalidf("auto-tidy would have nothing to remove: set tidy_cert_store, tidy_revoked_certs or tidy_expired_issuers")
		}
		c.AutoTidy = &a
		return nil
	})
	if err != nil {
		return nil, err
	}
	t, err := loadTidy(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: c.AutoTidy.describe()}, t.scheduleAuto(req, c)
}

// scheduleAuto puts the next clean-up by itself into the due index, or takes it out.
func (t *tidyRun) scheduleAuto(req *engine.Request, c *config) error {
	if t.AutoDueAt != 0 {
		req.Due.Remove(t.AutoDueAt, dueAuto)
		t.AutoDueAt = 0
	}
	if a := c.autoTidy(); a.Enabled {
		t.AutoDueAt = time.Now().Unix() + a.Interval
		req.Due.Add(t.AutoDueAt, dueAuto)
	}
	return storage.PutJSON(req.Storage, tidyPlace, t)
}

// retryAfter is when what failed is tried again, in seconds.
const retryAfter = 3600

// Expire does what is due: a list of revoked certificates is renewed, a clean-up
// begins, or goes a step on. Implements engine.Expirer.
func (b *backend) Expire(ctx context.Context, req *engine.Request, at int64, id string) error {
	var err error
	kind, authority, _ := strings.Cut(id, "/")
	switch {
	case kind+"/" == dueCRL:
		err = b.lists.expireList(ctx, req, at, authority)
	case kind+"/" == dueDelta:
		err = advanceDeltaIfDue(ctx, req, at, authority)
	case kind+"/" == dueACME:
		err = expireACME(ctx, req, at, authority)
	case id == dueAuto:
		err = b.tidying.expireAuto(ctx, req, at)
	default:
		return b.tidying.expireTidy(ctx, req, at)
	}
	if err == nil || errors.Is(err, storage.ErrConflict) || ctx.Err() != nil {
		return err
	}
	// Others wait behind it in the index.
	b.logger.Error("a scheduled task failed; will retry", "what", id, "error", err)
	req.Due.Add(at+retryAfter, id)
	return nil
}

// ExpiryIsRoutine implements engine.RoutineExpirer.
func (b *backend) ExpiryIsRoutine() {}

// expireAuto starts an automatic tidy.
func (h *tidying) expireAuto(ctx context.Context, req *engine.Request, at int64) error {
	t, err := loadTidy(ctx, req.Storage)
	if err != nil || t.AutoDueAt == 0 || t.AutoDueAt > at {
		return err
	}
	c, err := h.configs.settings(ctx, req.Storage)
	if err != nil {
		return err
	}

	if later := postponeIfOverdue(at); later != 0 {
		t.AutoDueAt = later
		req.Due.Add(later, dueAuto)
		return storage.PutJSON(req.Storage, tidyPlace, t)
	}

	t.AutoDueAt = 0
	if t.State != running && c.autoTidy().Enabled {
		return t.begin(req, c.autoTidy().tidyConfig, true)
	}
	return t.scheduleAuto(req, c)
}

// expireTidy has the clean-up go a step on.
func (h *tidying) expireTidy(ctx context.Context, req *engine.Request, at int64) error {
	t, err := loadTidy(ctx, req.Storage)
	if err != nil || t.State != running || t.DueAt != at {
		return err
	}
	c, err := h.configs.settings(ctx, req.Storage)
	if err != nil {
		return err
	}
	done, err := h.step(ctx, req, t)
	switch {
	case errors.Is(err, storage.ErrConflict) || ctx.Err() != nil:
		return err
	case err != nil:
		h.logger.Error("failed to tidy certificates", "error", err)
		t.finish("Error", "a record could not be read: see the server's log for details")
		return t.scheduleAuto(req, c)
	case !done:
		return t.next(req, time.Now().Unix()+t.Pause)
	}
	t.finish("Finished", "")
	if t.NewNumbers { // lists are shorter now
		if err := h.lists.renewAll(ctx, req, c); err != nil {
			return err
		}
	}
	return t.scheduleAuto(req, c)
}

// step looks at the next records of the run, and says whether it was the last.
func (h *tidying) step(ctx context.Context, req *engine.Request, t *tidyRun) (bool, error) {
	phases := []struct {
		on     bool
		prefix string
		look   func(name string) error
	}{
		{t.Certs, certPrefix, func(name string) error { return t.lookAtCert(ctx, req.Storage, name) }},
		{t.Revoked, revokedPrefix, func(name string) error { return t.lookAtRevoked(ctx, req.Storage, name) }},
	}
	for ; t.Phase < len(phases); t.Phase, t.After, t.Seen = t.Phase+1, "", 0 {
		p := phases[t.Phase]
		if !p.on {
			continue
		}
		ids, err := req.Storage.List(ctx, p.prefix, t.After, tidyBatch)
		if err != nil {
			return false, err
		}
		for _, id := range ids {
			if err := p.look(id); err != nil {
				return false, err
			}
		}
		if t.Seen += int64(len(ids)); len(ids) == tidyBatch {
			t.After = ids[len(ids)-1]
			return false, nil
		}
	}
	if !t.Issuers {
		return true, nil
	}
	return true, h.tidyIssuers(ctx, req, t)
}

// isRemovable reports whether what expired at the Unix time end must go. A jump of the clock during the run does not count.
func (t *tidyRun) isRemovable(end, buffer int64) bool {
	return end+buffer < min(t.Started, time.Now().Unix())
}

func (t *tidyRun) lookAtCert(ctx context.Context, v storage.View, serial string) error {
	cert, _, err := kept(ctx, v, serial)
	if err != nil || cert == nil {
		return err
	}
	if t.isRemovable(cert.NotAfter.Unix(), t.Buffer) {
		v.Delete(certPrefix + serial)
		t.CertCount++
	}
	return nil
}

func (t *tidyRun) lookAtRevoked(ctx context.Context, v storage.View, serial string) error {
	var r revocation
	found, err := storage.GetJSON(ctx, v, revokedPrefix+serial, &r)
	if err != nil || !found || !t.isRemovable(r.NotAfter, t.Buffer) {
		return err
	}
	v.Delete(revokedPrefix + serial)
	v.Delete(certPrefix + serial)
	v.Delete(listedKey(r.Authority, r.From, serial, r.At))
	t.RevokedN++
	t.NewNumbers = true
	return nil
}

// tidyIssuers removes issuers that have expired, but the default one.
func (h *tidying) tidyIssuers(ctx context.Context, req *engine.Request, t *tidyRun) error {
	var gone []string
	_, err := configure(ctx, req.Storage, func(c *config) error {
		for n := range c.Issuers {
			e := &c.Issuers[n]
			i, err := h.issuers.load(ctx, req.Storage, e)
			if err != nil {
				return err
			}
			if e.ID != c.DefaultIssuer && t.isRemovable(i.cert.NotAfter.Unix(), t.IssuerBuffer) {
				h.logger.Info("removing an expired issuer; its key is kept", "issuer_id", e.ID, "issuer_name", e.Name, "certificate", pemText("CERTIFICATE", i.Certificate))
				req.Storage.Delete(issuerPrefix + e.ID)
				gone = append(gone, e.ID)
			}
		}
		c.Issuers = slices.DeleteFunc(c.Issuers, func(e issuerEntry) bool { return slices.Contains(gone, e.ID) })
		return h.issuers.rechain(ctx, req.Storage, c)
	})
	t.IssuerN += int64(len(gone))
	return err
}
