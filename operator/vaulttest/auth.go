package vaulttest

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// Role is a role of auth/kubernetes.
type Role struct {
	Namespace, Account string   // bound
	Paths              []string // that its tokens may read, with a * at the end
	TTL                time.Duration
}

// Auth is the auth method kubernetes, with the tokens that it gave.
type Auth struct {
	mu     sync.Mutex
	roles  map[string]Role
	tokens map[string]*token
	issued int
	logins map[string]int // tried, by role
}

// token is one that lives. The mutex of Auth guards all but name and role.
type token struct {
	name    string
	role    Role
	expires time.Time
	leases  bool // it asked for credentials with a lease
}

func newAuth() *Auth {
	return &Auth{roles: make(map[string]Role), tokens: make(map[string]*token), logins: make(map[string]int)}
}

// SetRole writes a role. Tokens keep the paths that they were issued with.
func (a *Auth) SetRole(name string, role Role) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.roles[name] = role
}

// RevokeAll revokes every token.
func (a *Auth) RevokeAll() {
	a.mu.Lock()
	defer a.mu.Unlock()
	clear(a.tokens)
}

// Tokens counts the tokens that live.
func (a *Auth) Tokens() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.tokens)
}

// Leasing counts those of them that asked for credentials with a lease.
func (a *Auth) Leasing() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	count := 0
	for _, each := range a.tokens {
		if each.leases {
			count++
		}
	}
	return count
}

// Logins counts the logins tried with a role so far, those that were refused too.
func (a *Auth) Logins(role string) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.logins[role]
}

func (a *Auth) login(w http.ResponseWriter, r *http.Request, path string) {
	if path != "auth/kubernetes/login" {
		refuse(w, http.StatusNotFound, fmt.Sprintf("no handler for route %q: nothing is mounted there", path))
		return
	}
	var body struct{ Role, JWT string }
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		refuse(w, http.StatusBadRequest, "failed to parse JSON input")
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.logins[body.Role]++
	role, ok := a.roles[body.Role]
	if !ok {
		refuse(w, http.StatusBadRequest, fmt.Sprintf("invalid role name %q", body.Role))
		return
	}
	if Subject(body.JWT) != "system:serviceaccount:"+role.Namespace+":"+role.Account {
		refuse(w, http.StatusForbidden, "service account name not authorized")
		return
	}
	if role.TTL == 0 {
		role.TTL = 24 * time.Hour
	}
	a.issued++
	made := &token{name: fmt.Sprintf("hvs.fake%d", a.issued), role: role, expires: time.Now().Add(role.TTL)}
	a.tokens[made.name] = made
	made.answer(w)
}

// self answers a request of a token for itself.
func (a *Auth) self(w http.ResponseWriter, r *http.Request, path string, bearer *token) {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch path {
	case "auth/token/renew-self":
		bearer.expires = time.Now().Add(bearer.role.TTL)
		bearer.answer(w)
	case "auth/token/renew-accessor":
		var body struct{ Accessor string }
		_ = json.NewDecoder(r.Body).Decode(&body)
		other := a.tokens["hvs."+strings.TrimPrefix(body.Accessor, "accessor of ")]
		if !bearer.may(path) || other == nil || !time.Now().Before(other.expires) {
			refuse(w, http.StatusForbidden, "1 error occurred:\n\t* permission denied\n\n")
			return
		}
		other.expires = time.Now().Add(other.role.TTL)
		other.answer(w)
	case "auth/token/revoke-self":
		delete(a.tokens, bearer.name)
		w.WriteHeader(http.StatusNoContent)
	default:
		refuse(w, http.StatusForbidden, "1 error occurred:\n\t* permission denied\n\n")
	}
}

// bearer is the token of a name; nil if it does not live.
func (a *Auth) bearer(name string) *token {
	a.mu.Lock()
	defer a.mu.Unlock()
	found := a.tokens[name]
	if found == nil || !time.Now().Before(found.expires) {
		delete(a.tokens, name)
		return nil
	}
	return found
}

// lives tells whether a token is valid.
func (a *Auth) lives(bearer *token) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return bearer != nil && a.tokens[bearer.name] == bearer && time.Now().Before(bearer.expires)
}

// leases notes that a token asked for credentials with a lease.
func (a *Auth) leases(bearer *token) {
	a.mu.Lock()
	defer a.mu.Unlock()
	bearer.leases = true
}

func (t *token) answer(w http.ResponseWriter) {
	answer(w, http.StatusOK, map[string]any{"auth": map[string]any{
		"client_token": t.name, "accessor": "accessor of " + strings.TrimPrefix(t.name, "hvs."), "lease_duration": int(t.role.TTL / time.Second), "renewable": true,
	}})
}

func (t *token) may(path string) bool {
	return slices.ContainsFunc(t.role.Paths, func(allowed string) bool {
		prefix, glob := strings.CutSuffix(allowed, "*")
		return allowed == path || glob && strings.HasPrefix(path, prefix)
	})
}

// Token makes something that reads like a token of a service account.
func Token(namespace, account string) string {
	claims := fmt.Sprintf(`{"sub":"system:serviceaccount:%s:%s"}`, namespace, account)
	return "e30." + base64.RawURLEncoding.EncodeToString([]byte(claims)) + ".c2ln"
}

// Subject reads the subject of a token, without checking anything.
func Subject(jwt string) string {
	parts := strings.Split(jwt, ".")
	if len(parts) != 3 {
		return ""
	}
	claims, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil {
		return ""
	}
	var body struct{ Sub string }
	if json.Unmarshal(claims, &body) != nil {
		return ""
	}
	return body.Sub
}
