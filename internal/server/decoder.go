package server

import "github.com/strongroom/strongroom/settings"

type decoder struct {
	settings.Decoder
	multiseal bool // enable_multiseal
	plugins   pluginSettings

	unauthenticated []string // enable_unauthenticated_access
}
