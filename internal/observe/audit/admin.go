package audit

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/storage"
)

// Invalid is an error in what an operator asked for; its text is for them.
type Invalid struct{ Text string }

func (e *Invalid) Error() string { return e.Text }

func invalidf(format string, args ...any) error { return &Invalid{fmt.Sprintf(format, args...)} }

// Listed is an enabled device as it is shown: options that may be secret are not.
type Listed struct {
	Spec
	Declared bool // by the configuration of the node that says so
}

// List returns the enabled devices in their order.
func (j *Journal) List(ctx context.Context, tx *storage.Tx) ([]Listed, error) {
	k, err := j.load(ctx, tx)
	if err != nil {
		return nil, err
	}
	var list []Listed
	for _, s := range j.log.specs() {
		list = append(list, Listed{s.Redacted(), true})
	}
	for _, s := range k.state.Devices {
		if _, taken := overlap(j.log.specs(), s.Path); !taken {
			list = append(list, Listed{s.Redacted(), false})
		}
	}
	return list, nil
}

// Redacted is s without what may be a secret: its salt, values of HTTP headers, passwords in addresses.
func (s Spec) Redacted() Spec {
	s.Options, s.Salt = maps.Clone(s.Options), nil
	for _, name := range []string{"headers", "uri"} {
		v, ok := s.Options[name]
		if !ok {
			continue
		}
		if scheme, rest, found := strings.Cut(v, "://"); name == "uri" && found && !strings.ContainsAny(rest, "@?") && scheme != "env" && scheme != "file" {
			continue
		}
		s.Options[name] = "(not shown)"
	}
	return s
}

// Enable adds the device s in tx, on all nodes, after it has been seen to open on this one.
func (j *Journal) Enable(ctx context.Context, tx *storage.Tx, s Spec) error {
	if j.log.options.Trial {
		return invalidf("this server is in trial mode, so it ignores stored audit devices: add an audit block to its configuration instead")
	}

	s.Options = LowercaseKeywords(s.Options)
	if err := j.log.options.permits(s); err != nil {
		return err
	}
	k, err := j.load(ctx, tx)
	if err != nil {
		return err
	}
	if s.Path, err = CleanPath(s.Path); err != nil {
		return invalidf("%v", err)
	}
	if other, taken := overlap(slices.Concat(j.log.specs(), k.state.Devices), s.Path); taken {
		return invalidf("path already in use: an audit device is enabled at %s", other)
	}
	if err := j.log.try(s); err != nil {
		return invalidf("the audit device cannot be enabled: %v", err)
	}
	id := make([]byte, 16)
	rand.Read(id)
	s.ID = hex.EncodeToString(id)
	next := k.state
	next.Devices = append(slices.Clone(next.Devices), s)
	return storage.PutJSON(tx, j.key, next)
}

// LowercaseKeywords returns options with the keywords in lower case. Vault ignores their case.
func LowercaseKeywords(options map[string]string) map[string]string {
	options = maps.Clone(options)
	for name, value := range options {
		if word := strings.ToLower(value); name == "format" || (name == "file_path" || name == "path") && (word == "stdout" || word == "discard") {
			options[name] = word
		}
	}
	return options
}

// try opens and closes the device that s describes.
func (l *Log) try(s Spec) error {
	to, _, err := l.sink(s, false)
	if p, ok := to.(interface{ probe() error }); ok && err == nil {
		return errors.Join(p.probe(), to.close())
	}
	return err
}

// permits checks a device that the API enables. Without AllowAPI, it may only write hashed records, to the server's output
// or into Folders. "discard" stays refused: it accepts every record, so requests would pass while the real log fails.
func (o *Options) permits(s Spec) error {
	if o.AllowAPI {
		return nil
	}
	path := s.Options["file_path"]
	if path == "" {
		path = s.Options["path"]
	}

	raw, err := strconv.ParseBool(cmp.Or(s.Options["log_raw"], "false"))
	hashed := err == nil && !raw

	switch {
	case len(o.Folders) == 0:
		return invalidf("cannot enable audit device via API: audit_directories is empty, which allows no device. Add a directory, set unsafe_allow_api_audit_creation = true, or declare this device in the configuration: audit %q %q { … }",
			s.Type, strings.TrimSuffix(s.Path, "/"))
	case s.Type != "file" || !hashed:
		return invalidf("cannot enable audit device via API: by default, the API allows only file devices and refuses log_raw. The server setting unsafe_allow_api_audit_creation = true lifts these limits. Declare this device in the configuration: audit %q %q { … }",
			s.Type, strings.TrimSuffix(s.Path, "/"))
	case path == "stdout", path == "/dev/stdout", path == "/dev/stderr":
		return nil
	case o.folderOf(path) == "":
		return invalidf("cannot enable audit device via API: file_path must be stdout or a file in %s, as set by audit_directories in the server's configuration; choose a file there, or change that setting", strings.Join(o.Folders, " or "))
	}
	return nil
}

