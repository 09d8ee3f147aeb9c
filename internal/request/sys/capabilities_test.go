package sys_test

import (
	"encoding/json"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

func TestCapabilitiesOfAPathWithOuterSpaces(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	token := s.Grant("p", `path "kv/db " { capabilities = ["read"] }`)

	for body, want := range map[string]string{
		`{"paths":["kv/db ","kv/a"]}`: `{"kv/a":["deny"],"kv/db":["deny"],"kv/db ":["read"]}`,
		`{"path":"kv/db "}`:           `{"capabilities":["read"],"kv/db":["deny"],"kv/db ":["read"]}`,
		`{"path":["kv/db "]}`:         `{"capabilities":["read"],"kv/db":["deny"],"kv/db ":["read"]}`,
		`{"path":"kv/db\n"}`:          `{"capabilities":["deny"],"kv/db":["deny"]}`,
		`{"paths":"kv/db , kv/a"}`:    `{"kv/a":["deny"],"kv/db":["deny"]}`,
	} {
		got, err := json.Marshal(activetest.Data(t, s.Must(token, engine.Update, "sys/capabilities-self", body)))
		if err != nil {
			t.Fatal(err)
		}
		if string(got) != want {
			t.Errorf("%s returns %s, want %s", body, got, want)
		}
	}
}
