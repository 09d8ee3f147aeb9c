package githubtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

const prefix = "/api/v3/"

type object = map[string]any

// ServeHTTP serves the API, also for a client without a socket.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, secret, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	s.mu.Lock()
	s.requests = append(s.requests, Request{r.URL.RequestURI(), secret})
	intercept := s.intercept
	s.mu.Unlock()
	if intercept != nil && intercept(w, r) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	path, known := strings.CutPrefix(r.URL.Path, prefix)
	name, isOrg := strings.CutPrefix(path, "orgs/")
	token := s.data.Tokens[secret]
	w.Header().Set("X-RateLimit-Limit", "5000")
	w.Header().Set("X-RateLimit-Remaining", "4999")
	w.Header().Set("X-RateLimit-Reset", fmt.Sprint(time.Now().Add(30*time.Minute).Unix()))
	switch {
	case r.UserAgent() == "":
		fail(w, http.StatusForbidden, "A User-Agent header is required")
	case !known || r.Method != http.MethodGet:
		fail(w, http.StatusNotFound, "Not Found")
	case token == nil && (secret != "" || !isOrg):
		fail(w, http.StatusUnauthorized, "Bad credentials")
	case token != nil && token.Limited:
		w.Header().Set("X-RateLimit-Remaining", "0")
		fail(w, http.StatusForbidden, "API rate limit exceeded")
	case token != nil && token.Throttled:
		w.Header().Set("Retry-After", "60")
		fail(w, http.StatusTooManyRequests, "You have exceeded a secondary rate limit")
	case isOrg:
		s.data.serveOrg(w, name)
	default:
		s.data.serveUser(w, r, path, token)
	}
}

func (d *Data) serveOrg(w http.ResponseWriter, name string) {
	for id, login := range d.Orgs {
		if strings.EqualFold(login, name) {
			respond(w, http.StatusOK, d.org(id))
			return
		}
	}
	fail(w, http.StatusNotFound, "Not Found")
}

func (d *Data) org(id int64) object { return object{"id": id, "login": d.Orgs[id], "description": nil} }

func (d *Data) serveUser(w http.ResponseWriter, r *http.Request, path string, token *Token) {
	user, items := d.Users[token.User], []object{}
	var hidden []string
	add := func(org int64, item object) {
		if !slices.Contains(token.NoSSO, org) {
			items = append(items, item)
		} else if id := fmt.Sprint(org); !slices.Contains(hidden, id) {
			hidden = append(hidden, id)
		}
	}
	switch path {
	case "user":
		respond(w, http.StatusOK, object{"id": token.User, "login": user.Login, "type": "User"})
		return
	case "user/orgs":
		for _, id := range user.Orgs {
			add(id, d.org(id))
		}
	case "user/teams":
		for _, t := range user.Teams {
			add(t.Org, object{"id": t.ID, "name": t.Name, "slug": t.Slug, "privacy": "closed", "parent": nil, "organization": d.org(t.Org)})
		}
	default:
		fail(w, http.StatusNotFound, "Not Found")
		return
	}
	if token.NoScope {
		fail(w, http.StatusForbidden, "You need at least read:org scope or user scope")
		return
	}
	if hidden != nil {
		w.Header().Set("X-GitHub-SSO", "partial-results; organizations="+strings.Join(hidden, ","))
	}
	respondPage(w, r, items)
}

// respondPage sends the page of items that r asks for, with links to the others.
func respondPage(w http.ResponseWriter, r *http.Request, items []object) {
	size, _ := strconv.Atoi(r.FormValue("per_page"))
	if size = min(size, 100); size < 1 {
		size = 30
	}
	page, _ := strconv.Atoi(r.FormValue("page"))
	last := (len(items) + size - 1) / size
	page = max(1, min(page, last+1))
	var links []string
	link := func(n int, rel string) {
		links = append(links, fmt.Sprintf(`<http://%s%s?per_page=%d&page=%d>; rel="%s"`, r.Host, r.URL.Path, size, n, rel))
	}
	if page > 1 {
		link(page-1, "prev")
	}
	if page < last {
		link(page+1, "next")
		link(last, "last")
	}
	if page > 1 {
		link(1, "first")
	}
	if links != nil {
		w.Header().Set("Link", strings.Join(links, ", "))
	}
	respond(w, http.StatusOK, items[min((page-1)*size, len(items)):min(page*size, len(items))])
}

func fail(w http.ResponseWriter, status int, message string) {
	respond(w, status, object{"message": message, "documentation_url": "https://docs.github.com/rest", "status": strconv.Itoa(status)})
}

func respond(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json; charset=utf-8")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body)
}
