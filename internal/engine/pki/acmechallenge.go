package pki

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	challengeHTTP = "http-01"
	challengeDNS  = "dns-01"
	challengeTLS  = "tls-alpn-01"
)

const (
	maxValidationAttempts  = 3 // a challenge is retried because its DNS record or HTTP file can be slow to propagate
	validationRetrySeconds = 3 // delay between attempts
)

// authorizationResponse is an authorization as the client sees it (RFC 8555, 7.1.4).
type authorizationResponse struct {
	Identifier identifier          `json:"identifier"`
	Status     string              `json:"status"`
	Expires    string              `json:"expires"`
	Challenges []challengeResponse `json:"challenges"`
	Wildcard   bool                `json:"wildcard,omitempty"`
}

type challengeResponse struct {
	Type      string   `json:"type"`
	URL       string   `json:"url"`
	Token     string   `json:"token"`
	Status    string   `json:"status"`
	Validated string   `json:"validated,omitempty"`
	Problem   *problem `json:"error,omitempty"`
}

func (authz *authorization) challengeTypes() []string {
	switch {
	case authz.Type == "ip":
		return []string{challengeHTTP}
	case authz.Wildcard:
		return []string{challengeDNS}
	}
	return []string{challengeHTTP, challengeDNS, challengeTLS}
}

// describeChallenge returns a challenge as the client sees it. id is the authorization's ID.
func (authz *authorization) describeChallenge(v *acmeRequest, id, challengeType string) challengeResponse {
	c := challengeResponse{Type: challengeType, URL: v.url("challenge/" + id + "/" + challengeType), Token: authz.Token, Status: pending}
	if authz.ChallengeType == challengeType {
		c.Status, c.Problem = authz.Status, authz.Problem
		if authz.ValidatedAt != 0 {
			c.Validated = time.Unix(authz.ValidatedAt, 0).UTC().Format(time.RFC3339)
		}
	}
	return c
}

// loadAuthorization resolves the auth_id in the request's path, which has the form <order ID>.<index>.
func (v *acmeRequest) loadAuthorization(ctx context.Context) (*acmeOrder, *authorization, error) {
	id, number, _ := strings.Cut(v.Data.String("auth_id"), ".")
	o, err := v.loadOrder(ctx, id)
	if err != nil {
		return nil, nil, err
	}

	n, err := strconv.Atoi(number)
	if err != nil || n < 0 || n >= len(o.Authorizations) {
		return nil, nil, orderNotFound()
	}
	return o, o.Authorizations[n], nil
}

func handleAuthorization(ctx context.Context, v *acmeRequest) (*engine.Response, error) {
	o, authz, err := v.loadAuthorization(ctx)
	if err != nil {
		return nil, err
	}

	var in struct {
		Status string `json:"status"`
	}
	if err := v.decodePayload(&in); err != nil {
		return nil, err
	}
	if in.Status != "" && in.Status != deactivated {
		return nil, problemf(malformed, "the only status that a client can set on an authorization is \"deactivated\"")
	}
	changed := in.Status == deactivated && authz.Status != deactivated
	if changed {
		authz.Status = deactivated
	}

	out := authorizationResponse{
		Identifier: identifier{authz.Type, authz.Value},
		Status:     authz.Status,
		Expires:    time.Unix(o.Expires, 0).UTC().Format(time.RFC3339),
		Wildcard:   authz.Wildcard,
	}
	if authz.Status == processing { // in ACME, a challenge has this status, but an authorization does not
		out.Status = pending
	}
	for _, challengeType := range authz.challengeTypes() {
		if authz.ChallengeType == "" || authz.ChallengeType == challengeType {
			out.Challenges = append(out.Challenges, authz.describeChallenge(v, v.Data.String("auth_id"), challengeType))
		}
	}

	if !changed {
		return jsonResponse(http.StatusOK, out), nil
	}
	return jsonResponse(http.StatusOK, out), storage.PutJSON(v.Storage, o.storageKey(), o)
}

