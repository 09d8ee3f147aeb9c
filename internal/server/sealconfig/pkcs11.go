package sealconfig

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/pluginhost"
	"github.com/strongroom/strongroom/internal/storage/seal/hsmconfig"
	"github.com/strongroom/strongroom/internal/storage/seal/kmsplugin"
	"github.com/strongroom/strongroom/internal/usertext"
)

const (
	pkcs11Type   = "pkcs11"
	pkcs11Binary = "strongroom-kms-pkcs11"
)

// pkcs11Seal has no open function: openPlugin opens it.
var pkcs11Seal = sealKind{parameters: pkcs11Parameters(), key: pkcs11Key}

func pkcs11Parameters() []parameter {
	var parameters []parameter
	for _, name := range append(pkcs11PublicParameters(), "pin") {
		for _, prefix := range []string{"VAULT", "BAO"} {
			parameters = append(parameters, parameter{name: name, env: prefix + "_HSM_" + strings.ToUpper(name)})
		}
	}
	return parameters
}

func pkcs11PublicParameters() []string {
	return []string{
		"lib",
		"slot",
		"token_label",
		"serial",
		"key_label",
		"key_id",
		"mechanism",
		"rsa_oaep_hash",
		"disable_software_encryption",
	}
}

// pkcs11Key omits the HSM token, because each node may have its own, with a copy of the key.
func pkcs11Key(params map[string]string) string {
	name, _ := hsmconfig.ConfiguredKey(params) // opening the seal reports the error
	return name.Describe()
}

func configurePKCS11(c *kmsplugin.Config, s Stanza) {
	c.Public = pkcs11PublicParameters()
	c.Params = func() (map[string]string, error) { return resolvePKCS11(s.Params) }
	c.Command = func() (command pluginhost.Command, err error) {
		command = s.plugin.command
		// These variables tell common libraries where their configuration is.
		command.Env = slices.Concat([]string{
			"SOFTHSM2_CONF",
			"OPENSC_CONF",
			"P11_KIT_SERVER_ADDRESS",
			"TPM2_PKCS11_STORE",
			"YUBIHSM_PKCS11_CONF",
		}, command.Env)
		if command.Path == "" {
			command.Path, err = findPKCS11Binary(s.plugin.directory)
		}
		return command, err
	}
}

// resolvePKCS11 reads the PIN from its file or variable, and checks all parameters.
func resolvePKCS11(params map[string]string) (map[string]string, error) {
	out := maps.Clone(params)
	content, err := readReference(params["pin"])
	if err != nil {
		return nil, fmt.Errorf("pin: %w", err)
	}
	defer clear(content)
	text, err := usertext.Decode(content)
	if err != nil {
		return nil, fmt.Errorf("pin: %w", err)
	}

	// A newline added by an editor would waste a login attempt. Spaces may be part of the PIN.
	out["pin"] = strings.Trim(text, "\r\n")
	if strings.ContainsAny(out["pin"], "\r\n") {
		return nil, errors.New("pin has several lines: it must contain the PIN and nothing else")
	}

	_, err = hsmconfig.Parse(out)
	return out, err
}

// findPKCS11Binary searches the plugin directory, then the server binary's directory.
func findPKCS11Binary(pluginDirectory string) (string, error) {
	var directories []string
	if pluginDirectory != "" {
		directories = append(directories, pluginDirectory)
	}
	if server, err := os.Executable(); err == nil {
		directories = append(directories, filepath.Dir(server))
	}

	for _, directory := range directories {
		path := filepath.Join(directory, pkcs11Binary)
		if _, err := os.Stat(path); err == nil {
			return filepath.Abs(path)
		}
	}
	return "", fmt.Errorf("%s is not in %s: install it next to the server binary, or in plugin_directory",
		pkcs11Binary, strings.Join(directories, " or "))
}
