package markdown

import (
	"maps"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	blocks, err := Parse("# T\n## Part\ntext\n### Sec\nmore `exit`\n\n1. item\n   ```sh\n   # c\n   a \\\n     b\n   ```\n\n```text\nout\n```\n")
	if err != nil || len(blocks) != 2 {
		t.Fatal(blocks, err)
	}
	b := blocks[0]
	if b.Section != "Sec" || b.Lang != "sh" || b.Text != "# c\na \\\n  b\n" || b.Line != 8 || b.FirstLine() != `a \` ||
		!strings.Contains(b.Prose, "`exit`") || b.Output != blocks[1] {
		t.Errorf("%+v", b)
	}
	got := Commands(b.Text + "\nc - <<EOF\n  x  y\nEOF\nd  e\n")
	if want := "a b|c - <<EOF\n  x  y\nEOF|d e"; strings.Join(got, "|") != want {
		t.Errorf("commands %q, want %q", strings.Join(got, "|"), want)
	}
	if _, err := Parse("```sh\n"); err == nil {
		t.Error("a block that is not closed was accepted")
	}
}

func TestMarks(t *testing.T) {
	const block = "```sh\na\n```\n"
	blocks, err := Parse("<!-- fails -->\n  <!-- file: a: b -->\n" + block + block + "<!-- page run by: x -->\n" + block + block)
	if err != nil || len(blocks) != 4 {
		t.Fatal(blocks, err)
	}
	for i, want := range []map[string]string{{"fails": "", "file": "a: b"}, {}, {"run by": "x"}, {"run by": "x"}} {
		if !maps.Equal(blocks[i].Marks, want) {
			t.Errorf("block %d has the marks %v, want %v", i, blocks[i].Marks, want)
		}
	}
}
