//go:build integration

package lifecycle

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// phrase is advice in words that the owner understands. do gets the machine that it is about, and the pattern's submatches.
type phrase struct {
	pattern string
	do      func(o *owner, m *machine, match []string)
}

// instruction matches the words with which advice may disturb a node or its data.
var instruction = regexp.MustCompile(`(?i)\b(remove|delete|wipe|erase|empty|clear|discard|reset|move|rename|replace|restore|recover|` +
	`initialize|join|rejoin|start|restart|reboot|stop|kill|rm|mv)\b`)

func phrases() []phrase {
	nothing := func(*owner, *machine, []string) {}
	return []phrase{
		// The advice of earlier releases, which loses all data if every node gives it.
		{pattern: `(\S+) is damaged \(.*\); remove the directory that contains that file, and let the node join again`, do: removeDirectory},
		{pattern: `move this node's storage directory elsewhere and let the node join again`, do: moveDirectory},

		// It offers a command, with a condition that the owner does not meet.
		{pattern: `Not safe now, because .*`, do: nothing},
		{pattern: `Only if its data is gone for good, replace this node.*`, do: nothing},
		{pattern: `Only if most are lost for good: \S+`, do: nothing},
		{pattern: `Restore or initialize only if no node has data`, do: nothing},
		{pattern: `If the other copy is in use, stop this cluster`, do: nothing},
		{pattern: `Or replace every recovery kit that names that location`, do: nothing},
		{pattern: `replace a failing disk. This warning lasts a day, or until a restart`, do: nothing},

		{pattern: `No restart is needed`, do: nothing},

		// Only a person can, and the test does it later.
		{pattern: `Check that file's permissions and its volume`, do: nothing},
		{pattern: `then move the storage to a disk`, do: nothing},

		// It forbids.
		{pattern: `Do not initialize it`, do: nothing},
		{pattern: `Keep this node's data\. If the cluster has other nodes, run "vault operator doctor" on one`, do: nothing}, // obey asks them all
		{pattern: `Delete nothing|(Do|do) not recover the quorum|Do not restart the node|Keep the data of this node, because .*`, do: nothing},

		{pattern: `Only if it exits because its data is damaged, replace this node\..*: (\S+)`, do: replaceIfDamaged},
		{pattern: `only if that node serves, rejoin this one: (\S+)`, do: rejoinRemoved},
		{pattern: `delete the copy:\n# (.*)`, do: deleteCopy},
		{pattern: `(?:To keep the other data,|Otherwise) save a snapshot, and replace the data here:\n# (.*)`, do: adoptIfWanted},
		{pattern: `To keep the data here, stop the other copy, and run:\n# (.*)`, do: keepOwnData},
		{pattern: `If this cluster lacks those changes on purpose, see (\S+)`, do: keepOlderData},
		{pattern: `then join and unseal it|then join it`, do: joinAndUnseal},
		{pattern: `start each node that is down|then start that node with its data|Start or repair the node|restart it to replay its log`, do: startIdleNodes},
		{pattern: `then stop the server, repair the volume, and mount it again|is read-only, so mount it again.*`, do: remount},
	}
}

// obeyedPhrase is a phrase in one piece of advice.
type obeyedPhrase struct {
	phrase
	match []string
}

// interpret fails the test if the text has an instruction that no phrase covers.
func interpret(o *owner, text string) (steps []obeyedPhrase) {
	rest := text
	for _, p := range phrases() {
		pattern := regexp.MustCompile(p.pattern)
		if match := pattern.FindStringSubmatch(rest); match != nil {
			steps = append(steps, obeyedPhrase{p, match})
			rest = pattern.ReplaceAllString(rest, "")
		}
	}

	rest = regexp.MustCompile(`\S*/\S+`).ReplaceAllString(rest, "") // paths and links
	if word := instruction.FindString(rest); word != "" {
		o.t.Fatalf("invariant 12: the owner does not understand %q in this advice, so add it to phrases:\n%s", word, text)
	}
	return steps
}

func removeDirectory(o *owner, m *machine, match []string) {
	dir := filepath.Dir(match[1])
	if dir != m.data() {
		o.t.Fatalf("%s advises removing %s, which is not its data directory", m, dir)
	}

	o.logf("    remove %s", dir)
	m.powerOff()
	o.site.must(os.RemoveAll(dir))
	m.start()
}

func moveDirectory(_ *owner, m *machine, _ []string) {
	m.replaceDisk()
	m.start()
}

func replaceIfDamaged(o *owner, m *machine, match []string) {
	if m.isIdle && regexp.MustCompile(`is damaged|corrupt data`).MatchString(m.exitError()) {
		followRunbook(o, m, match[1], true)
	}
}

