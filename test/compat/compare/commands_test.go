package compare

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

var assignment = regexp.MustCompile(`^(\w+) := (.*)$`)

// playCommands runs a scenario of shell commands, in which "vault" is client, against a new server.
func playCommands(t *testing.T, s *scenario, client, binary string) []result {
	server := startServer(t, binary, false)
	defer server.stop()
	bin := filepath.Join(server.home, "bin")
	if err := os.Mkdir(bin, 0o700); err != nil {
		t.Fatal(err)
	}
	jq := must(gobuild.Tool(t.Context(), "gojq"))(t)
	for name, path := range map[string]string{"vault": client, "jq": jq, "openssl": conda.OpenSSL(t)} {
		if err := os.Symlink(path, filepath.Join(bin, name)); err != nil {
			t.Fatal(err)
		}
	}
	env := append(environment(server.home), "VAULT_ADDR="+server.address, "VAULT_TOKEN=root", "MOCK="+server.mock, "GITHUB="+server.github, "FREE="+freeport.Addr(t))
	vars, start := server.variables(), time.Now()
	var results []result
	for _, step := range s.compared() {
		name, command := "", step.text
		if m := assignment.FindStringSubmatch(command); m != nil {
			name, command = m[1], m[2]
		}
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		var stdout, stderr strings.Builder
		cmd := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", command)
		cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = server.home, env, &stdout, &stderr, 10*time.Second
		err := cmd.Run()
		cancel()
		if cmd.ProcessState == nil {
			t.Fatalf("%s:%d: %v", s.name, step.line, err)
		}
		if name != "" {
			vars.keep(name, strings.TrimSpace(stdout.String()))
			env = append(env, name+"="+vars.values[name])
		}
		output := parseOutput(stdout.String())
		results = append(results, result{
			status: cmd.ProcessState.ExitCode(), messages: stdout.String() + stderr.String(), warnings: printedWarnings(stdout.String(), stderr.String()),
			body: vars.normalize(output), elapsed: time.Since(start), succeeded: cmd.ProcessState.Success(), shape: vars.outputShape(output),
		})
	}
	return results
}

var warningOutput = regexp.MustCompile(`(?ims)^warning\b.*`)

// printedWarnings returns the warnings in a command's JSON output and on its stderr.
func printedWarnings(stdout, stderr string) string {
	output, _ := decodeJSON([]byte(stdout)) // nil for a table
	return warningsIn(output) + warningOutput.FindString(stderr)
}

var (
	pemBody    = regexp.MustCompile(`(?s)(-----BEGIN [A-Z ]+-----).*?-----END [A-Z ]+-----`)
	cellBorder = regexp.MustCompile(`\s{2,}`)
	wholeCell  = regexp.MustCompile(`^\d+$`)
)

// A table maps the first cell of each row to the others.
type table map[string]any

// outputShape is shapeOf for a command's output. A table's cells have no type, so only the names of its rows count.
func (v *variables) outputShape(output any) any {
	switch x := output.(type) {
	case string:
		return nil
	case table:
		names := map[string]any{}
		for name := range x {
			name, _, _ = strings.Cut(name, ": ") // YAML
			names[v.maskKey(name)] = nil
		}
		delete(names, lastRead)
		return names
	}
	return v.shapeOf(output)
}

// parseOutput reads JSON, a single value, or tables. It leaves out lines of prose.
func parseOutput(output string) any {
	if value, err := decodeJSON([]byte(output)); err == nil && strings.ContainsAny(output, "{[") {
		if object, ok := value.(map[string]any); ok {
			delete(object, "warnings")
		}
		return value
	}
	if !strings.Contains(strings.TrimSuffix(output, "\n"), "\n") || strings.HasPrefix(output, "-----BEGIN") {
		return output
	}
	rows := table{}
	for line := range strings.Lines(pemBody.ReplaceAllString(output, "$1")) {
		cells := cellBorder.Split(strings.Trim(line, "= \n"), -1)
		words := len(strings.Fields(cells[0]))
		if strings.Trim(line, "- \n") == "" || words > 4 || words > 2 && len(cells) == 1 {
			continue
		}
		values := mapSlice(cells[1:], func(cell string) any { return tableValue(cells[0], cell) })
		key := cells[0]
		for rows[key] != nil {
			key += "'"
		}
		if rows[key] = row(values); len(values) == 1 {
			rows[key] = values[0]
		}
	}
	return rows
}

// tableValue turns numbers and remaining times into JSON numbers, so that they get the same tolerance as in a response.
func tableValue(key, cell string) any {
	if wholeCell.MatchString(cell) {
		return json.Number(cell)
	}
	if duration, err := time.ParseDuration(cell); err == nil && countdown.MatchString(key) {
		return json.Number(fmt.Sprint(int64(duration.Seconds())))
	}
	return cell
}
