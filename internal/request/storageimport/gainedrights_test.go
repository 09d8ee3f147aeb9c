package storageimport_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
)

func TestPoliciesThatGainARightAreReported(t *testing.T) {
	rule := func(path, capabilities string) string {
		return fmt.Sprintf("path %q { capabilities = [\"%s\"] }\n", path, strings.ReplaceAll(capabilities, " ", `", "`))
	}
	cases := []struct{ policy, gains string }{
		{rule("*", "create"), "sys/mounts/ (with create)"},
		{rule("sys/auth/a/b", "create"), "sys/auth/ (with create, if the token has sudo"},
		{rule("+/oidc/key/app-*", "update"), "identity/oidc/key/ (with update)"},
		{rule("identity/oidc/provider/{{identity.entity.name}}", "update"), "identity/oidc/provider/"},
		{rule("team/sys/mounts/+", "create"), "team/sys/mounts/"},
		{rule("sys/mounts*", "create") + rule("sys/mounts/+", "deny"), "sys/mounts/"},
		{rule("sys/mounts*", "create") + rule("sys/mounts/*", "deny"), ""},
		{rule("sys/mounts/*", "create") + rule("sys/mounts/*", "update"), ""},
		{rule("*", "create update"), ""},
		{rule("sys/mounts/*", "update"), ""},
		{rule("sys/mounts/+/tune", "create"), ""},
		{rule("identity/oidc/key/+/rotate", "update"), ""},
	}

	patches := []patch{{"core/namespaces/u", "", `{"id":"abcde","uuid":"u","path":"team/"}`}}
	for i, c := range cases {
		patches = append(patches, patch{fmt.Sprint("sys/policy/p", i), "", fmt.Sprintf(`{"Raw":%q}`, c.policy)})
	}

	cluster := loadRestricted(t, patches...)
	cluster.Run(t, func(t *testing.T, s *activetest.Server) {
		notes := map[string]string{}
		for _, note := range cluster.Import(t, s).Notes {
			if strings.Contains(note.Text, "gains a right") {
				notes[strings.TrimPrefix(note.Path, "sys/policies/acl/")] = note.Text
			}
		}

		for i, c := range cases {
			note := notes[fmt.Sprint("p", i)]
			if (note == "") != (c.gains == "") || !strings.Contains(note, c.gains) {
				t.Errorf("%s has the note %q, want %q", c.policy, note, c.gains)
			}
		}
		if note := notes["default"]; note != "" {
			t.Errorf("the default policy has the note %q", note)
		}
	})
}
