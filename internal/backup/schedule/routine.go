package schedule

// IsRoutine reports whether a write to key is not a change, so that a comparison of snapshots ignores what a backup does.
func IsRoutine(key string) bool { return isRoutine(key) }
