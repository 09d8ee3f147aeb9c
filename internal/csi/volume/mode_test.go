package volume

import "testing"

func TestFilePermission(t *testing.T) {
	for value, want := range map[string]Mode{
		`256`: 0o400, `420`: 0o644, `0400`: 0o400, `0o440`: 0o440, `"0440"`: 0o440, `"600"`: 0o600,
		`400`: 0o400, `440`: 0o440, `600`: 0o600, // parsed as octal; decimal parsing would give 0o620, 0o670 and an invalid mode
	} {
		s, _, err := ParseClass(map[string]string{roleName: "app", objects: `[{"secretPath": "a", "filePermission": ` + value + `}]`}, Spec{})
		if err != nil || s.Objects[0].Mode != want {
			t.Errorf("filePermission %s: %+v, %v, want mode %04o", value, s.Objects, err, want)
		}
	}
}
