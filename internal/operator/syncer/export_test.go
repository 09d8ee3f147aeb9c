package syncer

import "k8s.io/apimachinery/pkg/types"

// Prepare does what Register does for an engine that runs without a manager.
func (e *Engine) Prepare() { e.memory = newMemory() }

// Wake does what an event of the server does.
func (e *Engine) Wake(name types.NamespacedName) { e.memory.wake(name) }
