package enginetest

import "github.com/strongroom/strongroom/engine"

// Deprecated: Use [Mounted.Committer].
func (m *Mounted) Desk() engine.Committer { return m.Committer() }