// folderOf is the one of Folders that path is in; "" if it is in none.
func (o *Options) folderOf(path string) string {
	if !filepath.IsAbs(path) {
		return ""
	}
	for _, folder := range o.Folders {
		if strings.HasPrefix(filepath.Clean(path), strings.TrimSuffix(filepath.Clean(folder), "/")+"/") {
			return folder
		}
	}
	return ""
}

// Disable removes the device at path in tx; one that is not there is no error.
func (j *Journal) Disable(ctx context.Context, tx *storage.Tx, path string) error {
	clean, err := CleanPath(path)
	if err != nil {
		return invalidf("%v", err)
	}
	if slices.ContainsFunc(j.log.specs(), func(s Spec) bool { return s.Path == clean }) {
		return invalidf("cannot disable audit device via API: %s is declared in the server's configuration; remove its audit block there and send the server SIGHUP", clean)
	}
	k, err := j.load(ctx, tx)
	if err != nil {
		return err
	}
	next := k.state
	next.Devices = slices.DeleteFunc(slices.Clone(next.Devices), func(s Spec) bool { return s.Path == clean })
	if len(next.Devices) == len(k.state.Devices) {
		return nil
	}
	return storage.PutJSON(tx, j.key, next)
}

// Hash is what the device at path records in the place of input.
func (j *Journal) Hash(ctx context.Context, tx *storage.Tx, path, input string) (string, error) {
	k, err := j.load(ctx, tx)
	if err != nil {
		return "", err
	}
	clean, err := CleanPath(path)
	if err != nil {
		return "", invalidf("%v", err)
	}
	for _, s := range slices.Concat(j.log.specs(), k.state.Devices) {
		if s.Path == clean && len(k.state.Key) > 0 {
			return string(newHasher(s.hashKey(k.state.Key)).append(nil, input)), nil
		}
	}
	return "", invalidf("unknown audit backend: no device is enabled at %s", clean)
}

// Headers returns how request headers are recorded, by name in lower case.
func (j *Journal) Headers(ctx context.Context, tx *storage.Tx) (map[string]Header, error) {
	k, err := j.load(ctx, tx)
	if err != nil {
		return nil, err
	}
	return k.state.Headers, nil
}

// HeaderName is the name of a request header as it is stored.
func HeaderName(name string) string { return strings.ToLower(name) }

// notHeaders are headers that are secrets themselves.
func notHeaders() []string { return []string{"x-vault-token", "authorization", "cookie"} }

const maxHeaders = 256

func checkHeader(name string, h *Header) error {
	switch {
	case name == "" || len(name) > 256 || strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r >= 0x7f || strings.ContainsRune("\"(),/:;<=>?@[\\]{}", r) }):
		return invalidf("invalid HTTP header name")
	case h != nil && slices.Contains(notHeaders(), name) && !h.HMAC:
		return invalidf("the header %s contains tokens, so it can be recorded only with hmac=true", name)
	}
	return nil
}

// PutHeader has a request header recorded, in tx; nil: no longer.
func (j *Journal) PutHeader(ctx context.Context, tx *storage.Tx, name string, h *Header) error {
	name = HeaderName(name)
	if err := checkHeader(name, h); err != nil {
		return err
	}
	k, err := j.load(ctx, tx)
	if err != nil {
		return err
	}
	next := k.state
	if next.Headers = maps.Clone(next.Headers); h == nil {
		delete(next.Headers, name)
	} else {
		if next.Headers == nil {
			next.Headers = map[string]Header{}
		}
		next.Headers[name] = *h
	}
	if len(next.Headers) > maxHeaders {
		return invalidf("at most %d headers can be recorded", maxHeaders)
	}
	return storage.PutJSON(tx, j.key, next)
}

// MarshalJSON shows a Listed as sys/audit does.
func (l Listed) MarshalJSON() ([]byte, error) {
	options := l.Options
	if options == nil {
		options = map[string]string{}
	}
	return json.Marshal(map[string]any{"path": l.Path, "type": l.Type, "description": l.Description, "options": options, "local": l.Local})
}
