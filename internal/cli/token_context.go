package cli

import "fmt"

// contextToken keeps the token of one context. It bypasses a token helper, which may ignore VAULT_ADDR and hand the token to any server.
type contextToken struct {
	dir    contextDir
	name   string
	server ContextServer // as it was when the command started
}

// entry fails if the context no longer describes the server that this command uses.
func (k contextToken) entry(file *ContextFile) (SavedContext, error) {
	saved := file.Contexts[k.name]
	if saved.ContextServer != k.server {
		return SavedContext{}, Usagef("Context %q was changed or deleted while this command ran", k.name)
	}
	return saved, nil
}

func (k contextToken) Read() (string, error) {
	file, err := k.dir.Load()
	if err != nil {
		return "", err
	}

	saved, err := k.entry(file)
	return saved.Token, err
}

func (k contextToken) Write(token string) error {
	return k.dir.Update(func(file *ContextFile) error {
		saved, err := k.entry(file)
		if err != nil {
			return err
		}

		saved.Token = token
		file.Contexts[k.name] = saved
		return nil
	})
}

// Erase keeps a different token, which a concurrent login saved.
func (k contextToken) Erase(token string) error {
	return k.dir.Update(func(file *ContextFile) error {
		if saved, found := file.Contexts[k.name]; found && saved.Token == token {
			saved.Token = ""
			file.Contexts[k.name] = saved
		}
		return nil
	})
}

// CheckContextLogin runs before a login whose token is to be saved, so that no credential is sent in vain.
func (c *Call) CheckContextLogin() error {
	s, err := c.SelectContext()
	if err != nil {
		return err
	}
	if s.Withheld != "" {
		return Usagef("The token could not be saved, because %s. To only print a token, add -no-store", s.Withheld)
	}

	if s.Name != "" {
		c.WarnOfUnusedHelper()
	}
	return nil
}

func (c *Call) WarnOfUnusedHelper() {
	keeper, _ := c.defaultTokenKeeper() // a context works even if the helper's configuration is invalid
	if _, isHelper := keeper.(tokenHelper); isHelper {
		c.Warn(fmt.Sprintf("WARNING! Contexts do not use your token helper. They save tokens unencrypted in %s.",
			c.ContextDir().file()))
	}
}
