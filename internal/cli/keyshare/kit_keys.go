package keyshare

import (
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/usertext"
)

const (
	PasswordLabel   = "Password of the user admin:"
	SharesLabel     = "Key shares"
	UnknownPassword = "(unchanged: write it here)"
)

func IsKit(text string) bool {
	return strings.Contains(text, "STRONGROOM RECOVERY KIT") || strings.Contains(text, "stringData:")
}

// KitShares returns a kit's key shares, without the values in its Secret that look like shares.
func KitShares(text, location string) ([]string, error) {
	keys, _ := ParseKitKeys(text)
	if len(keys.Shares) == 0 {
		return nil, cli.Usagef("The recovery kit %s has no key shares. "+
			"Add them as comments below its line \"# Key shares\", or give them without the kit", location)
	}
	return keys.Shares, nil
}

// ParseKitKeys returns the last password and the last list of shares in a file of kits, and whether earlier ones differ.
// It does not need valid YAML, because old kits have messages between their lines, and people edit them.
func ParseKitKeys(text string) (keys KitKeys, conflict bool) {
	secretEntry := regexp.MustCompile(`^\s+[A-Z][A-Z0-9_]*:`)

	var lists []KitKeys
	inList := false
	for line := range strings.Lines(usertext.Lines(text)) {
		content := strings.TrimSpace(strings.TrimLeft(strings.TrimSpace(line), "#"))
		words := strings.Join(strings.Fields(content), " ")

		switch {
		case strings.HasPrefix(words, PasswordLabel):
			_, password, _ := strings.Cut(content, ":")
			password = strings.TrimSpace(cli.CommentText(strings.ReplaceAll(password, UnknownPassword, "")))
			if password == "" {
				continue
			}
			if keys.Password != "" && keys.Password != password {
				conflict = true
			}
			keys.Password = password
			continue
		case strings.HasPrefix(words, SharesLabel):
			lists = append(lists, KitKeys{OtherThreshold: !strings.Contains(words, "any three")})
			inList = true
		case strings.HasPrefix(line, cli.MessagePrefix), strings.Contains(line, "://"), secretEntry.MatchString(line):
			continue // messages, URLs and the Secret's values can look like shares
		case IsKit(words): // the next kit begins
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
		keys.EarlierShares = append(keys.EarlierShares, keys.Shares...)
		keys.Shares, keys.OtherThreshold = list.Shares, list.OtherThreshold
	}
	return keys, conflict
}

// KitKeys are known only to the run that created them.
type KitKeys struct {
	Shares   []string `json:"shares"`
	Password string   `json:"password"`

	OtherThreshold bool     `json:"-"` // the shares come from a kit that does not say "any three"
	EarlierShares  []string `json:"-"` // of the kit's lists before that of Shares
}
