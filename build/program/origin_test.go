package program

import "testing"

func TestGitHubURL(t *testing.T) {
	const want = "https://github.com/alice/strong.room"
	for remote, want := range map[string]string{
		"https://github.com/alice/strong.room":                 want,
		"https://github.com/Alice/strong.room.git/":            want,
		"https://alice:token@github.com/alice/strong.room.git": want,
		"git@github.com:alice/strong.room.git":                 want,
		"ssh://git@github.com/alice/strong.room":               want,

		"":                  "",
		"/home/alice/clone": "",
		"https://github.com.example.com/alice/strong.room": "",
		"git@git.example.com:alice/strong.room.git":        "",
	} {
		if got := githubURL(remote); got != want {
			t.Errorf("%q gives %q, want %q", remote, got, want)
		}
	}
}
