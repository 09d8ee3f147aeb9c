package offsite

import (
	"path"
	"testing"
)

func FuzzParse(f *testing.F) {
	f.Add("a/b_c-20260301T120000.000Z_c-1_w_0123abcd_42.snap", []byte(`{"version":1,"size":8,"sha256":"00","origin":{"index":7}}`))
	f.Fuzz(func(t *testing.T, key string, receipt []byte) {
		s, ok := parseKey(key)
		if ok {
			again, _ := parseKey(formatName(Writer{ClusterID: s.ClusterID, ID: s.WriterID}, s.FilePrefix, s.Created, s.Index))
			if !again.Created.Equal(s.Created) || again.Index != s.Index || again.FilePrefix != s.FilePrefix || len(again.Key) != len(path.Base(key)) {
				t.Errorf("%q is written as %q", key, again.Key)
			}
		}
		if r, err := parseReceipt(receipt, s); err == nil && (len(r.SHA256) != 64 || r.Size < 0) {
			t.Errorf("accepted %+v", r)
		}
	})
}
