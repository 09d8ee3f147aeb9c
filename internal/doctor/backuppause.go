package doctor

// pauseFix moves the schedule. Sharing the prefix affects the other cluster's restores too, so that command is a comment.
func (f Facts) pauseFix(s Schedule) string {
	return f.newPrefixFix(s) + "\n" +
		"# Or share the prefix, although you must then choose between its clusters in a recovery: " +
		"vault write " + s.path("config") + " allow_shared_prefix=true"
}
