package totp

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/engine/mountimport/mountimporttest"
	"github.com/strongroom/strongroom/internal/storage"
)

// Imported keys generate the same codes as they did on the old server.
func TestImport(t *testing.T) {
	t.Parallel()
	m, same := enginetest.New(t, storage.NewMem(), "totp/", Factory, nil), enginetest.New(t, storage.NewMem(), "totp/", Factory, nil)
	lost := mountimporttest.Import(t, m, map[string]string{
		"key/ada": `{"key":"JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP","issuer":"Example","account_name":"ada","period":3600,"algorithm":1,"digits":8,"skew":0}`,
		"key/md5": `{"key":"JBSWY3DPEHPK3PXP","period":30,"algorithm":3,"digits":6,"skew":1}`,
	})
	if !slices.EqualFunc(lost, []string{"keys/md5: "}, strings.HasPrefix) {
		t.Errorf("lost %q", lost)
	}
	key := map[string]any{"key": "JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP", "issuer": "Example", "account_name": "ada", "period": "1h", "algorithm": "SHA256", "digits": 8, "skew": 0}
	if _, err := same.Do(engine.Update, "keys/ada", key); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"keys/ada", "code/ada"} {
		was, err := same.Do(engine.Read, path, nil)
		if err != nil {
			t.Fatal(err)
		}
		is, err := m.Do(engine.Read, path, nil)
		if err != nil || enginetest.JSON(t, is) != enginetest.JSON(t, was) {
			t.Errorf("%s: was %s, is %v (%v)", path, enginetest.JSON(t, was), is, err)
		}
	}
}
