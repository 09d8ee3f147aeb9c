// Package ui embeds the built web UI.
package ui

import "embed"

// Dist has dist/app, which make ui builds, each file as .gz and .br only. It is committed, so that go install needs no Node.js.
//
//go:embed dist/app dist/modules.json
var Dist embed.FS
