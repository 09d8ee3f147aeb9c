package server

import (
	"cmp"
	"regexp"
	"runtime/debug"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing/builddate"
)

// sourceVersion is the version of a build without git. make bump updates it.
const sourceVersion = "0.1.1-dev"

// linkedVersion is set by build/ldflags.
var linkedVersion string

// These describe the build. build/ldflags sets the last two.
var (
	Version   = cmp.Or(linkedVersion, moduleVersion(debug.ReadBuildInfo()))
	Revision  = ""
	BuildDate = ""
)

// moduleVersion returns the version of a plain go build or go install, which record a tag, or a commit's time and hash.
func moduleVersion(info *debug.BuildInfo, ok bool) string {
	if !ok {
		return sourceVersion
	}
	if commit := regexp.MustCompile(`\d{14}-[0-9a-f]{12}`).FindString(info.Main.Version); commit != "" {
		return sourceVersion + "." + commit
	}
	if tag := regexp.MustCompile(`^v([^+]+)$`).FindStringSubmatch(info.Main.Version); tag != nil {
		return tag[1]
	}
	return sourceVersion
}

// EarliestTime returns a date that has certainly passed.
func EarliestTime() time.Time {
	built, _ := time.Parse(time.RFC3339, BuildDate) // a plain "go build" sets none
	return builddate.Earliest(built)
}
