package node

import (
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// ceremonyNode implements ceremony.Node.
type ceremonyNode struct{ node *Node }

func (c ceremonyNode) Member() *member.Member { return c.node.Member() }

func (c ceremonyNode) ConfiguredSeals() []seal.Named { return c.node.Unsealer.Configured() }

func (c ceremonyNode) SealReport() sys.NodeSeals {
	st, configured := c.node.State(), c.ConfiguredSeals()
	report := sys.NodeSeals{NodeID: c.node.config.NodeID, Version: st.Version, Active: st.Active, Sealed: st.Sealed}
	for _, h := range c.node.Unsealer.Health() {
		s := sys.NodeSeal{Name: h.Name, Type: h.Type, Priority: h.Priority, Configured: h.Configured, Enrolled: h.Enrolled, Disabled: h.Disabled,
			KeyChanged: h.KeyChanged, Healthy: h.Healthy, Problem: h.Problem, LastCheck: formatTime(h.LastCheck), UnhealthySince: formatTime(h.UnhealthySince)}
		if i := slices.IndexFunc(configured, func(n seal.Named) bool { return n.Name == h.Name && n.Disabled == h.Disabled }); i >= 0 && h.Configured {
			s.Key = configured[i].Key
		}
		if h.Err != nil {
			s.Error = h.Err.Error()
		}
		report.Seals = append(report.Seals, s)
	}
	return report
}

// formatTime formats t as RFC 3339, or returns "" for the zero time.
func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}
