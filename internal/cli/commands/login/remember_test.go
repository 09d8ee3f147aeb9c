package login

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
	"github.com/strongroom/strongroom/test/helpers/freeport"
)

const (
	password    = "a-long-password-of-a-user"
	tokenPrompt = "Token (will be hidden)"
	loginsPath  = ".vault-contexts/logins.json"
)

// typing returns the laptop as a terminal, whose user types reply at every prompt.
func typing(l clitest.Laptop, reply string) clitest.Laptop {
	l = l.With()
	l.Password = &reply
	l.OutIsTTY, l.ErrIsTTY = true, true
	return l
}

func readLogins(l clitest.Laptop) string {
	content, _ := os.ReadFile(filepath.Join(l.Env["HOME"], loginsPath))
	return string(content)
}

func TestContextRemembersLogin(t *testing.T) {
	s := startTLSDevServer(t, freeport.Addr(t))
	admin := s.admin(t)
	admin.Expect(0, "namespace create team")
	for _, namespace := range []string{"", "team"} {
		admin.Expect(0, "auth enable -namespace="+namespace+" -path=staff userpass")
		for _, name := range []string{"ada", "bob"} {
			admin.Expect(0, "write -namespace="+namespace+" auth/staff/users/"+name+" token_ttl=1h password="+password)
		}
	}

	add := "context add -address=" + s.url + " -ca-cert=" + s.ca
	const first = "login -method=userpass -path=staff username=ada"
	loggedIn := func(t *testing.T) clitest.Laptop {
		l := typing(clitest.NewLaptop(t), password)
		l.Expect(0, add+" -namespace=team prod", `"vault login -context=prod -method=userpass username=NAME"`)
		l.Expect(0, first+" password="+password, "token_accessor", "remembers how you logged in")
		return l
	}

	t.Run("a bare login asks only for the password", func(t *testing.T) {
		l := loggedIn(t)
		l.Expect(0, "logout")
		l.Expect(2, "whoami", `run "vault login"`)

		out := l.Expect(0, "login", s.url, "-namespace=team -method=userpass -path=staff username=ada", "Password (will be hidden)")
		if out != "Success! You are now authenticated. The token is saved, and expires in 1h." {
			t.Errorf("stdout is %q", out)
		}
		l.Expect(0, "whoami", "ada (staff)")
		if saved := readLogins(l); strings.Contains(saved, password) || strings.Contains(saved, l.Expect(0, "print token")) {
			t.Errorf("a secret is in %s", saved)
		}
	})

	t.Run("only another saved login replaces it", func(t *testing.T) {
		l := loggedIn(t)
		l.Expect(0, "login "+s.root)
		l.Expect(0, "login -no-store -method=userpass -path=staff username=bob")
		typing(l, "wrong").Expect(2, "login -method=userpass -path=staff username=bob")
		l.Expect(0, "login", "username=ada")

		l.Expect(0, "login -method=userpass -path=staff username=bob")
		l.Expect(0, "login", "username=bob")
		l.Expect(0, "whoami", "bob (staff)")
	})

	t.Run("scripts still log in with a token", func(t *testing.T) {
		l := typing(loggedIn(t), s.root)
		for _, flag := range []string{"-token-only", "-field=token", "-format=json", "-no-store", "-method=token", "-path=token"} {
			l.Expect(0, "login "+flag, tokenPrompt, s.root)
		}
		l.Expect(1, "login -non-interactive", "Token is missing")

		l.OutIsTTY = false
		l.Expect(0, "login", tokenPrompt, s.root)

		l.OutIsTTY, l.Password, l.Stdin = true, nil, s.root
		l.Expect(0, "login", s.root)
		l.Expect(0, "login -", s.root)
	})

	t.Run("the password stays in its namespace", func(t *testing.T) {
		l := loggedIn(t)
		typing(l, s.root).Expect(0, "login -namespace=", tokenPrompt, `"vault login -namespace=team"`)
		typing(l.With("VAULT_NAMESPACE="), s.root).Expect(0, "login", tokenPrompt)
		l.Expect(0, "login -namespace=team/", "username=ada")

		l.Expect(0, "login -namespace= -method=userpass -path=staff username=ada")
		l.Expect(0, "login", "-namespace= -method=userpass")
		if namespace := l.Expect(0, "whoami -field=token_namespace"); namespace != "" {
			t.Errorf("the token is of the namespace %q", namespace)
		}
	})

	t.Run("a changed context forgets", func(t *testing.T) {
		for _, change := range []string{add + " -force prod", "context delete -force prod"} {
			l := loggedIn(t)
			before := readLogins(l)
			l.Expect(0, change)
			if strings.Contains(readLogins(l), "ada") {
				t.Errorf("%s kept the login", change)
			}

			l.Expect(0, add+" -force prod")
			l.WriteFile(loginsPath, before) // as an edit of contexts.json leaves it
			typing(l, s.root).Expect(0, "login", "remembers no login", tokenPrompt)
		}
	})

	t.Run("a file that cannot be written fails no login", func(t *testing.T) {
		l := typing(clitest.NewLaptop(t), password)
		l.Expect(0, add+" prod")
		if err := os.Mkdir(filepath.Join(l.Env["HOME"], loginsPath), 0o700); err != nil {
			t.Fatal(err)
		}
		l.Expect(0, first, "cannot remember")
		l.Expect(0, "whoami", "ada (staff)")
	})
}

