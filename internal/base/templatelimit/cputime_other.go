//go:build !linux && !darwin

package templatelimit

import "time"

// We release no binaries for these systems. Wall time lets other modules import our packages there.

func threadCPUTime() time.Duration { return time.Duration(time.Now().UnixNano()) }

func processCPUTime() time.Duration { return threadCPUTime() }
