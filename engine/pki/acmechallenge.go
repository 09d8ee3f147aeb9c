package pki

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// The ways to prove that one controls a name.
const (
	byHTTP = "http-01"
	byDNS  = "dns-01"
	byTLS  = "tls-alpn-01"
)

const (
	maxLooks  = 3 // at one proof, for what is slow to spread
	lookAgain = 3 // seconds later
)

// authorizationShown is an authorization as the client sees it: RFC 8555, 7.1.4.
type authorizationShown struct {
	Identifier identifier       `json:"identifier"`
	Status     string           `json:"status"`
	Expires    string           `json:"expires"`
	Challenges []challengeShown `json:"challenges"`
	Wildcard   bool             `json:"wildcard,omitempty"`
}

type challengeShown struct {
	Type      string   `json:"type"`
	URL       string   `json:"url"`
	Token     string   `json:"token"`
	Status    string   `json:"status"`
	Validated string   `json:"validated,omitempty"`
	Trouble   *trouble `json:"error,omitempty"`
}

// ways are how a name can be proved.
func (p *authorization) ways() []string {
	switch {
	case p.Kind == "ip":
		return []string{byHTTP}
	case p.Wildcard:
		return []string{byDNS}
	}
	return []string{byHTTP, byDNS, byTLS}
}

// challengeAt shows one way to prove p, whose ID is id.
func (p *authorization) challengeAt(v *visit, id, way string) challengeShown {
	c := challengeShown{Type: way, URL: v.url("challenge/" + id + "/" + way), Token: p.Token, Status: pending}
	if p.Tried == way {
		c.Status, c.Trouble = p.Status, p.Trouble
		if p.At != 0 {
			c.Validated = time.Unix(p.At, 0).UTC().Format(time.RFC3339)
		}
	}
	return c
}

// authorization finds an authorization by its ID: that of the order and a number.
func (v *visit) authorization(ctx context.Context) (*acmeOrder, *authorization, error) {
	id, number, _ := strings.Cut(v.Data.String("auth_id"), ".")
	o, err := v.order(ctx, id)
	if err != nil {
		return nil, nil, err
	}
	n, err := strconv.Atoi(number)
	if err != nil || n < 0 || n >= len(o.Proofs) {
		return nil, nil, noOrder()
	}
	return o, o.Proofs[n], nil
}

func showAuthorization(ctx context.Context, v *visit) (*engine.Response, error) {
	o, p, err := v.authorization(ctx)
	if err != nil {
		return nil, err
	}
	var in struct {
		Status string `json:"status"`
	}
	if err := v.read(&in); err != nil {
		return nil, err
	}
	if in.Status != "" && in.Status != deactivated {
		return nil, troublef(malformed, "an authorization's status can only be changed to deactivated")
	}
	changed := in.Status == deactivated && p.Status != deactivated
	if changed {
		p.Status = deactivated
	}
	out := authorizationShown{Identifier: identifier{p.Kind, p.Value}, Status: p.Status, Expires: time.Unix(o.Expires, 0).UTC().Format(time.RFC3339), Wildcard: p.Wildcard}
	if p.Status == processing {
		out.Status = pending
	}
	for _, way := range p.ways() {
		if p.Tried == "" || p.Tried == way {
			out.Challenges = append(out.Challenges, p.challengeAt(v, v.Data.String("auth_id"), way))
		}
	}
	if !changed {
		return jsonAnswer(http.StatusOK, out), nil
	}
	return jsonAnswer(http.StatusOK, out), storage.PutJSON(v.Storage, o.place(), o)
}

// challenge shows a challenge, or has the server look whether the client has met it.
func (h *acme) challenge(ctx context.Context, v *visit) (*engine.Response, error) {
	o, p, err := v.authorization(ctx)
	if err != nil {
		return nil, err
	}
	id, way := v.Data.String("auth_id"), v.Data.String("challenge_type")
	if !slices.Contains(p.ways(), way) {
		return nil, noOrder()
	}
	begins := len(v.payload) > 0 && p.Status == pending && o.state() == pending
	if begins {
		p.Status, p.Tried = processing, way
		v.Work.Add(time.Now().Unix(), o.account+"/"+id)
	}
	resp := jsonAnswer(http.StatusOK, p.challengeAt(v, id, way))
	resp.Raw.Header.Add("Link", "<"+v.url("authorization/"+id)+`>;rel="up"`)
	if !begins {
		return resp, nil
	}
	return resp, storage.PutJSON(v.Storage, o.place(), o)
}

// Work looks at the proof that id names, and notes what came of it. Implements engine.Worker.
func (b *backend) Work(ctx context.Context, committer engine.Committer, at int64, id string) error {
	return b.acme.prove(ctx, committer, at, id)
}

func (h *acme) prove(ctx context.Context, committer engine.Committer, at int64, id string) error {
	who, rest, _ := strings.Cut(id, "/")
	order, number, _ := strings.Cut(rest, ".")
	n, _ := strconv.Atoi(number) // we have written it
	var p authorization
	var settings *acmeConfig
	var print string
	load := func(ctx context.Context, req *engine.Request) (*acmeOrder, error) {
		o := &acmeOrder{account: who, id: order}
		_, err := storage.GetJSON(ctx, req.Storage, o.place(), o)
		if err != nil || n >= len(o.Proofs) || o.Proofs[n].Status != processing {
			return nil, err // it has expired, or somebody has done it
		}
		return o, nil
	}
	err := committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
		o, err := load(ctx, req)
		if err != nil || o == nil {
			return err
		}
		c, err := h.configs.settings(ctx, req.Storage)
		if err != nil {
			return err
		}
		a := &account{id: who}
		if _, err := storage.GetJSON(ctx, req.Storage, a.place(), a); err != nil {
			return err
		}
		k, err := a.key()
		if err != nil {
			return err
		}
		p, settings, print = *o.Proofs[n], c.acme(), k.print
		return nil
	})
	if err != nil || p.Token == "" {
		return err
	}
	failed := h.prover.look(ctx, settings, &p, p.Token+"."+print)
	if ctx.Err() != nil && failed != nil {
		return ctx.Err() // this node stops: the next one looks
	}
	return committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
		o, err := load(ctx, req)
		if err != nil || o == nil {
			return err
		}
		switch q := o.Proofs[n]; {
		case failed == nil:
			q.Status, q.At = valid, time.Now().Unix()
			req.Storage.Put(provedKey(who, q.identifier()), []byte(order))
		case q.Looks+1 < maxLooks: // behind the others, so that names that do not answer hold up nobody
			q.Looks++
			req.Work.Add(max(at, time.Now().Unix())+lookAgain, id) // at another time than this item
		default:
			q.Status, q.Trouble, o.Status = invalid, failed, invalid
		}
		return storage.PutJSON(req.Storage, o.place(), o)
	})
}
