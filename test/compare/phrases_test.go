package compare

import "strings"

// phrases are the only words that Strongroom shares with Vault's messages, each with a client that matches it.
var phrases = []struct{ text, client string }{
	{"permission denied", ""}, {"invalid token", ""}, {"bad token", ""}, {"invalid accessor", ""}, {"missing client token", ""},
	{"check-and-set parameter did not match", ""}, {"check-and-set parameter required", ""}, {"path is already in use", ""},
	{"no handler for route", ""}, {"unsupported path", ""}, {"unsupported operation", ""}, {"lease not found", ""}, {"invalid lease", ""},
	{"lease is not renewable", ""}, {"wrapping token is not valid or does not exist", ""}, {"no secret engine mount at", ""},
	{"no auth engine at", ""}, {"invalid role or secret id", ""}, {"invalid username or password", ""}, {"encryption key not found", ""},
	{"failed to find accessor entry", ""}, {"unable to find pki issuer for reference", ""}, {"rate limit quota exceeded", ""},
	{"message authentication failed", ""}, {"no default issuer", ""}, {"token not found", ""}, {"vault is sealed", ""},
}

// phrasesIn returns the phrases that a message contains.
func phrasesIn(message string) []string {
	var found []string
	for _, p := range phrases {
		if strings.Contains(strings.ToLower(message), p.text) {
			found = append(found, p.text)
		}
	}
	return found
}
