package config

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/internal/settings/telemetry"
)

func (d *decoder) rootSetters() settings.Setters {
	c := d.config
	setters := settings.Setters{
		"vault":           d.Nested(d.vaultSetters()),
		"auto_auth":       d.decodeAutoAuth,
		"template_config": d.Nested(d.renderSetters()),
		"template":        d.decodeTemplate,
		"env_template":    d.decodeEnvTemplate,
		"exec":            d.decodeExec,
		"pid_file":        settings.Text(&c.PIDFile),
		"exit_after_auth": settings.Boolean(&c.ExitAfterAuth),
		"cache":           d.decodeCache,
		"api_proxy":       d.Nested(d.proxySetters()),
		"listener":        d.decodeListener,
		"telemetry":       d.Nested(telemetry.Settings(&d.Decoder, &c.Telemetry, "/agent/v1/metrics")),
	}

	maps.Copy(setters, d.logSetters())
	d.addConnectionSetters(setters)
	return setters
}

func (d *decoder) vaultSetters() settings.Setters {
	setters := d.serverSetters()
	setters["retry"] = d.Nested(settings.Setters{"num_retries": parseRetries(&d.config.Server.Retries)})
	return setters
}

func (d *decoder) serverSetters() settings.Setters {
	s := &d.config.Server
	return settings.Setters{
		"address":         settings.Parsed(&s.Address, parseAddress),
		"ca_cert":         settings.Text(&s.CACert),
		"ca_path":         settings.Text(&s.CAPath),
		"client_cert":     settings.Text(&s.ClientCert),
		"client_key":      settings.Text(&s.ClientKey),
		"tls_skip_verify": settings.Boolean(&s.SkipVerify),
		"tls_server_name": settings.Text(&s.ServerName),
		"namespace":       settings.Text(&s.Namespace),
	}
}

// parseAddress accepts a URL, or unix://PATH for a Unix socket, such as another agent's listener.
func parseAddress(address string) (string, error) {
	if path, ok := strings.CutPrefix(address, "unix://"); ok && path != "" {
		return address, nil
	}
	return settings.ParseBaseURL(address)
}

// parseRetries parses num_retries as documented: 0 selects the default, and -1 disables retries.
func parseRetries(to *int) settings.Setter {
	return func(f settings.Field) error {
		err := settings.Count(to, -1, math.MaxInt32)(f)
		if *to == 0 {
			*to = defaultRetries
		}
		return err
	}
}

func (d *decoder) logSetters() settings.Setters { return d.config.Log.Settings() }

// addConnectionSetters adds disable_idle_connections and disable_keep_alives. Each setting lists features, such as templating,
// that must open a new connection for every request. The two settings differ only in whether the client or the server closes the
// connection, so the agent treats them alike.
func (d *decoder) addConnectionSetters(setters settings.Setters) {
	set := func(f settings.Field) error {
		var names []string
		err := settings.Texts(&names)(f)
		for _, name := range names {
			feature := strings.ToLower(name)
			if !slices.Contains([]string{"auto-auth", "caching", "proxying", "templating"}, feature) {
				err = errors.Join(err, f.Errorf("unknown feature %q: use auto-auth, caching, proxying or templating", name))
			}
			d.config.Server.NoKeepAlive = append(d.config.Server.NoKeepAlive, feature)
		}
		return err
	}

	setters["disable_idle_connections"] = set
	setters["disable_keep_alives"] = set
}

func (d *decoder) renderSetters() settings.Setters {
	r := &d.config.Render
	return settings.Setters{
		"exit_on_retry_failure":         settings.Boolean(&r.ExitOnFailure),
		"static_secret_render_interval": positiveDuration(&r.Interval),
		"max_connections_per_host":      settings.Count(&r.Connections, 1, math.MaxInt32),
		"revoke_on_exit":                settings.Not(&r.KeepLeases),
		"lease_renewal_threshold": settings.Parsed(&r.Threshold, func(text string) (float64, error) {
			n, err := strconv.ParseFloat(text, 64)
			inRange := n > 0 && n < 1
			if err != nil || !inRange {
				return 0, errors.New("must be a number between 0 and 1, such as 0.9")
			}
			return n, nil
		}),
	}
}

func (d *decoder) decodeExec(f settings.Field) error {
	if d.config.Exec != nil {
		return f.Errorf("only one exec block is allowed: an agent runs one process")
	}

	e := &Exec{RestartSignal: "SIGTERM"}
	restart := "always"
	d.config.Exec = e
	err := d.Nested(settings.Setters{
		"command": func(f settings.Field) error {
			_, e.Shell = f.Value.(string)
			return parseCommand(&e.Command)(f)
		},
		"child_process_stdout":      settings.Text(&e.Stdout),
		"child_process_stderr":      settings.Text(&e.Stderr),
		"restart_on_secret_changes": settings.OneOf(&restart, "always", "never"),
		"restart_stop_signal":       settings.Text(&e.RestartSignal),
	})(f)
	e.KeepRunning = restart == "never"
	if err != nil {
		return err
	}

	if len(e.Command) == 0 {
		return f.Errorf("command is missing: set it to a list of the binary and its arguments")
	}
	return nil
}

// parseCommand parses a command setting: either a shell command line, or a list of a binary and its arguments. For a list with one
// element, child.Args decides whether to use a shell.
func parseCommand(to *[]string) settings.Setter {
	return func(f settings.Field) error {
		switch value := f.Value.(type) {
		case string:
			*to = nil
			if value != "" {
				*to = []string{"/bin/sh", "-c", value}
			}
		case []string:
			*to = value
			if slices.Equal(value, []string{""}) {
				*to = nil
			}
		default:
			return f.Errorf("must be a list of the binary and its arguments")
		}
		return nil
	}
}

func rejectDuplicate(f settings.Field, set bool) error {
	if set {
		return f.Errorf("only one %s block is allowed", f.Name)
	}
	return nil
}

// typedBlock returns the type of a block in lower case, and its body. The type can be a label, as in `method "approle" { … }`.
// It can also be an attribute, as in `method { type = "approle" }`. The names in nestedBlocks are never taken for a label.
func typedBlock(f settings.Field, nestedBlocks ...string) (kind string, body *settings.Block, err error) {
	b, ok := f.Value.(*settings.Block)
	if !ok {
		return "", nil, f.Errorf("must be a block: %s { … }", f.Name)
	}

	// The parser represents a label as the block's only field, which contains the body.
	if len(b.Fields) == 1 {
		label := strings.ToLower(b.Fields[0].Name)
		inner, isBlock := b.Fields[0].Value.(*settings.Block)
		if isBlock && !slices.Contains(nestedBlocks, label) {
			return label, inner, nil
		}
	}

	for i, key := range b.Fields {
		if strings.EqualFold(key.Name, "type") {
			kind, _ = key.Value.(string)
			rest := &settings.Block{At: b.At, Fields: slices.Delete(slices.Clone(b.Fields), i, i+1)}
			return strings.ToLower(kind), rest, nil
		}
	}

	return "", b, fmt.Errorf("%s: %s: type is missing", f.At, f.Name)
}
