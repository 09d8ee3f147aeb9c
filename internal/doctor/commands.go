package doctor

import (
	"cmp"
	"net"
	"strings"

	"github.com/strongroom/strongroom/internal/base/shell"
)

const (
	rerun        = "vault operator doctor"
	applySeals   = "vault operator seals apply  # once per key holder"
	saveSnapshot = "vault operator raft snapshot save backup-$(date +%Y%m%dT%H%M%S).snap" // an earlier snapshot may be better
	sealsStatus  = "vault operator seals status"
	addSchedule  = "vault write sys/storage/raft/snapshot-auto/config/offsite " +
		"storage_type=aws-s3 interval=1h on_change=10s path_prefix=strongroom" +
		" aws_s3_endpoint=<ENDPOINT> aws_s3_bucket=<BUCKET> aws_access_key_id=<ACCESS_KEY_ID> aws_secret_access_key=<SECRET_ACCESS_KEY>"
)

// commands builds the fixes that differ between pods and machines with systemd.
type commands struct{ namespace, recommended string }

func (f Facts) commands() commands { return commands{f.Namespace, f.Recommended} }

// forPlatform returns the template for a pod or for a machine, whichever the cluster runs on, with {ns} and {node} filled in.
func (c commands) forPlatform(m Member, pod, machine string) string {
	template := machine
	if c.namespace != "" {
		template = pod
	}
	return strings.NewReplacer("{ns}", quote(c.namespace), "{node}", c.nodeName(m)).Replace(template)
}

// nodeName returns the member's pod or host as a shell word, or a placeholder if its address does not show that.
func (c commands) nodeName(m Member) string {
	host, _, _ := net.SplitHostPort(m.Address)
	if c.namespace == "" {
		return cmp.Or(quote(host), "<HOST>")
	}

	if host == "" || net.ParseIP(host) != nil {
		return "<POD>"
	}
	pod, _, _ := strings.Cut(host, ".")
	return quote(pod)
}

// adviseUnreachable restarts nothing. The node may be running, and only be cut off.
func (f Facts) adviseUnreachable(m Member) string {
	return f.commands().forPlatform(m, "kubectl describe pod -n {ns} {node}", "ssh {node} sudo systemctl start strongroom") +
		"  # if it already runs, check its log, its clock and the network\n" +
		offerReplacement(f.mayReplaceUnsaved(m), "it exits because its data is damaged")
}

func (c commands) logs(m Member) string {
	return c.forPlatform(m, "kubectl logs -n {ns} {node}", "ssh {node} sudo journalctl -u strongroom")
}

func (c commands) run(m Member, command string) string {
	return c.forPlatform(m, "kubectl exec -it -n {ns} {node} -- ", "ssh {node} ") + command
}

func (c commands) unseal(m Member, flags string) string {
	if c.namespace != "" {
		return c.run(m, "vault operator unseal"+flags)
	}
	return "vault operator unseal" + flags + " -address=" + cmp.Or(quote(m.APIAddr), "<ADDRESS>")
}

func (f Facts) upgrade(m Member) string {
	return f.commands().upgrade(f.mayRestart(m), m)
}

func (c commands) upgrade(ok restartClearance, m Member) string {
	return c.restart(ok, m) +
		c.forPlatform(m, "  # after helm upgrade; one pod at a time", "  # after installing the new version; one node at a time")
}

// configure returns a Helm upgrade with flags, or the command for a machine.
func (c commands) configure(m Member, flags, machine string) string {
	return c.forPlatform(m, helmUpgrade+flags, machine)
}

const helmUpgrade = "helm upgrade <RELEASE> <CHART> -n {ns} --reuse-values "

// addAutoSeal keeps the key shares, so that losing the new key loses no data.
func (c commands) addAutoSeal(ok restartClearance) string {
	const caution = "# Anyone with this key and a disk can read all data. Other seals: docs/operations/auto-unseal.md\n"
	if c.recommended != "" {
		return caution + c.addRecommendedSeal()
	}

	return caution + c.forPlatform(Member{},
		`kubectl create secret generic vault-unseal -n {ns} --from-literal=current_key="$(openssl rand -hex 32)"
`+helmUpgrade+`--set-json 'server.seals=[{"type":"static","secretName":"vault-unseal","secretKeys":["current_key"],"config":{"current_key_id":"1"}},{"type":"shamir"}]'
`+c.restart(ok, Member{})+`  # each pod in turn; unseal it before you delete the next
kubectl exec -it -n {ns} <POD> -- vault operator unseal  # once per key holder, when the new pod runs
vault login  # if you run vault in a pod, because a new pod has no token
`, `(umask 077; openssl rand -out <KEY_FILE> 32)  # as the server's user; copy it to every node, but not to the data's disk
printf '\nenable_multiseal = true\nseal "static" {\n  priority = 1\n  current_key_id = "1"\n  current_key = "file://<KEY_FILE>"\n}\nseal "shamir" {}\n' >> <CONFIG_FILE>  # on every node
sudo systemctl reload strongroom  # on every node
`) + applySeals
}

// enableAudit warns about /vault/logs, which is an emptyDir in the chart.
func (c commands) enableAudit(path, file string) string {
	enable := "vault audit enable "
	if path != "file" {
		enable += "-path=" + path + " "
	}
	enable += "file file_path=" + quote(file)

	if c.namespace != "" && strings.HasPrefix(file, "/vault/logs/") {
		return "# By default, this file is deleted with its pod, and is not rotated. For a volume, see the chart's server.auditStorage\n" +
			enable
	}
	return enable
}

// declareAudit adds a file device to the configuration.
func (c commands) declareAudit(path, file string) string {
	block := `audit "file" "` + path + `" { file_path = "` + file + `" }`
	return c.configure(Member{}, "-f <VALUES_FILE>  # then restart the pods. In that file, first add to the server's config: "+block,
		`printf '\n`+block+`\n' >> <CONFIG_FILE>  # on every node, then send it SIGHUP`)
}

// quote makes s one shell word. It leaves "" empty, so that the caller can substitute a placeholder.
func quote(s string) string {
	if s == "" {
		return ""
	}
	return shell.Quote(s)
}
