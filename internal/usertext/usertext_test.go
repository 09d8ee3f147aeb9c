package usertext

import (
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"strings"
	"testing"
	"unicode/utf16"
)

func encode16(text string, big, mark bool) []byte {
	var out []byte
	units := utf16.Encode([]rune(text))
	if mark {
		units = append([]uint16{0xfeff}, units...)
	}
	for _, u := range units {
		if big {
			out = append(out, byte(u>>8), byte(u))
		} else {
			out = append(out, byte(u), byte(u>>8))
		}
	}
	return out
}

func TestDecode(t *testing.T) {
	const text = "pässword = \"p@ss wörd 😀 \ufffd\"\n"
	for name, content := range map[string][]byte{
		"UTF-8": []byte(text), "with a mark": []byte("\ufeff" + text),
		"UTF-16": encode16(text, false, true), "UTF-16, big-endian": encode16(text, true, true),
	} {
		if got, err := Decode(content); got != text || err != nil {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	for name, test := range map[string]struct {
		content, want string
	}{
		"Windows-1252":        {"a\nb\np\xf6", "line 3 is not UTF-8: save the file as UTF-8"},
		"Windows-1252 by CR":  {"a\rb\rp\xf6", "line 3 is not UTF-8"},
		"after a mark":        {"\ufeffa\n\xf6", "line 2 is not UTF-8"},
		"after U+FFFD":        {"\ufffd\n\xf6", "line 2 is not UTF-8"},
		"DER":                 {"0\x82\x00\x10\xff", "it is binary"},
		"UTF-32":              {"\xff\xfe\x00\x00a\x00\x00\x00", "it is binary"},
		"no mark":             {string(encode16("plain", false, false)), "UTF-16 without a byte-order mark"},
		"no mark, big-endian": {string(encode16("äb", true, false)), "UTF-16 without a byte-order mark"},
		"half a pair, last":   {"\xfe\xff\xff\xfd\x00\n\xd8\x3d", "line 2 is not valid UTF-16"},
		"half a character":    {"\xff\xfea\x00b", "ends in the middle"},
		"half a pair":         {"\xff\xfe\x3d\xd8a\x00", "line 1 is not valid UTF-16"},
	} {
		if _, err := Decode([]byte(test.content)); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if got, err := Decode(nil); got != "" || err != nil {
		t.Errorf("nothing: %q, %v", got, err)
	}
}

func TestPEM(t *testing.T) {
	text := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: make([]byte, 100)}))
	with := func(end string) string { return strings.ReplaceAll(text, "\n", end) }
	for name, as := range map[string]string{
		"as it is": text, "a mark": "\ufeff" + text, "CR": with("\r"), "CR LF": with("\r\n"), "text before it": "Bag Attributes\r" + with("\r"), "text in its line": "cert: " + text,
		`\n`: with(`\n`), `\r\n`: with(`\r\n`), "indented": "    " + with("\n    "), "indented with tabs": "\t" + with("\n\t"), "one line": with(" "), "no line ends": with(""),
		"base64": base64.StdEncoding.EncodeToString([]byte(text)), "base64 of CR LF": base64.StdEncoding.EncodeToString([]byte(with("\r\n"))) + "\n",
	} {
		for n, twice := range []string{as, as + as} {
			if n == 1 && strings.HasPrefix(name, "base64") {
				continue
			}
			rest := PEM(twice)
			for i := range n + 1 {
				var block *pem.Block
				if block, rest = pem.Decode(rest); block == nil || len(block.Bytes) != 100 {
					t.Errorf("%s: block %d is not read: %q", name, i+1, PEM(twice))
				}
			}
			if left := strings.TrimSpace(string(rest)); left != "" {
				t.Errorf("%s: leaves %q", name, left)
			}
		}
	}
	for _, as := range []string{"", "no PEM", "-----BEGIN CERTIFICATE-----", "-----BEGIN A-----\nAA==\n-----END B-----\n", `a\nb`} {
		if got := string(PEM(as)); got != as {
			t.Errorf("%q became %q", as, got)
		}
	}
}

func TestExplain(t *testing.T) {
	text := "a\rpath\u00a0\"x\" {\r\n“b”\n\x1b[1mc\n"
	for line, want := range []string{"illegal", "illegal", "illegal: the line has a special space character: use an ordinary space", "illegal: the line has a typographic quote: replace it with a straight double quote (\")", "illegal: the line has a control character: type the line again", "illegal", "illegal"} {
		if err := Explain(errors.New("illegal"), text, line); err.Error() != want {
			t.Errorf("line %d: %v", line, err)
		}
	}
}

func TestObject(t *testing.T) {
	if got, err := Object("\ufeff{\"n\": 9007199254740993}"); err != nil || got["n"] != json.Number("9007199254740993") {
		t.Fatal(got, err)
	}
	for text, want := range map[string]string{
		"":                               "the input is empty",
		"\n \n":                          "the input is empty",
		"null":                           "the input is null",
		"[1]":                            "the input is a JSON array",
		"{\"a\": 1":                      "the input ends before its closing bracket",
		"{\n// about a\n\"a\": 1}":       "line 2: not JSON: JSON does not allow comments",
		"{\"a\": 1, # why\n}":            "line 1: not JSON: JSON does not allow comments",
		"{\"a\": 1,\n}":                  "line 2: not JSON: remove the comma",
		"{\"a\": [1,]}":                  "remove the comma",
		"{\"a\": NaN}":                   "does not allow NaN or Infinity",
		"{\"a\": -Infinity}":             "line 1: not JSON",
		"{'a': 1}":                       "double quotes",
		"{“a”: 1}":                       "typographic quotes",
		"{\"a\": True}":                  "lower case",
		"```json\n{\"a\": 1}\n```":       "line 1: not JSON: remove the ```",
		"{\"a\": 1}\n```":                "line 2: there is extra text after the object: remove the ```",
		"{\"a\": 1}\n\n{\"b\": 2}":       "line 3: there is extra text after the object",
		"{\"password\": \"s3cret\" \"}":  "line 1: not JSON",
		"{\"password\": \"s3cret\nand\"": "line 1: not JSON",
	} {
		if _, err := Object(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte("{\"a\": 1}"))
	f.Add(encode16("{}", true, true))
	f.Fuzz(func(t *testing.T, content []byte) {
		text, err := Decode(content)
		if err == nil {
			_, _ = Object(text)
			PEM(text)
		}
	})
}

func TestHugePrivateKeysAreRefused(t *testing.T) {
	const rsa16384 = 9300 // bytes in PKCS #8
	for _, label := range []string{"PRIVATE KEY", "RSA PRIVATE KEY", "OPENSSH PRIVATE KEY"} {
		for size, allowed := range map[int]bool{rsa16384: true, 2 * rsa16384: false} {
			plain, err := PlainPEM(string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: make([]byte, size)})))
			if (err == nil) != allowed || (len(plain) > 0) != allowed {
				t.Errorf("%s of %d bytes: %d bytes of PEM, %v", label, size, len(plain), err)
			}
		}
	}
}
