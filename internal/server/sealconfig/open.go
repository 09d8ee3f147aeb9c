package sealconfig

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// Open adds the configured seals to o, without calling them. With enable_multiseal, a seal that fails to
// open does not stop the server: it stays unhealthy until it opens.
func Open(o *unseal.Options, seals Stanzas) error {
	o.Multi = seals.Multi()
	o.Configured = nil
	for _, s := range seals {
		if err := addSeal(o, s); err != nil {
			return fmt.Errorf("%s: %s: %w", s.at, s, err)
		}
	}

	hasEnabledSeal := slices.ContainsFunc(o.Configured, func(n seal.Named) bool { return !n.Disabled })
	if !hasEnabledSeal {
		o.Configured = append(o.Configured, seal.Enabled(nil)...) // the default seal, Shamir
	}
	slices.SortStableFunc(o.Configured, func(a, b seal.Named) int { return cmp.Compare(a.Priority, b.Priority) })
	return nil
}

func addSeal(o *unseal.Options, s Stanza) (err error) {
	if s.Type == Peer {
		if !s.Disabled {
			o.Peers, err = openPeer(s.Params)
		}
		return err
	}

	kind := sealKinds[s.Type]
	n := seal.Named{
		Name:     cmp.Or(s.Name, s.Type),
		Type:     s.Type,
		Priority: s.Priority,
		Disabled: s.Disabled,
		PerNode:  kind.perNode,
		Source:   s.source(),
	}
	if kind.key != nil {
		params, _ := kind.resolve(s.Params) // openSeal reports the error
		n.Key = kind.key(params)
		n.Host = serviceHost(params)
	} else if s.plugin != nil {
		n.Key = pluginKey(s.Params)
	}

	n.Auto, err = openSeal(s)
	if err != nil {
		if !o.Multi {
			return err
		}
		n.Auto = seal.NewDeferred(s.Type, n.Source.Open)
	}

	if !o.Multi {
		if s.Disabled {
			o.OldSeal = n.Auto
		} else if n.Auto != nil {
			o.Seal = n.Auto
		}
	}

	o.Configured = append(o.Configured, n)
	return nil
}

// serviceHost returns the host and port in a stanza's address or endpoint, without the credentials that a URL may have.
func serviceHost(params map[string]string) string {
	address := cmp.Or(params["address"], params["endpoint"])
	if !strings.Contains(address, "://") {
		address = "//" + address
	}

	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Host
}

// openSeal returns nil for Shamir and peer seals.
func openSeal(s Stanza) (seal.Auto, error) {
	if s.plugin != nil {
		return openPlugin(s)
	}

	kind := sealKinds[s.Type]
	if kind.open == nil {
		return nil, nil
	}

	params, err := kind.resolve(s.Params)
	if err != nil {
		return nil, err
	}
	return kind.open(params)
}

// Reopen opens old's stanza again.
func Reopen(stanzas Stanzas, old seal.Named) (seal.Named, error) {
	i := slices.IndexFunc(stanzas, func(s Stanza) bool {
		return cmp.Or(s.Name, s.Type) == old.Name && s.Type == old.Type && s.Disabled == old.Disabled
	})

	var o unseal.Options
	if err := addSeal(&o, stanzas[i]); err != nil {
		return seal.Named{}, err
	}
	return o.Configured[0], nil
}
