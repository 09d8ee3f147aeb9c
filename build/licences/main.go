// Command licences writes which modules are in the server, and under which
// licence each is, for the web UI to show: ui/dist/modules.json, which the server
// embeds. What is in the server is what the go command says that it is built of.
//
// A module without a licence, or under one that this project does not take, is
// an error, so that it is noticed when it comes in.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/build/program"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "licences:", err)
		os.Exit(1)
	}
}

func run() error {
	mod, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return fmt.Errorf("go env GOMOD: %w", err)
	}
	root := filepath.Dir(strings.TrimSpace(string(mod)))
	text, err := text(root)
	if err != nil {
		return err
	}
	path := filepath.Join(root, "ui", "dist", "modules.json")
	if have, err := os.ReadFile(path); err == nil && bytes.Equal(have, text) {
		return nil
	}
	return os.WriteFile(path, text, 0o644)
}

// text is the content of modules.json.
func text(root string) ([]byte, error) {
	modules, err := list(root, "./cmd/strongroom")
	if err != nil {
		return nil, err
	}
	return json.MarshalIndent(modules, "", "  ") // in the order of their names
}

// list is the licence of each module that the program is made of, without the main one.
func list(root, pkg string) (map[string]string, error) {
	cmd := exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}\t{{with .Replace}}{{.Dir}}{{else}}{{.Dir}}{{end}}{{end}}{{end}}", pkg)
	cmd.Dir = root
	cmd.Env = append(os.Environ(), "CGO_ENABLED=1", "GOOS=linux") // both affect the modules, and the committed list must not vary
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list -deps %s: %w", pkg, err)
	}
	modules := map[string]string{}
	for line := range strings.Lines(string(out)) {
		module, dir, found := strings.Cut(strings.TrimSpace(line), "\t")
		if !found || modules[module] != "" {
			continue
		}
		if modules[module], err = program.Licence(dir); err != nil {
			return nil, fmt.Errorf("%s: %w", module, err)
		}
	}
	return modules, nil
}
