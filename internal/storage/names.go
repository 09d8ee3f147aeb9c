package storage

import (
	"context"
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"sort"
	"strings"
	"unicode/utf8"
)

// Folder selects the keys of a listing.
type Folder struct {
	Path string // "" or ending in a slash
	Deep bool   // list the keys in subfolders, not the subfolders
}

// name returns the entry for key in a listing of f.
func (f Folder) name(key string) string {
	name := key[len(f.Path):]
	if i := strings.IndexByte(name, '/'); i >= 0 && !f.Deep {
		return name[:i+1]
	}
	return name
}

// Names is a sorted listing, encoded as a LIST response. It is immutable, so requests can share it.
type Names struct {
	text   []byte
	starts []uint32 // offset of each name in text, then the offset after the last separator
	lossy  bool     // a name is not UTF-8, so its JSON form may sort differently
}

const namesHead = `{"keys":[`

// Names lists up to limit names of f that are greater than after. A limit below 1 lists all.
func (v View) Names(ctx context.Context, f Folder, after string, limit int) (Names, error) {
	n := beginNames(256, 16)
	for name, err := range v.names(ctx, f, after) {
		if err != nil {
			return Names{}, err
		}
		n.add(name)
		if n.Len() == limit {
			break
		}
	}
	return n.finish(), nil
}

func (v View) names(ctx context.Context, f Folder, after string) iter.Seq2[string, error] {
	if f.Deep {
		return v.View(f.Path).Keys(ctx, "", after)
	}
	return v.Children(ctx, f.Path, after)
}

func (n Names) Len() int { return max(0, len(n.starts)-1) }

// JSON returns {"keys":[...]}. The caller must not change it.
func (n Names) JSON() json.RawMessage { return slices.Clip(n.text) }

// size returns the allocated bytes. An offset takes four.
func (n Names) size() int { return cap(n.text) + 4*cap(n.starts) }

// trimmed returns n, or a smaller copy if its spare capacity exceeds a sixteenth of its content.
func (n Names) trimmed() Names {
	if used := len(n.text) + 4*len(n.starts); n.size() > used+used/16 {
		n.text, n.starts = slices.Clone(n.text), slices.Clone(n.starts)
	}
	return n
}

// at decodes name i.
func (n Names) at(i int) (name string) {
	quoted := n.text[n.starts[i] : n.starts[i+1]-1] // without the separator
	if !slices.Contains(quoted, '\\') {
		return string(quoted[1 : len(quoted)-1])
	}
	_ = json.Unmarshal(quoted, &name) // add encoded it, so it is valid
	return name
}

// withChanges returns a copy of n that adds the names that are true in present, and drops the false ones. n must not be lossy.
func (n Names) withChanges(present map[string]bool) Names {
	room := len(n.text)
	for name := range present {
		room += len(name) + len(`"",]}`)
	}

	out := beginNames(room, n.Len()+len(present))
	next := 0 // the first name of n that is not yet copied or dropped
	for _, name := range slices.Sorted(maps.Keys(present)) {
		i, found := sort.Find(n.Len(), func(i int) int { return strings.Compare(name, n.at(i)) })
		out.copy(n, next, i)
		next = i
		if found {
			next++
		}
		if present[name] {
			out.add(name)
		}
	}

	out.copy(n, next, n.Len())
	return out.finish()
}

// namesWriter builds Names. Until finish, a comma follows each name.
type namesWriter struct{ Names }

func beginNames(bytes, count int) namesWriter {
	return namesWriter{Names{
		text:   append(make([]byte, 0, bytes), namesHead...),
		starts: append(make([]uint32, 0, count+1), uint32(len(namesHead))),
	}}
}

func (w *namesWriter) add(name string) {
	if len(name)+len(`""]}`) > cap(w.text)-len(w.text) { // append grows long slices only by a quarter
		w.text = slices.Grow(w.text, len(w.text)+len(name))
	}

	if needsEscapes(name) {
		quoted, _ := json.Marshal(name) // a string always encodes
		w.text = append(append(w.text, quoted...), ',')
		w.lossy = w.lossy || !utf8.ValidString(name)
	} else {
		w.text = append(append(append(w.text, '"'), name...), '"', ',')
	}
	w.starts = append(w.starts, uint32(len(w.text)))
}

// copy adds the names [from, to) of n without decoding them.
func (w *namesWriter) copy(n Names, from, to int) {
	if from == to {
		return
	}

	oldBase, newBase := n.starts[from], uint32(len(w.text))
	w.text = append(w.text, n.text[oldBase:n.starts[to]-1]...) // without the last separator, which may be the closing bracket
	w.text = append(w.text, ',')
	for _, start := range n.starts[from+1 : to+1] {
		w.starts = append(w.starts, newBase+start-oldBase)
	}
}

func (w *namesWriter) finish() Names {
	if w.Len() > 0 {
		w.text = w.text[:len(w.text)-1] // drop the last comma
	}
	w.text = append(w.text, "]}"...)
	return w.Names
}

// needsEscapes reports whether encoding/json may escape any part of s.
func needsEscapes(s string) bool {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c >= utf8.RuneSelf || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			return true
		}
	}
	return false
}
