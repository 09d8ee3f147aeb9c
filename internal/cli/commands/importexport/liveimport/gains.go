package liveimport

import (
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/gainedrights"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// gainCheck collects the policies and mounts of one full sync. A policy can name the mounts of a namespace that is copied later.
type gainCheck struct {
	policies map[string][]policyText // by namespace
	mounts   []*mount
}

type policyText struct{ name, rules string }

func (g *gainCheck) addPolicy(namespace, name, rules string) {
	if g.policies == nil {
		g.policies = map[string][]policyText{}
	}
	g.policies[namespace] = append(g.policies[namespace], policyText{name, rules})
}

// report notes each policy that allows more on the new server.
func (g *gainCheck) report(m *Mirror) {
	for _, namespace := range slices.Sorted(maps.Keys(g.policies)) {
		var routes []gainedrights.Route
		for _, mount := range g.mounts {
			if below, ok := strings.CutPrefix(mount.namespaceCopy.path, namespace); ok {
				routes = append(routes, gainedrights.Routes(below, mount.path, mount.mountType)...)
			}
		}

		for _, p := range g.policies[namespace] {
			if gains := gainedrights.Describe(p.name, p.rules, routes); gains != "" {
				m.reportOnce((*mountimport.Report).Note, namespace+"sys/policies/acl/"+p.name, gains)
			}
		}
	}
}
