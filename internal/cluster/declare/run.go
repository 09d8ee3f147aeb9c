package declare

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
)

// statePath is where the progress is stored, inside the barrier
// (docs/format/core.md).
const statePath = "core/declared"

// state is the plan's stored progress. A cluster without it was not created to accept a plan, and never applies one.
type state struct {
	Complete bool                `json:"complete"`
	Plan     string              `json:"plan,omitempty"` // hash of the completed plan
	Done     map[string]string   `json:"done,omitempty"` // STANZA/REQUEST → "applied", or "failed" with allow_failure
	Kept     map[string]exchange `json:"kept,omitempty"` // requests that later ones refer to
}

// exchange backs the "request" and "response" sources. It may contain secrets, so it is deleted when the plan completes.
type exchange struct {
	Request  map[string]any `json:"request"`
	Response map[string]any `json:"response"`
}

// Await marks a new cluster as accepting a plan.
func Await(tx *storage.Tx) error { return storage.PutJSON(tx, statePath, state{}) }

func load(ctx context.Context, r storage.Reader) (*state, bool, error) {
	e, err := r.Get(ctx, statePath)
	if err != nil || !e.Exists() {
		return &state{Complete: true}, false, err
	}
	s := new(state)
	d := json.NewDecoder(bytes.NewReader(e.Value))
	d.UseNumber()
	return s, true, d.Decode(s)
}

// Applied reports whether the cluster has run any request of a plan.
func Applied(ctx context.Context, r storage.Reader) (bool, error) {
	s, _, err := load(ctx, r)
	return s.Plan != "" || len(s.Done) > 0, err
}

// Server is implemented by active.Session.
type Server interface {
	Serve(ctx context.Context, req *gateway.Request) (*gateway.Response, error)
}

// Run sends the requests that this cluster has not applied yet, until one fails. Each request commits together with its progress
// record, so none is repeated after a crash. An error gives the failed request's location and the next step, but no values.
func (p *Plan) Run(ctx context.Context, store storage.Store, server Server, logger hclog.Logger) error {
	s, known, err := load(ctx, store)
	switch {
	case err != nil:
		return err
	case s.Complete && p.Empty():
		return nil
	case s.Complete && !known:
		logger.Warn("the initialize stanzas were not applied, because they were added after this cluster was created; send their requests through the API instead")
		return nil
	case s.Complete && s.Plan != p.hash():
		logger.Warn("the initialize stanzas have changed since this cluster was created; they apply only to a new cluster, so make the changes through the API")
		return nil
	case s.Complete:
		return nil
	}
	if p.Empty() {
		return update(ctx, store, func(s *state) { *s = state{Complete: true} })
	}
	for _, r := range p.requests {
		if err := r.apply(ctx, store, server, logger); err != nil {
			return err
		}
	}
	if err := update(ctx, store, func(s *state) { *s = state{Complete: true, Plan: p.hash()} }); err != nil {
		return err
	}
	logger.Info("the initialize stanzas were applied", "requests", len(p.requests))
	return nil
}

// update changes the stored progress in its own transaction.
func update(ctx context.Context, store storage.Store, change func(*state)) error {
	tx := storage.Begin(store)
	s, _, err := load(ctx, tx)
	if err != nil {
		return err
	}
	change(s)
	if err := storage.PutJSON(tx, statePath, s); err != nil {
		return err
	}
	return tx.Commit(ctx)
}

func (s *state) note(key, outcome string) {
	if s.Done == nil {
		s.Done = map[string]string{}
	}
	s.Done[key] = outcome
}

