package config

import (
	"errors"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/files"
	"github.com/strongroom/strongroom/settings"
)

// Template is what is rendered into a file, or into an environment variable.
type Template struct {
	At settings.Position

	Variable     string // of env_template
	Source       string // file; empty: Contents
	Contents     string
	Left, Right  string // delimiters; empty: {{ and }}
	MissingKey   bool   // error_on_missing_key
	Denied       []string
	Sandbox      string // folder that the function file may read; empty: any
	Destination  string
	File         files.Options
	Command      []string // after a change; nil: none
	CommandLimit time.Duration
	Quiet, Late  time.Duration // wait: how long nothing must change before it is written, and how long that may take
}

func (d *decoder) template(f settings.Field) error {
	t := Template{At: f.At, CommandLimit: 30 * time.Second, File: files.Options{Owner: -1, Group: -1, Folders: true}}
	known := d.source(&t)
	limit := settings.Duration(&t.CommandLimit)
	known["destination"] = settings.Text(&t.Destination)
	known["perms"] = d.Mode(&t.File.Mode)
	owner, group := settings.Parsed(&t.File.Owner, files.User), settings.Parsed(&t.File.Group, files.Group)
	known["user"], known["uid"], known["group"], known["gid"] = owner, owner, group, group
	known["create_dest_dirs"] = settings.Boolean(&t.File.Folders)
	known["backup"] = settings.Boolean(&t.File.Backup)
	known["sandbox_path"] = settings.Text(&t.Sandbox)
	known["command"], known["command_timeout"] = command(&t.Command), limit
	known["exec"] = d.Nested(settings.Setters{"command": command(&t.Command), "timeout": limit})
	known["wait"] = d.wait(&t)
	if err := d.Nested(known)(f); err != nil {
		return err
	}
	if t.Destination == "" {
		return f.Errorf("destination is missing: the file that is written")
	}
	d.config.Files = append(d.config.Files, t)
	return t.check(f)
}

func (d *decoder) envTemplate(f settings.Field) error {
	take := func(name string, body *settings.Block) error {
		t := Template{At: f.At, Variable: name}
		if name == "" || strings.ContainsAny(name, "=\x00") {
			return f.Errorf("%q cannot be the name of an environment variable", name)
		}
		d.config.Env = append(d.config.Env, t)
		at := &d.config.Env[len(d.config.Env)-1]
		if err := d.Decode(body, d.source(at)); err != nil {
			return err
		}
		return at.check(f)
	}
	return settings.Labelled("NAME", take)(f)
}

// source are the settings of templates for files and variables alike.
func (d *decoder) source(t *Template) settings.Setters {
	return settings.Setters{
		"source":               settings.Text(&t.Source),
		"contents":             settings.Text(&t.Contents),
		"error_on_missing_key": settings.Boolean(&t.MissingKey),
		"error_fatal":          d.Ignored("exit_on_retry_failure in template_config decides that"),
		"left_delimiter":       settings.Text(&t.Left),
		"right_delimiter":      settings.Text(&t.Right),
		"function_denylist":    settings.Texts(&t.Denied),
		"function_blacklist":   settings.Texts(&t.Denied),
	}
}

func (t *Template) check(f settings.Field) error {
	if (t.Source == "") == (t.Contents == "") {
		return f.Errorf("either source or contents is needed: a file with the template, or the template itself")
	}
	return nil
}

// wait is "MIN", "MIN:MAX" or { min = …, max = … }.
func (d *decoder) wait(t *Template) settings.Setter {
	return func(f settings.Field) error {
		if _, ok := f.Value.(*settings.Block); ok {
			f.Value.(*settings.Block).At = f.At
			if err := d.Nested(settings.Setters{"min": settings.Duration(&t.Quiet), "max": settings.Duration(&t.Late)})(f); err != nil {
				return err
			}
		} else {
			text, _ := f.Value.(string)
			least, most, _ := strings.Cut(text, ":")
			part := func(text string, to *time.Duration) error {
				return settings.Duration(to)(settings.Field{Name: f.Name, At: f.At, Value: text})
			}
			if err := errors.Join(part(least, &t.Quiet), part(most, &t.Late)); err != nil {
				return err
			}
		}
		if t.Late == 0 {
			t.Late = 4 * t.Quiet
		}
		if t.Late < t.Quiet {
			return f.Errorf("the longest wait is shorter than the shortest")
		}
		return nil
	}
}

// positive is a duration that is not nought.
func positive(to *time.Duration) settings.Setter {
	return func(f settings.Field) error {
		err := settings.Duration(to)(f)
		if err == nil && *to <= 0 {
			return f.Errorf("a duration above 0 is needed here")
		}
		return err
	}
}
