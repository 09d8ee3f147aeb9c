package doctor

// KitEnd is the last line of a recovery kit.
const KitEnd = "# End of the kit"

// RewriteKitCommand returns the shell command that replaces the user's kit, and keeps the old one.
// It looks for KitEnd, so that it does not rely on kubectl's exit code after a lost connection.
func RewriteKitCommand(namespace, pod string) string {
	return "(umask 077; k=recovery-kit.yaml; kubectl exec -i -n " + quote(namespace) + " " + quote(pod) +
		" -- vault operator setup -rewrite-kit < $k > $k.new && grep -q '^" + KitEnd + "' $k.new && cat $k >> $k.old && mv $k.new $k)"
}
