package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/hashicorp/hcl"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/usertext"
)

// TokenKeeper keeps the token between commands.
type TokenKeeper interface {
	Read() (string, error) // "" if none is kept
	Write(token string) error
	Erase(token string) error // token is what Read just returned
}

func (c *Call) TokenKeeper() (TokenKeeper, error) {
	s, err := c.SelectContext()
	switch {
	case err != nil:
		return nil, err
	case s.Withheld != "":
		return nil, Usagef("The saved token is not available, because %s", s.Withheld)
	case s.Name != "":
		return contextToken{c.ContextDir(), s.Name, s.Saved.ContextServer}, nil
	}
	return c.defaultTokenKeeper()
}

func (c *Call) SavedToken() (TokenKeeper, string, error) {
	keeper, err := c.TokenKeeper()
	if err != nil {
		return nil, "", err
	}

	defer c.StatusLine.pause()() // a token helper may prompt
	token, err := keeper.Read()
	return keeper, token, err
}

// defaultTokenKeeper is the helper that the configuration names, or else the token file.
func (c *Call) defaultTokenKeeper() (TokenKeeper, error) {
	home, err := c.HomeDir()
	if err != nil {
		return nil, Usagef("Error finding the token file: %w; set HOME, or VAULT_TOKEN", err)
	}

	path := filepath.Join(home, ".vault")
	if other := c.Env("VAULT_CONFIG_PATH"); other != "" {
		path = other
	}
	helper, err := configuredHelper(path)
	if err != nil {
		return nil, err
	}
	if helper == "" {
		return TokenFileIn(home), nil
	}
	return tokenHelper{helper, c.Options.Address}, nil
}

func (c *Call) HomeDir() (string, error) {
	if home := c.Env("HOME"); home != "" {
		return home, nil
	}
	return os.UserHomeDir()
}

// configuredHelper reads token_helper from the CLI's own configuration, which need not exist.
func configuredHelper(path string) (string, error) {
	content, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", Usagef("Error reading %s: %w", path, err)
	}
	text, err := usertext.Decode(content)
	if err != nil {
		return "", Usagef("Error reading %s: %w", path, err)
	}
	var config map[string]any
	if err := hcl.Decode(&config, usertext.Lines(text)); err != nil {
		return "", Usagef("Error reading %s: %w", path, err)
	}
	helper, _ := config["token_helper"].(string)
	delete(config, "token_helper")
	if len(config) > 0 {
		return "", Usagef("Error reading %s: token_helper is the only supported setting, so remove %s", path, strings.Join(SortedKeys(config), ", "))
	}
	if helper != "" && !filepath.IsAbs(helper) {
		// What a relative path finds depends on where the user stands.
		return "", Usagef("Error reading %s: token_helper must be an absolute path, not %q", path, helper)
	}
	return helper, nil
}

// tokenHelper is a program that keeps the token
// (https://developer.hashicorp.com/vault/docs/commands/token-helper). It is told what to do by its argument, and which server it is about by
// VAULT_ADDR; the token goes through a pipe, never by an argument, which other users could read.
type tokenHelper struct{ program, address string }

func (h tokenHelper) run(verb, stdin string) (string, error) {
	cmd := exec.Command(h.program, verb)
	cmd.Stdin = strings.NewReader(stdin)
	if h.address != "" {
		cmd.Env = append(os.Environ(), api.EnvVaultAddress+"="+h.address)
	}
	var out, complaint bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &complaint
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%q: %w %s", h.program+" "+verb, err, strings.TrimSpace(complaint.String()))
	}
	return out.String(), nil
}

func (h tokenHelper) Read() (string, error) {
	token, err := h.run("get", "")
	if err != nil {
		return "", Usagef("Error getting the token from the token helper: %w", err)
	}
	return strings.TrimSpace(token), nil
}

func (h tokenHelper) Write(token string) error {
	_, err := h.run("store", token)
	return err
}

func (h tokenHelper) Erase(string) error {
	_, err := h.run("erase", "")
	return err
}
