package kv

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func searchCommand() *cli.Command {
	return &cli.Command{
		Name: "search", Synopsis: "Find secrets by path or key name", Activity: "Searching", Status: cli.StatusEarly,
		Usage: "[options] TEXT [FOLDER]", Min: 1, Max: 2, Output: cli.Formatted,
		Help: `
Lists the secrets whose path or key names contain TEXT, in upper or lower case. It searches the folders that your
token can list, in all KV engines or below FOLDER. It reads no value.

    $ {cmd} stripe
    $ {cmd} DB_PASSWORD secret/prod/

Key names need KV version 2, and read on MOUNT/subkeys/PATH. Otherwise, add -read-data. The exit code is 2 if
nothing matches.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var s kvSearch
			cli.MountFlag(f, &s.mount)
			f.BoolVar(&s.readsData, "read-data", false, "Read a secret itself, if that is the only way to get its key names. "+
				"The server records that as a read. Values are still not searched or printed.")
			return cli.Request(s.run).Action()
		},
	}
}

// kvSearch is one run of kv search.
type kvSearch struct {
	mount     string
	readsData bool

	kv     *kvClient
	text   string      // in lower case
	folder *cli.KVPath // nil for all engines
}

type searchMatch struct {
	Path        string   `json:"path"`
	PathMatches bool     `json:"path_matches"`
	Keys        []string `json:"keys"`
	Deleted     bool     `json:"deleted,omitempty"`

	exists, keysSearched bool
}

func (s *kvSearch) run(ctx context.Context, c *cli.Call, client *api.Client) (err error) {
	s.text = strings.ToLower(strings.TrimSpace(c.Args[0]))
	if s.text == "" {
		return cli.Usagef(`The text is empty. To list all secrets, run "vault kv list -recursive"`)
	}
	if s.kv, err = newClient(c, client); err != nil {
		return err
	}

	scope, err := s.findSecrets(ctx, c, client)
	if err != nil {
		return err
	}

	var names []string
	byName := map[string]cli.KVPath{}
	for _, secret := range scope.sortedSecrets() {
		names = append(names, secret.Name())
		byName[secret.Name()] = secret
	}

	matches := []searchMatch{}
	failures := scope.allGaps()
	searched, withoutKeys := 0, 0
	match := func(name string) (searchMatch, error) { return s.match(ctx, byName[name], scope.secrets[byName[name]]) }
	err = forEachPath(ctx, names, match, func(m searchMatch, err error) {
		if err != nil {
			failures = append(failures, fmt.Errorf("cannot read the keys of %s: %w", byName[m.Path], err))
		}
		if !m.exists {
			return
		}

		searched++
		c.StatusLine.Set(fmt.Sprintf("Searching: %d of %d", searched, len(names)))
		if !m.keysSearched {
			withoutKeys++
		}
		if m.PathMatches || len(m.Keys) > 0 {
			matches = append(matches, m)
		}
	})
	if err != nil {
		return err
	}

	if err := c.Print(matches, func() string { return matchesTable(matches, c.ReportName) }); err != nil {
		return err
	}
	s.noteLimits(c, withoutKeys, scope.count(folderDenied))
	if err := reportPathErrors(c, failures); err != nil {
		return err
	}

	switch { // the text is not repeated, because someone may have searched for a value
	case len(matches) > 0:
		return nil
	case searched == 0 && s.folder != nil:
		return adviseOnSection(c, *s.folder, cli.Responsef("The token can list no secrets below %s.", s.folder))
	case searched > 0 && withoutKeys == searched:
		return cli.Responsef("No match in the paths of %s.", cli.CountOf(searched, "secret"))
	}
	return cli.Responsef("No match in %s. Values are never searched.", cli.CountOf(searched, "secret"))
}

func (s *kvSearch) findSecrets(ctx context.Context, c *cli.Call, client *api.Client) (*kvScope, error) {
	scope := newScope(s.kv)
	scope.namesOnly = true
	if len(c.Args) == 1 && s.mount == "" {
		return scope, scope.addReadable(ctx, client.Namespace())
	}

	folder, err := s.kv.locate(ctx, s.mount, strings.Join(c.Args[1:], ""))
	if err != nil {
		return nil, err
	}
	s.folder = &folder
	if folder.Key != "" && !cli.HasFinalSlash(c.Args[len(c.Args)-1]) {
		scope.secrets[folder] = false // the argument may name a secret
	}
	return scope, scope.addReadableBelow(ctx, []cli.KVPath{folder}, client.Namespace())
}

// match searches one secret. One that was not listed counts only if the server confirms that it exists.
func (s *kvSearch) match(ctx context.Context, secret cli.KVPath, isListed bool) (searchMatch, error) {
	name := secret.Key // every path would match the mount's name
	if strings.Contains(s.text, "/") {
		name = secret.Name()
	}
	m := searchMatch{Path: secret.Name(), PathMatches: strings.Contains(strings.ToLower(name), s.text), Keys: []string{}, exists: isListed}

	for _, section := range s.sectionsWithKeys(secret) {
		response, err := s.kv.get(ctx, secret.APIPath(section), nil)
		if isPathDenied(err) {
			continue
		}
		if err != nil {
			return m, err
		}

		data := response
		if secret.V2 {
			data, _ = response[section].(map[string]any)
		}
		m.exists = isListed || response != nil
		m.keysSearched = true
		m.Deleted = data == nil
		m.Keys = s.appendMatchingKeys(m.Keys, "", data)
		return m, nil
	}

	if !isListed && secret.V2 {
		versions, _ := s.kv.listVersions(ctx, secret)
		m.exists = versions != nil
	}
	return m, nil
}

func (s *kvSearch) sectionsWithKeys(secret cli.KVPath) (sections []string) {
	if secret.V2 {
		sections = append(sections, "subkeys")
	}
	if s.readsData {
		sections = append(sections, "data")
	}
	return sections
}

// appendMatchingKeys writes the key of a nested object as parent.child.
func (s *kvSearch) appendMatchingKeys(keys []string, prefix string, data map[string]any) []string {
	for _, key := range cli.SortedKeys(data) {
		if strings.Contains(strings.ToLower(prefix+key), s.text) {
			keys = append(keys, prefix+cli.ShownKey(key, data[key]))
		} else if nested, ok := data[key].(map[string]any); ok {
			keys = s.appendMatchingKeys(keys, prefix+key+".", nested)
		}
	}
	return keys
}

func (s *kvSearch) noteLimits(c *cli.Call, withoutKeys, deniedFolders int) {
	if withoutKeys > 0 {
		advice := "They need KV version 2 and read on MOUNT/subkeys/PATH. To read the secrets instead, add -read-data."
		if s.readsData {
			advice = "The token may not read them."
		}
		c.Warn(fmt.Sprintf("The key names of %s were not searched. %s", cli.CountOf(withoutKeys, "secret"), advice))
	}
	if deniedFolders > 0 {
		c.Note(fmt.Sprintf("Listing was denied for %s, which may have more matches.", cli.CountOf(deniedFolders, "folder")))
	}
}

func matchesTable(matches []searchMatch, format cli.NameFormat) string {
	if len(matches) == 0 {
		return ""
	}

	rows := []string{cli.Row("Path", "Matching keys")}
	for _, match := range matches {
		keys := slices.Clone(match.Keys)
		for i := range keys {
			keys[i] = format(keys[i])
		}
		if match.Deleted {
			keys = []string{"(deleted)"}
		}
		rows = append(rows, cli.Row(format(match.Path), strings.Join(keys, ", ")))
	}
	return cli.Table(rows)
}
