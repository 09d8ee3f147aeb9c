package vaultclient

import (
	"context"
	"time"
)

// besideEvery bounds how often another login is tried beside one that holds leases.
const besideEvery = time.Minute

// beside repeats work that old was denied with another login, as the role may have new policies by now. old holds leases, which
// would be lost with it, also those of others who share it: it is replaced only if that helps. What was made in vain is
// revoked. It returns denial where nothing is tried.
func (p *Pool) beside(ctx context.Context, old *session, work func(context.Context, *Client) error, denial error) error {
	if !p.sessions.claimExtraLogin(old) {
		p.explainer.explain(ctx, p.client(old), denial, false) // prefer the last explanation: old may have outdated policies
		return denial
	}
	fresh, err := p.sessions.open(ctx, old.login)
	if err != nil {
		p.explainer.explain(ctx, p.client(old), denial, false)
		return denial
	}
	if err := work(ctx, p.client(fresh)); err != nil {
		p.explainer.explain(ctx, p.client(fresh), err, true)
		revoke(fresh)
		return err
	}
	p.sessions.replace(fresh)
	return nil
}