// handleChallenge returns a challenge. A request with a payload also queues the validation of a pending challenge.
func (h *acme) handleChallenge(ctx context.Context, v *acmeRequest) (*engine.Response, error) {
	o, authz, err := v.loadAuthorization(ctx)
	if err != nil {
		return nil, err
	}
	id := v.Data.String("auth_id")
	challengeType := v.Data.String("challenge_type")
	if !slices.Contains(authz.challengeTypes(), challengeType) {
		return nil, orderNotFound()
	}

	startValidation := len(v.payload) > 0 && authz.Status == pending && o.state() == pending
	if startValidation {
		authz.Status = processing
		authz.ChallengeType = challengeType
		v.Work.Add(time.Now().Unix(), o.account+"/"+id)
	}

	resp := jsonResponse(http.StatusOK, authz.describeChallenge(v, id, challengeType))
	resp.Raw.Header.Add("Link", "<"+v.url("authorization/"+id)+`>;rel="up"`)
	if !startValidation {
		return resp, nil
	}
	return resp, storage.PutJSON(v.Storage, o.storageKey(), o)
}

// Work validates the challenge that id identifies, and stores the result. It implements engine.Worker.
func (b *backend) Work(ctx context.Context, committer engine.Committer, at int64, id string) error {
	return b.acme.validateChallenge(ctx, committer, at, id)
}

// validateChallenge handles a queue item, whose id is <account ID>/<order ID>.<index of the authorization>.
func (h *acme) validateChallenge(ctx context.Context, committer engine.Committer, at int64, id string) error {
	accountID, rest, _ := strings.Cut(id, "/")
	orderID, number, _ := strings.Cut(rest, ".")
	n, _ := strconv.Atoi(number) // handleChallenge has already parsed this number

	// load returns nil if the order has expired, or the challenge is no longer being processed.
	load := func(ctx context.Context, req *engine.Request) (*acmeOrder, error) {
		o := &acmeOrder{account: accountID, id: orderID}
		if _, err := storage.GetJSON(ctx, req.Storage, o.storageKey(), o); err != nil {
			return nil, err
		}
		if n >= len(o.Authorizations) || o.Authorizations[n].Status != processing {
			return nil, nil
		}
		return o, nil
	}

	// Read what the validation needs. It uses the network, so it runs outside any transaction.
	var authz authorization
	var settings *acmeConfig
	var thumbprint string
	err := committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
		o, err := load(ctx, req)
		if err != nil {
			return err
		}
		if o == nil {
			return nil
		}

		c, err := h.configs.settings(ctx, req.Storage)
		if err != nil {
			return err
		}
		a := &account{id: accountID}
		if _, err := storage.GetJSON(ctx, req.Storage, a.storageKey(), a); err != nil {
			return err
		}
		k, err := a.key()
		if err != nil {
			return err
		}

		authz = *o.Authorizations[n]
		settings = c.acme()
		thumbprint = k.thumbprint
		return nil
	})
	if err != nil {
		return err
	}
	if authz.Token == "" { // load found nothing to validate
		return nil
	}

	failure := h.validator.validate(ctx, settings, &authz, authz.Token+"."+thumbprint)
	if ctx.Err() != nil && failure != nil {
		return ctx.Err() // this node is stopping, so the next active node will validate the challenge
	}

	return committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
		o, err := load(ctx, req)
		if err != nil {
			return err
		}
		if o == nil {
			return nil
		}

		stored := o.Authorizations[n]
		switch {
		case failure == nil:
			stored.Status = valid
			stored.ValidatedAt = time.Now().Unix()
			req.Storage.Put(validatedKey(accountID, stored.identifier()), []byte(orderID))
		case stored.FailedAttempts+1 < maxValidationAttempts:
			// Retry at the back of the queue, so that unreachable hosts do not delay other challenges.
			// The queue is keyed by time and ID, so the retry needs a new time.
			stored.FailedAttempts++
			req.Work.Add(max(at, time.Now().Unix())+validationRetrySeconds, id)
		default:
			stored.Status = invalid
			stored.Problem = failure
			o.Status = invalid
		}
		return storage.PutJSON(req.Storage, o.storageKey(), o)
	})
}
