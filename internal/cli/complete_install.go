package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/shell"
)

// A startupFile has the line to install, and then those of earlier releases, which -autocomplete-uninstall must find too.
type startupFile struct {
	file  string
	lines []string
}

func startupFiles(binary, program string) []startupFile {
	bash := []string{"complete -C " + binary + " " + program}
	zsh := []string{
		// The script is for the name that the binary is called by, and binary may be the target of a link.
		fmt.Sprintf("[[ ! -x %[1]s ]] || source <(ARGV0=%[2]s %[1]s completion zsh)", binary, program),
		"autoload -U +X bashcompinit && bashcompinit && complete -o nospace -C " + binary + " " + program,
	}
	return []startupFile{{".bashrc", bash}, {".bash_profile", bash}, {".zshrc", zsh}}
}

// installCompletion adds the lines that make shells ask this program to their start-up files, or takes them out again. A shell that has no
// such file is not used here.
func installCompletion(sys IO, program string, install bool) error {
	home := sys.Env("HOME")
	if home == "" {
		return Usagef("Error finding the shell startup files: HOME is not set")
	}
	self, err := os.Executable()
	if err != nil {
		return Usagef("Error finding the path of this binary: %w", err)
	}

	done := 0
	unquoted := startupFiles(self, program) // an installed line may lack the quotes, if the path has a character such as "@" or "é"
	for i, startup := range startupFiles(shell.Quote(self), program) {
		changed, err := editLine(filepath.Join(home, startup.file), slices.Concat(startup.lines, unquoted[i].lines), install)
		if err != nil {
			return Usagef("Error changing %s: %w", startup.file, err)
		}
		if changed {
			done++
		}
	}
	changed, err := editFishFile(home, fmt.Sprintf(fishCompletion, program, shell.Quote(self)), program, install)
	if err != nil {
		return Usagef("Error changing fish's completions: %w", err)
	}
	if changed {
		done++
	}
	if done == 0 && install {
		return Usagef("Nothing was installed: completion is already set up, or there is no ~/.bashrc, ~/.bash_profile, ~/.zshrc or ~/.config/fish")
	}
	return nil
}

// editLine adds the first of variants to an existing file that has none of them, or removes all of them.
func editLine(path string, variants []string, want bool) (changed bool, err error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	lines := strings.Split(string(text), "\n")
	isVariant := func(line string) bool { return slices.Contains(variants, line) }
	if has := slices.ContainsFunc(lines, isVariant); has == want {
		return false, nil
	}
	if !want {
		lines = slices.DeleteFunc(lines, isVariant)
		return true, os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o644) //nolint:gosec // it exists, and keeps its mode
	}
	end := ""
	if len(text) > 0 && text[len(text)-1] != '\n' {
		end = "\n"
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return false, err
	}
	_, err = file.WriteString(end + variants[0] + "\n")
	return true, errors.Join(err, file.Close())
}

// editFishFile is the same for fish, which has a directory of files for it.
func editFishFile(home, script, program string, install bool) (changed bool, err error) {
	dir := filepath.Join(home, ".config", "fish")
	if _, err := os.Stat(dir); err != nil {
		return false, nil
	}
	dir = filepath.Join(dir, "completions")
	path := filepath.Join(dir, program+".fish")
	if !install {
		err := os.Remove(path)
		if errors.Is(err, fs.ErrNotExist) {
			return false, nil
		}
		return err == nil, err
	}
	if _, err := os.Stat(path); err == nil {
		return false, nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return false, err
	}
	return true, os.WriteFile(path, []byte(script+"\n"), 0o644)
}
