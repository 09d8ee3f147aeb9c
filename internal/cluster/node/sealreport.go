package node

import (
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// ConfiguredSeals implements ceremony.Node.
func (n *Node) ConfiguredSeals() []seal.Named { return n.Unsealer.Configured() }

// SealReport implements ceremony.Node.
func (n *Node) SealReport() sys.NodeSeals {
	st := n.State()
	configured := n.ConfiguredSeals()
	report := sys.NodeSeals{NodeID: n.config.NodeID, Version: st.Version, Active: st.Active, Sealed: st.Sealed}

	for _, h := range n.Unsealer.Health() {
		s := sys.NodeSeal{
			Name:           h.Name,
			Type:           h.Type,
			Priority:       h.Priority,
			Configured:     h.Configured,
			Enrolled:       h.Enrolled,
			Disabled:       h.Disabled,
			KeyChanged:     h.KeyChanged,
			Healthy:        h.Healthy,
			Problem:        h.Problem,
			LastCheck:      formatTime(h.LastCheck),
			UnhealthySince: formatTime(h.UnhealthySince),
		}

		i := slices.IndexFunc(configured, func(c seal.Named) bool { return c.Name == h.Name && c.Disabled == h.Disabled })
		if i >= 0 && h.Configured {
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