// apply sends r, unless it is already done.
func (r *Request) apply(ctx context.Context, store storage.Store, server Server, logger hclog.Logger) error {
	s, _, err := load(ctx, store)
	if err != nil {
		return err
	}
	if _, done := s.Done[r.key()]; done {
		return nil
	}
	req, allowed, err := r.build(ctx, s)
	if err != nil {
		err = fmt.Errorf("%w: %w", errValue, err)
	} else {
		_, err = server.Serve(ctx, req)
	}
	if err == nil {
		logger.Info("applied", "initialize", r.Stanza, "request", r.Name)
		return nil
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if undecided(err) {
		return err // the active node retries
	}
	if allowed {
		logger.Warn("a request in an initialize stanza failed; continuing because allow_failure is set", "at", r.At, "initialize", r.Stanza, "request", r.Name, "error", err)
		return update(ctx, store, func(s *state) { s.note(r.key(), "failed") })
	}
	return &Failure{r.errorf("%w; later requests were not applied. Correct the failed request in every node's configuration, then restart the active node. Initialization resumes at that request", err)}
}

// undecided reports whether err is a temporary server condition, not a fault of the request: no leader, a rate
// limit (which the plan itself may have declared), or no working audit device.
func undecided(err error) bool {
	if answered, ok := errors.AsType[*engine.Error](err); ok {
		return slices.Contains([]engine.Kind{engine.Unavailable, engine.TooMany, engine.Internal}, answered.Kind)
	}
	return !errors.Is(err, errValue)
}

// Failure is a permanent error: retrying the request will not help.
type Failure struct{ Err error }

func (f *Failure) Error() string { return f.Err.Error() }

func (f *Failure) Unwrap() error { return f.Err }

// errValue marks an error found before the request is sent.
var errValue = errors.New("invalid request")

// build evaluates r, and returns its gateway request and its allow_failure.
func (r *Request) build(ctx context.Context, s *state) (*gateway.Request, bool, error) {
	all, err := s.evaluate(ctx, map[string]any{"operation": r.Operation, "path": r.Path, "token": r.Token, "data": r.Data, "allow_failure": r.AllowFailure})
	if err != nil {
		return nil, false, err
	}
	m := all.(map[string]any)
	allowed, _ := strconv.ParseBool(text(m["allow_failure"]))
	op, err := operation(text(m["operation"]))
	if err != nil {
		return nil, allowed, err
	}
	path, err := cleanPath(text(m["path"]))
	if err != nil {
		return nil, allowed, err
	}
	q := &gateway.Request{ID: uuid.NewV4().String(), Operation: op, Path: path, Token: text(m["token"])}
	if q.Token == "" {
		q.Caller = r.caller()
	}
	if data, ok := m["data"].(map[string]any); ok {
		if op.Reads() || op == engine.Delete {
			q.Query = map[string][]string{}
			for key, value := range data {
				if list, ok := value.([]any); ok {
					for _, element := range list {
						q.Query[key] = append(q.Query[key], text(element))
					}
					continue
				}
				q.Query[key] = []string{text(value)}
			}
		} else if q.Body, err = json.Marshal(data); err != nil {
			return nil, allowed, err
		}
	}
	kept := map[string]any{"operation": string(op), "path": path, "token": q.Token, "data": m["data"]}
	q.Beside = func(ctx context.Context, tx *storage.Tx, resp *gateway.Response) error {
		if r.keep && resp.Lease != nil && resp.Lease.Completes { // the response would be stored without its secret
			return engine.Invalidf("a later request cannot refer to this response, because the response would be stored without its secret. The secret is issued only afterwards: request it through the API instead")
		}
		s, _, err := load(ctx, tx)
		if err != nil {
			return err
		}
		s.note(r.key(), "applied")
		if r.keep {
			if s.Kept == nil {
				s.Kept = map[string]exchange{}
			}
			s.Kept[r.key()] = exchange{kept, answer(resp)}
		}
		return storage.PutJSON(tx, statePath, s)
	}
	return q, allowed, nil
}

// caller returns the server's own identity. No such token is stored, so the batch type keeps handlers from using it as a parent.
func (r *Request) caller() *token.Token {
	return &token.Token{Type: token.Batch, Policies: []string{"root"}, DisplayName: "initialize", Created: time.Now().Unix(),
		Meta: map[string]string{"initialize": r.Stanza, "request": r.Name}}
}

// answer converts resp to a map with the API's field names.
func answer(resp *gateway.Response) map[string]any {
	out := map[string]any{"data": resp.Data, "lease_id": resp.LeaseID}
	if a := resp.Auth; a != nil {
		out["auth"] = map[string]any{"client_token": a.ClientToken, "accessor": a.Token.Accessor, "policies": a.Token.Policies, "entity_id": a.EntityID}
	}
	if w := resp.WrapInfo; w != nil {
		out["wrap_info"] = map[string]any{"token": w.Token, "accessor": w.Accessor}
	}
	return out
}

func text(value any) string {
	if value == nil {
		return ""
	}
	return fmt.Sprint(value)
}
