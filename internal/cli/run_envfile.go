package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/cli/dotenv"
	"github.com/strongroom/strongroom/internal/cli/lazyregexp"
	"github.com/strongroom/strongroom/usertext/spelling"
)

const (
	literalPrefix  = "literal:"
	maxEnvFileSize = 4 << 20 // more than a process's whole environment can usually be
)

var (
	secretReference = lazyregexp.New(`^vault:([^#\p{C}]+)#(\P{C}+)$`)

	// portOrVersion matches plain values such as vault:8200/v1 and vault:1.21-ubi.
	portOrVersion = lazyregexp.New(`^vault:(\d+([.,/@-][^#]*)?|v\d+([.@-][^#/]*)?)$`)

	transitCiphertext = lazyregexp.New(`^vault:v\d+:[\w+/=-]+$`)

	// These match mistakes: a malformed reference, one inside a longer value, and one whose prefix may be misspelled.
	referenceStart    = lazyregexp.New(`(?i)^\W*vault\s*:`)
	embeddedReference = lazyregexp.New(`\bvault:/*[A-Za-z][^\s#]*/[^\s#]*#`)
	prefixedPath      = lazyregexp.New(`^([A-Za-z]{4,6})[:;=/ ][^#]*/[^#]*#`)
)

// fileVariable is an assignment in an -env-file. It has either a plain value, or the path and field of a secret.
type fileVariable struct {
	location    string // file, line and name, for errors
	value       string
	path, field string
}

// parseEnvFiles returns the last assignment of each name.
func parseEnvFiles(sys IO, files []string) (map[string]fileVariable, error) {
	variables := map[string]fileVariable{}
	for _, file := range files {
		entries, warnings, err := loadEnvFile(file)
		if err != nil {
			return nil, usagef("Error reading -env-file %q: %w", file, err)
		}
		if len(entries) == 0 {
			sys.complain(ansiYellow, fmt.Sprintf("WARNING! %q sets no variables.", file)) // a failed export leaves an empty file
		}

		isReference := map[int]bool{} // by line
		for _, entry := range entries {
			location := fmt.Sprintf("%q, line %d, %s", file, entry.Line, entry.Name)
			variable, err := parseFileValue(entry.Value)
			if err != nil {
				return nil, usagef("%s: %w", location, err)
			}

			variable.location = location
			variables[entry.Name] = variable
			isReference[entry.Line] = variable.path != ""
		}

		for _, warning := range warnings {
			isAboutFieldSeparator := isReference[warning.Line] && warning.Problem == dotenv.HashKept
			if !isAboutFieldSeparator {
				sys.complain(ansiYellow, fmt.Sprintf("WARNING! %q: %s", file, warning))
			}
		}
	}
	return variables, nil
}

func loadEnvFile(name string) (entries []dotenv.Entry, warnings []dotenv.Warning, err error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, nil, errors.Unwrap(err) // the caller names the file
	}
	defer file.Close()

	content, err := io.ReadAll(io.LimitReader(file, maxEnvFileSize+1))
	if err != nil {
		return nil, nil, errors.Unwrap(err)
	}
	if len(content) > maxEnvFileSize {
		return nil, nil, fmt.Errorf("it is larger than %d MiB: check that it is a .env file", maxEnvFileSize>>20)
	}
	return dotenv.Parse(content)
}

// parseFileValue tells a reference from a plain value. It refuses a near miss, which the program would use as its password.
func parseFileValue(value string) (fileVariable, error) {
	if strings.ContainsRune(value, 0) {
		return fileVariable{}, errors.New("the value contains a NUL byte, which is not allowed in an environment variable")
	}
	if literal, ok := strings.CutPrefix(value, literalPrefix); ok {
		return fileVariable{value: literal}, nil
	}

	if match := secretReference().FindStringSubmatch(value); match != nil && cleanPath(strings.TrimSpace(match[1])) != "" {
		return fileVariable{path: match[1], field: match[2]}, nil
	}
	if resemblesReference(value) {
		return fileVariable{}, fmt.Errorf("this looks like a mistyped reference. The whole value must be vault:PATH#FIELD. "+
			"If it is a plain value, start it with %q", literalPrefix)
	}
	return fileVariable{value: value}, nil
}

func resemblesReference(value string) bool {
	if portOrVersion().MatchString(value) || transitCiphertext().MatchString(value) {
		return false
	}
	if referenceStart().MatchString(value) || embeddedReference().MatchString(value) {
		return true
	}

	match := prefixedPath().FindStringSubmatch(value)
	return match != nil && spelling.Closest(match[1], []string{"vault"}) != nil
}

// addFileVariables adds the variables that no -env flag has set. It never reads an overridden reference.
func (r *runner) addFileVariables(ctx context.Context, variables map[string]fileVariable) error {
	for _, name := range sortedKeys(variables) {
		if _, overridden := r.secretVariables[name]; overridden {
			continue
		}

		variable := variables[name]
		if variable.path == "" {
			r.plainVariables[name] = variable.value
			continue
		}

		path := cleanPath(r.resolveSecretPath(ctx, variable.path))
		if err := r.addField(ctx, name, path, variable.field); err != nil {
			return fmt.Errorf("%s: %w", variable.location, err)
		}
	}
	return nil
}
