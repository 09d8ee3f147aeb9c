package server

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/settings"
)

// Audit is what the configuration says of the audit log.
type Audit struct {
	Devices     []audit.Spec
	AllowAPI    bool     // unsafe_allow_api_audit_creation, OpenBao's name for it
	Folders     []string // audit_directories; none: see auditFolders
	AllowPrefix bool     // allow_audit_log_prefixing, of devices that the API enables

	plugins string // plugin_directory: no audit log may be written there
}

// audit decodes audit "TYPE" "PATH" { … }, or audit "TYPE" { … } at the path of
// that name. Options stand in a block of that name or beside the description.
func (d *decoder) audit(c *Config, kind string, body *settings.Block) error {
	if paths := labels(body); paths != nil {
		for _, f := range paths {
			if err := d.auditDevice(c, kind, f.Name, f.Value.(*settings.Block)); err != nil {
				return err
			}
		}
		return nil
	}
	return d.auditDevice(c, kind, kind, body)
}

// labels are b's fields if all of them are blocks that the second label made.
func labels(b *settings.Block) []settings.Field {
	for _, f := range b.Fields {
		if _, isBlock := f.Value.(*settings.Block); !isBlock || f.Name == "options" {
			return nil
		}
	}
	return b.Fields
}

func (d *decoder) auditDevice(c *Config, kind, path string, body *settings.Block) error {
	s := audit.Spec{Type: kind, Path: path, Options: map[string]string{}}
	option := func(f settings.Field) error {
		value, ok := f.Value.(string)
		if !ok {
			return f.Errorf("each option of an audit device must be a single value")
		}
		if _, twice := s.Options[f.Name]; twice {
			return f.Errorf("set twice: keep one of them")
		}
		s.Options[f.Name] = value
		return nil
	}
	var errs []error
	for _, f := range body.Fields {
		switch f.Name {
		case "description":
			errs = append(errs, settings.Text(&s.Description)(f))
		case "local":
			errs = append(errs, settings.Boolean(&s.Local)(f))
		case "options":
			b, ok := f.Value.(*settings.Block)
			if !ok {
				errs = append(errs, f.Errorf("expected a block: options { … }"))
				continue
			}
			for _, o := range b.Fields {
				errs = append(errs, option(o))
			}
		default:
			errs = append(errs, option(f))
		}
	}
	s.Options = audit.LowercaseKeywords(s.Options)
	c.Audit.Devices = append(c.Audit.Devices, s)
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("%s: audit %q %q: %w", body.At, kind, path, err)
	}
	return nil
}

// folders are where "vault audit enable file" may write: by default those that guides and charts have for audit logs, and nothing else is in.
func (a Audit) folders() []string {
	if a.Folders != nil {
		return a.Folders
	}
	return []string{"/var/log/vault", "/var/log/strongroom", "/vault/audit", "/vault/logs"}
}

// suggestedFile is an audit log that the API may enable and the server can write, or "". It prefers a directory that exists.
func (a Audit) suggestedFile() string {
	writable := func(dir string) bool { return unix.Access(dir, unix.W_OK|unix.X_OK) == nil }
	creatable := func(dir string) bool { return unix.Access(dir, unix.F_OK) != nil && writable(filepath.Dir(dir)) }
	for _, usable := range []func(string) bool{writable, creatable} {
		if i := slices.IndexFunc(a.folders(), usable); i >= 0 {
			return filepath.Join(a.folders()[i], "audit.log")
		}
	}
	return ""
}

// openAudit opens the declared devices. No file device writes where programs,
// plugins, the configuration or the data are.
func openAudit(c *Config, opts Options, node string, logger hclog.Logger) (*audit.Log, error) {
	forbidden := append([]string{}, opts.ConfigPaths...)
	for _, folder := range []string{c.Audit.plugins, c.Storage.Path} {
		if folder != "" {
			forbidden = append(forbidden, folder)
		}
	}
	return audit.Open(c.Audit.Devices, audit.Options{AllowAPI: c.Audit.AllowAPI, Folders: c.Audit.folders(), AllowPrefix: c.Audit.AllowPrefix, Forbidden: forbidden, Node: node, Trial: c.isTrial(), Logger: logger.Named("audit")})
}