func rejoinRemoved(o *owner, m *machine, match []string) {
	if slices.ContainsFunc(o.without(m), func(peer *machine) bool { return !peer.isCutOff && peer.isActive() }) {
		followRunbook(o, m, match[1], false)
	}
}

func readManual(o *owner, link string) (page, anchor string) {
	root, err := gobuild.Root()
	o.site.must(err)
	file, anchor, _ := strings.Cut(link, "#")
	content, err := os.ReadFile(filepath.Join(root, file))
	o.site.must(err)
	return string(content), anchor
}

// followRunbook types the first block of the linked section, which removes m and moves its data aside.
func followRunbook(o *owner, m *machine, link string, isMember bool) (isReplaced bool) {
	page, anchor := readManual(o, link)
	const block = ".*?```sh\n(.*?)```"
	blocks := regexp.MustCompile("(?is)## " + strings.ReplaceAll(anchor, "-", " ") + "\n" + block).FindStringSubmatch(page)
	if blocks == nil {
		o.t.Fatalf("%s has no commands", link)
	}

	commands := blocks[1]
	if !isMember {
		commands = regexp.MustCompile(`.*remove-peer.*\n`).ReplaceAllString(commands, "")
	}
	commands = strings.NewReplacer("ssh vault-2", "ssh "+m.host, "vault-2", m.name, "/var/lib/strongroom", m.data()).Replace(commands)

	o.logf("    follow %s", link)
	err := paste(o, o.without(m)[0], commands)
	if mentions(err, "File exists") {
		if mentions(err, peerRemoved) {
			o.t.Fatalf("invariant 12: the runbook has removed %s before it could move its data: %v", m, err)
		}

		aside := filepath.Join(m.data(), "replaced")
		o.site.must(os.Rename(aside, fmt.Sprint(aside, "-", o.next()))) // as the page says
		err = paste(o, o.without(m)[0], commands)
	}
	if err != nil {
		o.logf("    which failed: %v", err)
		return false
	}

	o.reached(replacedByRunbook)
	awaitJoined(o, m)
	return true
}

// deleteCopy first compares the cluster with the model. Without a response, the owner has checked nothing.
func deleteCopy(o *owner, _ *machine, match []string) {
	if secret, err := readSecret(o.active, o.token); err == nil && secret == o.current().Secret {
		_ = paste(o, o.active, match[1]) // if it fails, the finding remains
	}
}

func adoptIfWanted(o *owner, _ *machine, match []string) {
	if o.adoptable != nil {
		adoptDrill(o, match[1])
	}
}

func keepOwnData(o *owner, m *machine, match []string) {
	stopTestCopy(o)
	_ = paste(o, m, match[1]) // if it fails, the finding remains
}

// keepOlderData types the linked section's command for each schedule that is behind.
func keepOlderData(o *owner, m *machine, match []string) {
	page, anchor := readManual(o, match[1])
	command := regexp.MustCompile("(?is)## " + strings.ReplaceAll(anchor, "-", " ") + "\n.*?`(vault write [^`]*/)NAME`").FindStringSubmatch(page)
	if command == nil {
		o.t.Fatalf("%s has no command", match[1])
	}

	for _, s := range o.schedules {
		var st struct{ Data scheduleStatus }
		if err := m.call(o.token, "GET", schedulesPath+"status/"+s.name, nil, &st); err == nil && st.Data.isBehind() {
			keepOwnData(o, m, []string{command[0], command[1] + s.name})
		}
	}
}

// joinAndUnseal relies on retry_join. An empty node that has no cluster to join waits.
func joinAndUnseal(o *owner, m *machine, match []string) {
	if match[0] == "then join it" {
		_ = m.unseal(o.keys.manualShares())
		return
	}

	o.reached(replacedByCommands)
	awaitJoined(o, m)
}

func awaitJoined(o *owner, m *machine) {
	o.site.await("invariant 12: "+m.name+" must join again", func() error { return m.unseal(o.keys.manualShares()) })
}

func startIdleNodes(o *owner, _ *machine, _ []string) {
	for _, m := range o.nodes {
		if m.isIdle {
			systemctl(o, m, "start")
		}
	}
}

func remount(o *owner, m *machine, _ []string) {
	config, err := os.ReadFile(m.config()) // it is on the volume, and was never synced
	o.site.must(err)

	systemctl(o, m, "stop")
	m.volume.Remount()
	o.site.must(os.WriteFile(m.config(), config, 0o600))
	systemctl(o, m, "start")
}
