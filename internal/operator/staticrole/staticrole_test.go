package staticrole_test

import (
	"encoding/json"
	"testing"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/staticrole"
)

const monday, tuesday = "2026-01-05T00:00:00Z", "2026-01-06T00:00:00Z"

func response(lastRotation any, period, ttl json.Number) map[string]any {
	return map[string]any{"password": "p", "last_vault_rotation": lastRotation, "rotation_period": period, "ttl": ttl}
}

func TestFreezeTTL(t *testing.T) {
	for name, test := range map[string]struct {
		earlier, now map[string]any
		want         json.Number
	}{
		"counts down":            {response(monday, "100", "90"), response(monday, "100", "80"), "90"},
		"rotated":                {response(monday, "100", "90"), response(tuesday, "100", "80"), "80"},
		"another period":         {response(monday, "100", "90"), response(monday, "50", "30"), "30"},
		"first read":             {nil, response(monday, "100", "80"), "80"},
		"no time, counts down":   {response(nil, "100", "90"), response(nil, "100", "80"), "90"},
		"no time, starts afresh": {response(nil, "100", "10"), response(nil, "100", "99"), "99"},
	} {
		if staticrole.FreezeTTL(test.now, staticrole.Metadata(test.earlier)); test.now["ttl"] != test.want {
			t.Errorf("%s: ttl is %v, want %s", name, test.now["ttl"], test.want)
		}
	}
}

func TestATTLSettingIsNotAStaticRole(t *testing.T) {
	if staticrole.IsResponse(map[string]any{"ttl": json.Number("60")}) || !staticrole.IsResponse(response(monday, "100", "90")) {
		t.Error("IsResponse does not tell a setting from a countdown")
	}
}

func TestMetadataInSecret(t *testing.T) {
	want := staticrole.Metadata(response(monday, "100", "90"))
	for _, secret := range []map[string][]byte{
		{"_raw": []byte(`{"last_vault_rotation":"` + monday + `","rotation_period":100,"ttl":90}`)},
		{"last_vault_rotation": []byte(monday), "rotation_period": []byte("100"), "ttl": []byte("90")},
	} {
		if got := staticrole.MetadataInSecret(secret); got != want {
			t.Errorf("%s: %+v, want %+v", secret, got, want)
		}
	}
	withoutTTL := map[string][]byte{"last_vault_rotation": []byte(monday), "rotation_period": []byte("100")}
	if got := staticrole.MetadataInSecret(withoutTTL); got != (v1beta1.VaultStaticCredsMetaData{}) {
		t.Errorf("without a ttl: %+v", got)
	}
}
