package cli

import (
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/usertext"
)

const (
	passwordLabel   = "Password of the user admin:"
	sharesLabel     = "Key shares"
	unknownPassword = "(unchanged: write it here)"
)

func isKit(text string) bool {
	return strings.Contains(text, "STRONGROOM RECOVERY KIT") || strings.Contains(text, "stringData:")
}

// kitShares returns a kit's key shares, without the values in its Secret that look like shares.
func kitShares(text, location string) ([]string, error) {
	keys, _ := parseKitKeys(text)
	if len(keys.Shares) == 0 {
		return nil, usagef("The recovery kit %s has no key shares. "+
			"Add them as comments below its line \"# Key shares\", or give them without the kit", location)
	}
	return keys.Shares, nil
}

// parseKitKeys returns the last password and the last list of shares in a file of kits, and whether earlier ones differ.
// It does not need valid YAML, because earlier releases mixed messages into the kit, and people edit it.
func parseKitKeys(text string) (keys kitKeys, conflict bool) {
	secretEntry := regexp.MustCompile(`^\s+[A-Z][A-Z0-9_]*:`)

	var lists []kitKeys
	inList := false
	for line := range strings.Lines(usertext.Lines(text)) {
		content := strings.TrimSpace(strings.TrimLeft(strings.TrimSpace(line), "#"))
		words := strings.Join(strings.Fields(content), " ")

		switch {
		case strings.HasPrefix(words, passwordLabel):
			_, password, _ := strings.Cut(content, ":")
			password = strings.TrimSpace(commentText(strings.ReplaceAll(password, unknownPassword, "")))
			if password == "" {
				continue
			}
			if keys.Password != "" && keys.Password != password {
				conflict = true
			}
			keys.Password = password
			continue
		case strings.HasPrefix(words, sharesLabel):
			lists = append(lists, kitKeys{otherThreshold: !strings.Contains(words, "any three")})
			inList = true
		case strings.HasPrefix(line, messagePrefix), strings.Contains(line, "://"), secretEntry.MatchString(line):
			continue // messages, URLs and the Secret's values can look like shares
		case isKit(words): // the next kit begins
			inList = false
		}

		if inList {
			list := &lists[len(lists)-1]
			list.Shares = append(list.Shares, findShares(line)...)
		}
	}

	for _, list := range lists {
		if list.Shares == nil {
			continue
		}
		if keys.Shares != nil && !slices.Equal(keys.Shares, list.Shares) {
			conflict = true
		}
		keys.earlierShares = append(keys.earlierShares, keys.Shares...)
		keys.Shares, keys.otherThreshold = list.Shares, list.otherThreshold
	}
	return keys, conflict
}

// kitKeys are known only to the run that created them.
type kitKeys struct {
	Shares   []string `json:"shares"`
	Password string   `json:"password"`

	otherThreshold bool // the shares come from a kit that does not say "any three"

	earlierShares []string // of the kit's lists before that of Shares
}