func TestRememberedLoginStaysOnItsServer(t *testing.T) {
	own := clitest.Serve(t, map[string]clitest.Response{"PUT auth/ldap/login/@ada": clitest.OK(methodLogin)})
	other := clitest.ServeLookups(t)
	l := typing(clitest.NewLaptop(t), password)
	l.Expect(0, "context add -address="+own.URL+" prod")
	typing(l.With("USER=@ada"), password).Expect(0, "login -method=ldap")
	l.Expect(0, "login", "username='@ada'", "Success!")

	typing(l.With("VAULT_ADDR="+other.URL), "a-token").Expect(0, "login", tokenPrompt)

	before := readLogins(l)
	l.Expect(0, "context add -force -address="+other.URL+" prod")
	l.WriteFile(loginsPath, before)
	typing(l, "a-token").Expect(0, "login", tokenPrompt)
}

func TestBareLoginRepeatsOIDC(t *testing.T) {
	const authURL = "https://login.example.com/authorize?state=s1"
	address, pages, asked := browserServer(t, authURL, []url.Values{{"state": {"s1"}, "code": {"good"}}})
	l := typing(clitest.NewLaptop(t), "^C")
	l.Expect(0, "context add -address="+address+" prod")

	const first = "login -method=oidc -path=sso role=dev port=0 skip_browser=true listenaddress=127.0.0.1 callbackhost=127.0.0.1"
	for _, line := range []string{first, "login"} {
		l.Expect(0, line, authURL)
		if t.Failed() {
			return
		}
		<-pages
		<-asked
	}
	if saved := readLogins(l); !strings.Contains(saved, `"role": "dev"`) {
		t.Errorf("the role is missing from %s", saved)
	}
}

func TestLoginFileFormat(t *testing.T) {
	content, err := os.ReadFile("../../../../docs/format/vectors/logins.json")
	if err != nil {
		t.Fatal(err)
	}
	server := clitest.Serve(t, map[string]clitest.Response{"PUT auth/staff/login/ada": clitest.OK(methodLogin)})
	vector := strings.Replace(string(content), "http://127.0.0.1:8200", server.URL, 1)

	l := typing(clitest.NewLaptop(t), password)
	l.Expect(0, "context add -namespace=team/shop -address="+server.URL+" dev")
	l.WriteFile(loginsPath, vector)
	l.Expect(0, "login")
	if namespace := server.Last().Header.Get("X-Vault-Namespace"); namespace != "team" {
		t.Errorf("the login went to the namespace %q", namespace)
	}

	for _, damaged := range []string{
		"", "{}", "null", `{"version":1}`, vector[:len(vector)-9],
		strings.Replace(vector, ": 1,", ": 2,", 1),
		strings.Replace(vector, "userpass", "later", 1),
		strings.Replace(vector, "username", "password", 1),
	} {
		l.WriteFile(loginsPath, damaged)
		typing(l, "^C").Expect(1, "login", tokenPrompt)
		l.Expect(0, "login -namespace=team -method=userpass -path=staff username=ada")
		if written := readLogins(l); written != vector {
			t.Errorf("wrote %s", written)
		}
	}
}
