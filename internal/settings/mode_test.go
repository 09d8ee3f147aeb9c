package settings

import (
	"io/fs"
	"strings"
	"testing"
)

func TestMode(t *testing.T) {
	const refused = 0o7777
	for _, test := range []struct {
		value  string
		want   fs.FileMode
		warned bool
	}{
		{`256`, 0o400, false}, {`288`, 0o440, false}, {`384`, 0o600, false}, {`416`, 0o640, false}, {`420`, 0o644, false}, {`511`, 0o777, true}, {`404`, 0o624, true},
		{`0400`, 0o400, false}, {`0620`, 0o620, false}, {`0x100`, 0o400, false},
		{`"0400"`, 0o400, false}, {`"640"`, 0o640, false}, {`"0o640"`, 0o640, false},
		{`400`, 0o400, true}, {`440`, 0o440, true}, {`444`, 0o444, true}, {`500`, 0o500, true}, {`600`, 0o600, true}, {`644`, 0o644, true},
		{`0`, 0, false}, {`"0000"`, 0, false},
		{`689`, refused, false}, {`4755`, refused, false}, {`04755`, refused, false}, {`-1`, refused, false}, {`256.5`, refused, false},
		{`"384"`, refused, false}, {`""`, refused, false}, {`"rw"`, refused, false}, {`true`, refused, false}, {`[256]`, refused, false},
	} {
		sources := []string{"mode = " + test.value}
		if test.value == "0" || !strings.HasPrefix(test.value, "0") { // JSON has only decimal numbers
			sources = append(sources, `{"mode": `+test.value+`}`)
		}
		for _, source := range sources {
			block, err := Parse("config", []byte(source))
			if err != nil {
				t.Fatal(err)
			}
			d, got := &Decoder{}, fs.FileMode(0o123)
			if d.Decode(block, Setters{"mode": d.Mode(&got)}) != nil {
				got = refused
			}
			if got != test.want || len(d.Warnings) > 0 != test.warned {
				t.Errorf("%s: mode %04o, want %04o; warnings: %q", source, got, test.want, d.Warnings)
			}
		}
	}
}
