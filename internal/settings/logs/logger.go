// Package logs builds a process's logger from its configuration and flags, and rotates the log file.
package logs

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"math"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/settings"
)

type Options struct {
	Level  string // trace, debug, info, warn or error
	Format string // standard or json
	File   string // an additional destination; empty: standard error only
	Rotation
}

// New returns a logger that writes to out, and appends to o.File if that is set. If o.File is a directory, the file is called name. close
// closes the file.
func New(o Options, name string, out io.Writer) (_ hclog.Logger, close func() error, err error) {
	close = func() error { return nil }
	if o.File != "" {
		f, err := open(o.File, name, o.Rotation)
		if err != nil {
			return nil, nil, fmt.Errorf("log_file: %w: set log_file to a file that this process can append to", err)
		}
		out = tee{out, newStallGuard(f)}
		close = f.Close
	}

	return hclog.New(&hclog.LoggerOptions{Level: hclog.LevelFromString(o.Level), JSONFormat: o.Format == "json", Output: out}), close, nil
}

// tee writes to the file even if the stream has failed. io.MultiWriter stops at the first error.
type tee struct{ stream, file io.Writer }

// Write implements io.Writer.
func (t tee) Write(p []byte) (int, error) {
	_, _ = t.stream.Write(p) // a log has nowhere to report its own failure
	return t.file.Write(p)
}

// Or fills the unset fields of o from other.
func (o Options) Or(other Options) Options {
	return Options{
		Level:    cmp.Or(o.Level, other.Level),
		Format:   cmp.Or(o.Format, other.Format),
		File:     cmp.Or(o.File, other.File),
		Rotation: Rotation{cmp.Or(o.Every, other.Every), cmp.Or(o.Bytes, other.Bytes), cmp.Or(o.Files, other.Files)},
	}
}

// Settings returns the setters for the log_* configuration keys.
func (o *Options) Settings() settings.Setters {
	return settings.Setters{
		"log_level":            settings.Parsed(&o.Level, parseLevel),
		"log_format":           settings.OneOf(&o.Format, formats()...),
		"log_file":             settings.Text(&o.File),
		"log_rotate_duration":  settings.Duration(&o.Every),
		"log_rotate_bytes":     settings.Count(&o.Bytes, 0, math.MaxInt64),
		"log_rotate_max_files": settings.Count(&o.Files, math.MinInt32, math.MaxInt32),
	}
}

// Flags binds o to the -log-* flags.
func (o *Options) Flags(flags *flag.FlagSet) {
	flags.Func("log-level", "log `level`: trace, debug, info, warn or error (VAULT_LOG_LEVEL)", func(s string) (err error) {
		o.Level, err = parseLevel(s)
		return err
	})
	flags.Func("log-format", "log `format`: standard or json (VAULT_LOG_FORMAT)", func(s string) (err error) {
		o.Format, err = settings.Word(s, formats()...)
		return err
	})

	flags.StringVar(&o.File, "log-file", "", "also append the log to the file at this `path`")
	flags.Func("log-rotate-duration", "start a new log file after this `duration`, such as 24h", func(s string) (err error) {
		o.Every, err = engine.ParseDuration(s)
		return err
	})
	flags.Int64Var(&o.Bytes, "log-rotate-bytes", 0, "start a new log file before the current file exceeds this many `bytes`")
	flags.IntVar(&o.Files, "log-rotate-max-files", 0, "`number` of rotated log files to keep; 0 keeps all, and -1 keeps none")
}

// parseLevel accepts the levels in Vault's documentation, including the older spellings.
func parseLevel(s string) (string, error) {
	word, err := settings.Word(s, "trace", "debug", "info", "warn", "error", "notice", "warning", "err")
	if err != nil {
		return "", fmt.Errorf("must be trace, debug, info, warn or error, not %q", s)
	}

	switch word {
	case "notice":
		return "info", nil
	case "warning":
		return "warn", nil
	case "err":
		return "error", nil
	}
	return word, nil
}

func formats() []string { return []string{"standard", "json"} }
