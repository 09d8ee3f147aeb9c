//go:build clients

package dotenv

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/thirdparty"
)

// program is a real reader of .env files.
type program struct {
	name    string
	dialect Dialect

	// read returns the variables in dir/.env, or nil if the program rejects the file. Some programs must be told the names.
	read func(dir string, names []string) map[string]string

	losesKeys bool // Node.js 20 mangles a name after a tab or an indented comment
}

func realPrograms(t *testing.T) []program {
	installZsh(t)
	compose := condaBinary(t, "docker-compose=5", "docker-compose")
	node := condaBinary(t, "nodejs=24", "node")
	kubectl := condaBinary(t, "kubernetes-client=1.34", "kubectl")

	const file = `fs.readFileSync(".env", "utf8")`
	const withDotenv = "JSON.stringify(require(process.argv[1]).parse(" + file + "))"
	return []program{
		{name: "Compose .env", dialect: Compose, read: composeReader(compose, false)},
		{name: "Compose env_file", dialect: Compose, read: composeReader(compose, true)},
		{name: "node --env-file", dialect: Node, read: jsonReader(node, "--env-file=.env", "-p", "JSON.stringify(process.env)")},
		{name: "installed node", dialect: Node, read: jsonReader("node", "-p", "JSON.stringify(util.parseEnv("+file+"))"), losesKeys: true},
		{name: "dotenv", dialect: Node, read: jsonReader(node, "-p", withDotenv, npmDotenv(t))},
		{name: "sh", dialect: Shell, read: shellReader("sh")},
		{name: "bash", dialect: Shell, read: shellReader("bash")},
		{name: "zsh", dialect: Shell, read: shellReader("zsh")},
		{name: "kubectl", dialect: Literal, read: kubectlReader(kubectl)},
	}
}

func condaBinary(t *testing.T, condaPackage, name string) string {
	t.Helper()
	binDir, err := conda.Install(t.Context(), t.Output(), condaPackage)
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(binDir, name)
}

// npmDotenv returns the directory of the version that the web UI's tests use.
func npmDotenv(t *testing.T) string {
	t.Helper()
	content, err := os.ReadFile("../../../ui/package-lock.json")
	if err != nil {
		t.Fatal(err)
	}
	var lock struct {
		Packages map[string]struct{ Version string }
	}
	if err := json.Unmarshal(content, &lock); err != nil {
		t.Fatal(err)
	}

	spec := "dotenv@" + lock.Packages["node_modules/dotenv"].Version
	dir := thirdparty.Cached(t, spec, func(dir string) error {
		npm := exec.CommandContext(t.Context(), "npm", "install", "--ignore-scripts", "--no-audit", "--prefix", dir, spec)
		npm.Stderr = t.Output()
		return npm.Run()
	})
	return filepath.Join(dir, "node_modules", "dotenv")
}

// output returns a command's stdout, or nil if it fails or complains. No command here needs a server.
func output(dir, name string, args ...string) []byte {
	var stderr strings.Builder
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	cmd.Env = []string{"HOME=" + dir, "LANG=C.UTF-8", "PATH=" + dir, "DOCKER_HOST=tcp://127.0.0.1:0"}
	cmd.Stderr = &stderr

	out, err := cmd.Output()
	if err != nil || stderr.Len() > 0 {
		return nil
	}
	return out
}

func jsonReader(name string, args ...string) func(string, []string) map[string]string {
	return func(dir string, _ []string) (variables map[string]string) {
		_ = json.Unmarshal(output(dir, name, args...), &variables) // nil if there is no output
		return variables
	}
}

func kubectlReader(kubectl string) func(string, []string) map[string]string {
	return func(dir string, _ []string) map[string]string {
		var secret struct{ Data map[string][]byte }
		out := output(dir, kubectl, "create", "secret", "generic", "app", "--from-env-file=.env", "--dry-run=client", "--output=json",
			"--server=http://127.0.0.1:0")
		if err := json.Unmarshal(out, &secret); err != nil {
			return nil
		}

		variables := map[string]string{}
		for name, value := range secret.Data {
			variables[name] = string(value)
		}
		return variables
	}
}

func shellReader(shell string) func(string, []string) map[string]string {
	return func(dir string, _ []string) map[string]string {
		out := output(dir, shell, "-c", "set -a; . ./.env; /usr/bin/env -0")
		if out == nil {
			return nil
		}

		variables := map[string]string{}
		for variable := range strings.SplitSeq(string(out), "\x00") {
			name, value, _ := strings.Cut(variable, "=")
			variables[name] = value
		}
		return variables
	}
}

func composeReader(compose string, asEnvFile bool) func(string, []string) map[string]string {
	return func(dir string, names []string) map[string]string {
		service := map[string]any{"image": "app", "environment": names} // a bare name takes its value from the project's .env
		args := []string{"--project-name=app", "config", "--format=json"}
		if asEnvFile {
			service = map[string]any{"image": "app", "env_file": ".env"}
			args = append([]string{"--env-file=" + os.DevNull}, args...)
		}
		project, _ := json.Marshal(map[string]any{"services": map[string]any{"app": service}})
		if err := os.WriteFile(filepath.Join(dir, "compose.yaml"), project, 0o600); err != nil {
			return nil
		}

		var config struct {
			Services map[string]struct{ Environment map[string]string }
		}
		if err := json.Unmarshal(output(dir, compose, args...), &config); err != nil {
			return nil
		}

		variables := map[string]string{}
		for name, value := range config.Services["app"].Environment {
			variables[name] = strings.ReplaceAll(value, "$$", "$") // the output is a Compose file again
		}
		return variables
	}
}
