package server

import (
	"github.com/strongroom/strongroom/internal/server/pluginconfig"
	"github.com/strongroom/strongroom/internal/settings"
)

type decoder struct {
	settings.Decoder
	multiseal bool // enable_multiseal
	plugins   pluginconfig.Settings

	unauthenticated []string // enable_unauthenticated_access
}
