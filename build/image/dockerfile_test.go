//go:build charts

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// readStages returns the configuration of each stage of a Dockerfile.
func readStages(t *testing.T, path string) map[string]v1.Config {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	stages := map[string]v1.Config{}
	stage := ""
	for line := range strings.Lines(string(text)) {
		instruction, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		c := stages[stage]
		switch instruction {
		case "FROM":
			_, stage, _ = strings.Cut(rest, " AS ")
			c = v1.Config{}
		case "ENV":
			c.Env = append(c.Env, rest)
		case "USER":
			c.User = rest
		case "WORKDIR":
			c.WorkingDir = rest
		case "EXPOSE":
			c.ExposedPorts = map[string]struct{}{}
			for port := range strings.FieldsSeq(rest) {
				c.ExposedPorts[port] = struct{}{}
			}
		case "ENTRYPOINT":
			err = json.Unmarshal([]byte(rest), &c.Entrypoint)
		case "CMD":
			err = json.Unmarshal([]byte(rest), &c.Cmd)
		}
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		stages[stage] = c
	}
	return stages
}

// The Dockerfiles must configure their images as build/image does.
func TestDockerfileRunsTheSame(t *testing.T) {
	server, operator := kinds()
	for _, k := range []struct {
		path, stage string
		want        v1.Config
	}{{"../../Dockerfile", "server", server.config}, {"../../Dockerfile", "operator", operator.config}, {"../pkcs11.Dockerfile", "server", server.config}} {
		if got, want := fmt.Sprintf("%+v", readStages(t, k.path)[k.stage]), fmt.Sprintf("%+v", k.want); got != want {
			t.Errorf("%s, stage %s\nDockerfile:  %s\nbuild/image: %s", k.path, k.stage, got, want)
		}
	}
}
