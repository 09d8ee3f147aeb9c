package render

import (
	"crypto/subtle"
	"errors"
	"io/fs"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/files"
)

// renderResult is the result of one execution of a template.
type renderResult struct {
	content []byte
	extra   []output // the files that the template's writeToFile calls requested, in call order
}

// output is a file that a template writes: the template's destination, or a file from a writeToFile call.
type output struct {
	path    string
	content []byte
	files.Options
}

// write reports whether any file has changed, even if a later file fails.
func (r *renderResult) write(t *config.Template) (changed bool, err error) {
	outputs := r.extra
	if t.Destination != "" {
		outputs = append(slices.Clip(outputs), output{t.Destination, r.content, t.File})
	}

	for _, o := range outputs {
		replaced, err := files.Replace(o.path, o.content, o.Options)
		if err != nil {
			return changed, err
		}
		changed = changed || replaced
	}
	return changed, nil
}

// repairFor returns a rendering that restores a deleted or edited destination. It returns nil if the file is intact or
// unreadable.
func (r *renderResult) repairFor(destination string) *renderResult {
	found, err := files.Read(destination)
	edited := err == nil && subtle.ConstantTimeCompare(found, r.content) == 0
	if errors.Is(err, fs.ErrNotExist) || edited {
		return &renderResult{content: r.content}
	}
	return nil
}
