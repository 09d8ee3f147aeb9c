package template

import (
	"strings"
	"testing"
	texttemplate "text/template"
	"time"
)

func newTestHasher(saltKey string) *hasher {
	return &hasher{saltKey: func() []byte { return []byte(saltKey) }, key: "users", calls: map[string]int{}}
}

func TestSalts(t *testing.T) {
	salt := func(h *hasher, user, password string) string {
		t.Helper()
		hash, err := h.hash(user, password)
		if err != nil {
			t.Fatal(err)
		}
		return hash[:len("$2a$10$")+22]
	}
	h := newTestHasher("key")
	bob, anna := salt(h, "bob", "p"), salt(h, "anna", "p")
	if anna != salt(newTestHasher("key"), "anna", "other") {
		t.Error("a salt depends on other users or on the password, which it would then reveal to a fast search")
	}
	otherKey := newTestHasher("key")
	otherKey.key = "admins"
	for what, other := range map[string]string{
		"user": bob, "call": salt(h, "anna", "p"), "Secret": salt(newTestHasher("other"), "anna", "p"), "key": salt(otherKey, "anna", "p"),
	} {
		if other == anna {
			t.Errorf("another %s has the same salt", what)
		}
	}
}

func TestUnsafePasswordsAreRefused(t *testing.T) {
	source := map[string]any{"LONG": strings.Repeat("s3cr3t", 13), "NUL": "s3cr3t\x00x", "LINES": "s3cr3t\nroot"}
	for text, want := range map[string]string{
		`{{ htpasswd "anna" (get . "missing") }}`: "the password is empty",
		`{{ bcrypt .LONG }}`:                      "longer than 72 bytes",
		`{{ bcrypt .NUL }}`:                       "NUL byte",
		`{{ htpasswd .LINES "p" }}`:               "the user name is empty, or contains",
		`{{ htpasswd "a:b" "p" }}`:                "the user name is empty, or contains",
		`{{ htpasswd "" "p" }}`:                   "the user name is empty, or contains",
	} {
		_, err := Set{Keys: map[string]string{"users": text}, SaltKey: newTestHasher("key").saltKey}.Render(source, source)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

// The deadline passes during the first hash, so no second one may start.
func TestHashingStopsAtTheDeadline(t *testing.T) {
	budget, h, hashes := untimed(), newTestHasher(""), 0
	h.saltKey = func() []byte {
		hashes++
		budget.cpu = usedCPU(maxTime + time.Second)
		return nil
	}
	_, err := render(texttemplate.New("").Funcs(functions(budget, h)), "users", `{{ bcrypt "p" | bcrypt | htpasswd "anna" }}`, nil, budget)
	if err == nil || !strings.Contains(err.Error(), "takes longer than 4s") || hashes != 1 {
		t.Errorf("after %d hashes: %v", hashes, err)
	}
}
