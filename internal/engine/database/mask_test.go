package database

import (
	"math/rand/v2"
	"net/url"
	"regexp"
	"strings"
	"testing"

	driver "github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/internal/engine/database/mysql"
	"github.com/strongroom/strongroom/internal/engine/database/postgres"
)

// urlSyntax is a way to write a password in a connection string. The password replaces # in template.
type urlSyntax struct {
	template string
	encode   func(string) string
	parse    func(string) string // the driver's parser, if this module has it
	mask     func(string) string // of the built-in kind, if there is one
}

func urlSyntaxes() []urlSyntax {
	pg := func(text string) string { return must(pgconn.ParseConfig(text)).Password }
	my := func(text string) string { return must(driver.ParseDSN(text)).Passwd }
	escape := func(special string) func(string) string {
		pattern := regexp.MustCompile(special)
		return func(p string) string { return pattern.ReplaceAllString(p, `\$0`) }
	}
	quote := func(open, end string) func(string) string {
		return func(p string) string { return open + strings.ReplaceAll(p, end, end+end) + end }
	}
	inQuotes := escape(`['\\]`)
	userinfo := func(p string) string { return url.UserPassword("", p).String()[1:] }
	return []urlSyntax{
		{"host=h password=# user=u", escape(`[\s'\\]`), pg, postgres.Mask},
		{"password=# host=h", escape(`[\s'\\]`), pg, postgres.Mask},
		{"user='u'password=# host=h", func(p string) string { return "'" + inQuotes(p) + "'" }, pg, postgres.Mask},
		{"postgres://u:#@h/db?application_name=a@b", userinfo, pg, postgres.Mask},
		{"postgres://u@h/db?password=#&sslmode=disable", func(p string) string { return strings.ReplaceAll(url.QueryEscape(p), "+", "%20") }, pg, postgres.Mask},
		{"u:#@tcp(h:3306)/db?timeout=1s", func(p string) string { return p }, my, mysql.Mask},
		{"server=h;pwd=#;database=db", quote("{", "}"), nil, nil},
		{"server=h;Password=#;database=db", quote(`"`, `"`), nil, nil},
		{"Password=#;server=h", quote("'", "'"), nil, nil},
	}
}

// Only the passwords contain a Z.
func TestNoPartOfAPasswordIsShown(t *testing.T) {
	pieces := append(strings.Split("& ;'\"\\{}=@:/?,)%+#\t\né", ""), "://", "Z", "Z", " password=", "}}")
	random := rand.New(rand.NewPCG(63, 4))
	for _, syntax := range urlSyntaxes() {
		for range 500 {
			password := "Z"
			for range random.IntN(6) {
				password += pieces[random.IntN(len(pieces))]
			}
			password += "Z"
			text := strings.Replace(syntax.template, "#", syntax.encode(password), 1)
			if syntax.parse != nil && syntax.parse(text) != password {
				t.Fatalf("the driver reads the password of %q as %q", text, syntax.parse(text))
			}
			if syntax.mask != nil && syntax.mask(text) != strings.Replace(syntax.template, "#", "*****", 1) {
				t.Fatalf("%q is shown as %q", text, syntax.mask(text))
			}
			for _, shown := range []string{maskPasswords(text), redact(text, dbms.Settings{URL: text}), redact(password, dbms.Settings{URL: text})} {
				if strings.Contains(shown, "Z") {
					t.Fatalf("a plugin's %q is shown as %q", text, shown)
				}
			}
		}
	}
}
