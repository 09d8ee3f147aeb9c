//go:build clients

package guides_test

import (
	"regexp"
	"testing"
)

func engineFixtures() map[string]fixture {
	return map[string]fixture{
		"guides/pki":             {install: func(t *testing.T) { installPackage(t, "certbot", "certbot") }, setup: pkiGuideSetup},
		"reference/pki-commands": {setup: func(t *testing.T, s *session) { s.follow(t, "guides/pki", pkiGuideCASection) }},
		"guides/database":        {install: databaseGuideInstall, setup: databaseGuideSetup},
		"guides/plugins":         {install: func(t *testing.T) { pluginGuideBuild(t, "sample") }, setup: pluginGuideSetup},
		"guides/agent":           {setup: agentGuideSetup},
	}
}

// engineCredentials returns the last password that the page printed for a username that starts with prefix.
func engineCredentials(t *testing.T, s *session, prefix string) (username, password string) {
	t.Helper()
	pattern := regexp.MustCompile(`(?m)^password +(\S+)\n(?:\w+ +.*\n)*?username +(` + prefix + `\S*)$`)
	matches := pattern.FindAllStringSubmatch(s.transcript, -1)
	if matches == nil {
		t.Fatalf("the page printed no credentials for %s", prefix)
	}
	last := matches[len(matches)-1]
	return last[2], last[1]
}

// engineScript installs a shell script. The shell writes it, because a file that this process wrote could still be open in a forked child.
func engineScript(t *testing.T, s *session, path, commands string) {
	t.Helper()
	writeFile(t, "/run/script", "#!/bin/sh\n"+commands+"\n")
	s.run(t, "install -D /run/script "+path)
}
