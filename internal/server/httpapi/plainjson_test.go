package httpapi

import (
	"bytes"
	"encoding/json"
	"reflect"
	"testing"
	"unicode/utf8"
)

func FuzzUnescapeUnicode(f *testing.F) {
	for _, seed := range []string{`"\u044f\u20ac"`, `"\\u044f"`, `"\\\u044f"`, `"\u0022\u000a\u005c"`, `"\ud83d\ude00"`, `"\ud83d\u044f"`, `"\ude00\ud83d\ude00"`, `"\ud83d`, `"\u04`, `\`, `\u044f`, `"\u+44f"`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		plain := unescapeUnicode(bytes.Clone(body))
		var want, got any
		wantErr, gotErr := json.Unmarshal(body, &want), json.Unmarshal(plain, &got)
		if (wantErr == nil) != (gotErr == nil) || !reflect.DeepEqual(got, want) || utf8.Valid(body) != utf8.Valid(plain) {
			t.Errorf("%q became %q", body, plain)
		}
	})
}
