package auth

import (
	"reflect"
	"testing"

	"github.com/strongroom/strongroom/engine"
)

func TestDeprecatedTokenParameters(t *testing.T) {
	body := `{"policies":"Web,web","token_ttl":"1m","period":5}`
	d, unknown, err := engine.Decode(TokenFields("policies"), []byte(body), nil, nil)
	if err != nil || len(unknown) != 1 {
		t.Fatal(unknown, err)
	}

	token := Token{NumUses: 3}
	if err := token.Update(d); err != nil {
		t.Fatal(err)
	}

	got := map[string]any{}
	token.Show(got)
	want := map[string]any{
		"policies": []string{"web"}, "token_policies": []string{"web"}, "token_no_default_policy": false,
		"token_ttl": int64(60), "token_max_ttl": int64(0), "token_explicit_max_ttl": int64(0), "token_period": int64(0),
		"token_num_uses": int64(3), "token_bound_cidrs": []string{}, "token_type": "default",
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v", got)
	}
}
