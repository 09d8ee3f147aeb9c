package program

import (
	"regexp"
	"strings"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

var githubRemote = regexp.MustCompile(`(?i)^(?:\w+://)?(?:[^/]*@)?github\.com[:/]([\w-]+/[\w.-]+?)(?:\.git)?/?$`)

// githubURL returns the same URL for all ways to clone a repository, and never a login. It is empty for other hosts.
func githubURL(remote string) string {
	m := githubRemote.FindStringSubmatch(remote)
	if m == nil {
		return ""
	}
	return "https://github.com/" + strings.ToLower(m[1])
}

// Annotations returns a new map that links an image or a chart to its repository on GitHub. Without that link, GHCR denies
// the release workflow a package that was first pushed from a laptop.
func (s Source) Annotations() map[string]string {
	if s.url == "" {
		return map[string]string{}
	}
	return map[string]string{ocispec.AnnotationSource: s.url}
}
