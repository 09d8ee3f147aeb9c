//go:build integration

package e2e_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/markdown"
)

const laptopPath = "../../../docs/guides/laptop.md"

// followLaptopGuide types a developer's day into one terminal, while another forwards the port.
func followLaptopGuide(t *testing.T, p *pods, password string) {
	forward := shellBlocks(t, laptopPath, "Connect")[0]
	newGuide(t, p, laptopPath, nil).run(t, forward, expectation{
		prints:    []string{`^Forwarding from`},
		meanwhile: func(t *testing.T, _ *guide) { workOnLaptop(t, newLaptop(t, p), password) },
	})
}

// newLaptop opens a terminal that has the CLI, an empty home directory and the page's files.
func newLaptop(t *testing.T, p *pods) *guide {
	binDir, err := cluster.Build(t.Context(), t.Output())
	if err != nil {
		t.Fatal(err)
	}
	blocks, err := markdown.Parse(readFile(t, laptopPath))
	if err != nil {
		t.Fatal(err)
	}

	g := newGuide(t, p, laptopPath, nil)
	g.does(t, "export HOME="+t.TempDir()+" PATH="+binDir+":$PATH VAULT_CONTEXT= VISUAL= EDITOR='sed -i s/correct/another/'")
	g.does(t, "export VAULT_ADDR=https://127.0.0.1:8200") // the default of tests is a closed port, and would override the context
	for _, b := range blocks {
		if b.Has("file") {
			write(t, filepath.Join(g.terminal.Dir, b.Marks["file"]), b.Text)
		}
	}
	return g
}

func workOnLaptop(t *testing.T, g *guide, password string) {
	g.terminal.ReplyTo(regexp.MustCompile(`Password \(will be hidden\): $`), func() string { return password })
	g.terminal.ReplyTo(regexp.MustCompile(`API_KEY \(will be hidden\): $`), func() string { return "typed-key" })

	g.run(t, shellBlocks(t, laptopPath, "Connect")[1], expectation{prints: []string{`^user +admin`, `^context +home$`}})
	g.follow(t, "Import a `.env` file", []expectation{
		{prints: []string{`^API_KEY=typed-key\nDB_PASSWORD='correct \$horse'\nDB_USER=shop$`}},
	})
	g.follow(t, "Copy, edit and compare", []expectation{
		{prints: []string{`^1 copied$`, `^version +2$`, `^dev/shop$`, `^prod/shop$`}},
		{prints: []string{`differ\n  ~ DB_PASSWORD\nexit code 1$`}},
	})

	stored := g.pods.vault(t, "vault-0", "kv", "get", "-field=DB_PASSWORD", "secret/prod/shop")
	if strings.TrimSpace(stored) != "another $horse" {
		t.Errorf("the edited password is %q", stored)
	}

	g.follow(t, "Find a secret and its changes", []expectation{
		{prints: []string{`^secret/prod/shop +DB_PASSWORD$`, `^2 .* userpass-admin +changed DB_PASSWORD$`}},
	})
	g.follow(t, "Run a program", []expectation{{prints: []string{`^debug <masked>$`}}})
	g.does(t, `vault run -env-file=dev.env -- printenv DB_PASSWORD | grep -Fx 'correct $horse'`)

	g.does(t, "git init -q && git config user.name Ann && git config user.email ann@example.com")
	g.follow(t, "Keep secrets out of Git", []expectation{{prints: []string{`^Installed \.git/hooks/pre-commit$`}}})
	g.does(t, `git add .env && ! REFUSAL=$(git commit -m 'Add settings' 2>&1)`)
	g.does(t, `grep -Fx '.env:2  secret/dev/shop#DB_PASSWORD  current' <<<"$REFUSAL" && ! git rev-parse --quiet --verify HEAD`)
	g.does(t, "git rm -q --cached .env && git add dev.env && git commit -q -m 'Add settings'")

	g.does(t, "TOKEN=$(vault print token)\nVAULT_TOKEN=$TOKEN vault token lookup")
	g.follow(t, "Log out", []expectation{{prints: []string{`^Success! Revoked`}}})
	g.does(t, `[[ $(VAULT_TOKEN=$TOKEN vault token lookup 2>&1) == *"invalid token"* ]]`)
	g.does(t, "vault login && vault whoami")
}
