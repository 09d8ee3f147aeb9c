package exportfile_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine/kv"
	"github.com/strongroom/strongroom/internal/storage/exportfile"
)

// loadTestVector returns the example export in docs/format/export.md.
func loadTestVector(t testing.TB) string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/format/export.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, found := strings.Cut(string(page), "## Vector")
	_, text, found2 := strings.Cut(text, "```json\n")
	text, _, found3 := strings.Cut(text, "```")
	if !found || !found2 || !found3 {
		t.Fatal("docs/format/export.md has no vector")
	}
	return text
}

type storedRecord struct {
	key, mount string
	value      []byte
}

func pack(_ string, record json.RawMessage) ([]byte, error) { return kv.Readable{}.Pack(record) }

// readExport returns the header and all records of an export.
func readExport(from io.Reader) (h exportfile.Header, found []storedRecord, err error) {
	r, err := exportfile.NewReader(from)
	if err != nil {
		return h, nil, err
	}
	for {
		record, err := r.Next()
		if errors.Is(err, io.EOF) {
			return r.Header, found, nil
		}
		if err != nil {
			return h, nil, err
		}
		value, err := record.Value(pack)
		if err != nil {
			return h, nil, err
		}
		found = append(found, storedRecord{record.Key, record.Mount, value})
	}
}

func writeExport(t testing.TB, h exportfile.Header, all []storedRecord) string {
	t.Helper()
	var out bytes.Buffer
	w, err := exportfile.NewWriter(&out, h)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range all {
		mountType, record := "", json.RawMessage(nil)
		if s.mount != "" {
			mountType, record = "kv", kv.Readable{}.Show(s.key[strings.Index(s.key, "/")+1+len("6c2ba10a/"):], s.value)
		}
		if err := w.Put(s.key, s.value, s.mount, mountType, record); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestVector(t *testing.T) {
	text := loadTestVector(t)
	h, all, err := readExport(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	if !h.Created.Equal(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)) || len(all) != 4 || string(all[3].value) != "\x00\xff" || all[0].value[0] != 2 {
		t.Errorf("the vector is read as %+v and %q", h, all)
	}
	if again := writeExport(t, h, all); again != text {
		t.Errorf("the vector is\n%s\nand is written as\n%s", text, again)
	}
}

func TestRefusals(t *testing.T) {
	text := loadTestVector(t)
	for name, c := range map[string]struct{ text, want string }{
		"nothing":           {"", "does not begin with a line of JSON"},
		"another file":      {"{}\n", "first line does not specify the format"},
		"a later version":   {strings.Replace(text, `"version":1`, `"version":2`, 1), "has version 2"},
		"a cut":             {text[:len(text)/2], "truncated"},
		"a cut at a line":   {text[:strings.LastIndex(text, `{"records"`)], "truncated after 4 records"},
		"an altered secret": {strings.Replace(text, "s3cret", "S3cret", 1), "the checksum is wrong"},
		"a lost record":     {strings.Replace(text, `{"key":"mount/6c2ba10a/v/app/1"`, `{"key":"mount/6c2ba10a/a"`, 1), "line 3 is out of order"},
		"a key of the seal": {strings.Replace(text, `"mount/6c2ba10a/s/app"`, `"core/keyring"`, 1), `has the key "core/keyring", which is not allowed in an export`},
		"two values":        {strings.Replace(text, `"text":`, `"base64":"AA==","text":`, 1), `needs exactly one of`},
		"more behind it":    {text + "{}\n", "unexpected data after"},
	} {
		_, _, err := readExport(strings.NewReader(c.text))
		if !errors.Is(err, exportfile.ErrDamaged) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestRecipients(t *testing.T) {
	for want, texts := range map[string][2][]string{
		`begins with "age1"`: {{"AGE-SECRET-KEY-1"}, nil},
		"PGP key 1: ":        {nil, {"?"}},
		"not both":           {{"age1"}, {"?"}},
	} {
		if _, err := exportfile.ParseRecipients(texts[0], texts[1]); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", want, err)
		}
	}
}

// A valid export is unchanged after it is written and read again. Invalid input never causes a panic.
func FuzzRead(f *testing.F) {
	f.Add([]byte(loadTestVector(f)))
	f.Add([]byte(strings.Replace(loadTestVector(f), `,"sha256"`, `,"other"`, 1)))
	f.Fuzz(func(t *testing.T, text []byte) {
		h, all, err := readExport(bytes.NewReader(text))
		if err != nil {
			return
		}
		for i := range all {
			all[i].mount = ""
		}
		_, again, err := readExport(strings.NewReader(writeExport(t, h, all)))
		if err != nil || len(again) != len(all) {
			t.Fatalf("%d records are %d after another export (%v)", len(all), len(again), err)
		}
		for i := range all {
			if all[i].key != again[i].key || !bytes.Equal(all[i].value, again[i].value) {
				t.Errorf("%q is %q", all[i], again[i])
			}
		}
	})
}

func TestJSONKeepsTrailingWhitespace(t *testing.T) {
	for _, value := range []string{`{"a":1} `, "[1]\t"} {
		text := writeExport(t, exportfile.Header{}, []storedRecord{{key: "mount/6c2ba10a/a", value: []byte(value)}})

		_, found, err := readExport(strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		if got := string(found[0].value); got != value {
			t.Errorf("%q is imported as %q", value, got)
		}
	}
}
