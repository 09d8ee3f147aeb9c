package github

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
)

const (
	maxResponse = 2 << 20 // bytes; a page of 100 teams has about a sixth of that
	maxPages    = 50
	pageSize    = 100 // the most that GitHub allows
)

// GitHub's errors, reworded for a login.
var (
	errUnauthorized = engine.BadLogin("GitHub rejected the token: it may be mistyped, expired or revoked")
	errForbidden    = engine.Invalidf("the GitHub token cannot read the user's organizations and teams: " +
		"use a personal access token with the read:org scope")
	errSSO = engine.Invalidf("the GitHub token is not authorized for the organization's single sign-on: " +
		"authorize it in GitHub's token settings")
)

// apiClient calls GitHub's REST API with one token. Its errors quote nothing from a response, which could echo the token.
type apiClient struct {
	http  *http.Client
	base  string // ends with a slash
	token engine.Secret
}

// owner is a user or an organization.
type owner struct {
	ID    int64  `json:"id"`
	Login string `json:"login"`
}

func (o owner) valid() bool { return o.ID > 0 && validLogin(o.Login) }

func (a *apiClient) upstreamError(format string, args ...any) *engine.Error {
	return &engine.Error{Kind: engine.Upstream, Text: "GitHub at " + a.base + " " + fmt.Sprintf(format, args...)}
}

func (a *apiClient) malformedError() error {
	return a.upstreamError("sent a response that is not from GitHub's API: check base_url")
}

func (a *apiClient) fetchOwner(ctx context.Context, path string) (owner, error) {
	var o owner
	if _, err := a.get(ctx, a.base+path, &o); err != nil {
		return owner{}, err
	}
	if !o.valid() {
		return owner{}, a.malformedError()
	}
	return o, nil
}

func (a *apiClient) get(ctx context.Context, target string, out any) (http.Header, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil {
		return nil, a.malformedError()
	}
	req.Header.Set("Accept", "application/vnd.github+json")
	req.Header.Set("User-Agent", "strongroom")
	if a.token != "" {
		req.Header.Set("Authorization", "Bearer "+string(a.token))
	}

	resp, err := a.http.Do(req)
	if err != nil {
		return nil, a.unreachableError(err)
	}
	defer resp.Body.Close()

	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse+1))
	if err != nil {
		return nil, a.unreachableError(err)
	}
	if resp.StatusCode != http.StatusOK {
		return nil, a.statusError(resp, body)
	}
	if len(body) > maxResponse {
		return nil, a.upstreamError("sent more than %d MiB in one response: check base_url", maxResponse>>20)
	}

	if err := json.Unmarshal(body, out); err != nil {
		return nil, a.malformedError()
	}
	return resp.Header, nil
}

func (a *apiClient) unreachableError(cause error) error {
	err := a.upstreamError("is unreachable: check base_url, the GitHub server's TLS certificate and the network, then try again")
	if errors.Is(cause, context.DeadlineExceeded) {
		err = a.upstreamError("did not respond in time: try again")
	}

	text := cause.Error() // net/http quotes the URL and malformed responses
	if a.token != "" {
		text = strings.ReplaceAll(text, string(a.token), "[token]")
	}
	err.Err = errors.New(text)
	return err
}

func (a *apiClient) statusError(resp *http.Response, body []byte) error {
	switch status := resp.StatusCode; {
	case rateLimited(resp, body):
		return engine.Errorf(engine.TooMany, "GitHub's rate limit is exceeded: try again in %v", retryDelay(resp.Header, time.Now()))
	case status == http.StatusUnauthorized:
		return errUnauthorized
	case status == http.StatusForbidden && strings.HasPrefix(resp.Header.Get("X-GitHub-SSO"), "required"):
		return errSSO
	case status == http.StatusForbidden:
		return errForbidden
	case status == http.StatusNotFound && resp.Request.URL.String() != a.base+"user":
		return errForbidden // GitHub returns 404 for what a token may not see, but every token can see its user
	case status < 500:
		return a.upstreamError("responded with status %d: check that base_url is correct and does not redirect", status)
	default:
		return a.upstreamError("responded with status %d: try again", status)
	}
}

// rateLimited detects GitHub's primary and secondary rate limits. The secondary limit may set no header.
//
// https://docs.github.com/en/rest/using-the-rest-api/rate-limits-for-the-rest-api
func rateLimited(resp *http.Response, body []byte) bool {
	switch resp.StatusCode {
	case http.StatusTooManyRequests:
		return true
	case http.StatusForbidden:
		return resp.Header.Get("X-RateLimit-Remaining") == "0" ||
			resp.Header.Get("Retry-After") != "" ||
			strings.Contains(strings.ToLower(string(body)), "rate limit")
	}
	return false
}

// retryDelay returns Retry-After, or else the time until an exhausted limit resets, or else a minute. It is 1s to 1h.
func retryDelay(h http.Header, now time.Time) time.Duration {
	seconds, err := strconv.ParseInt(h.Get("Retry-After"), 10, 64)
	if err != nil {
		seconds = 60
		if reset, err := strconv.ParseInt(h.Get("X-RateLimit-Reset"), 10, 64); err == nil && h.Get("X-RateLimit-Remaining") == "0" {
			seconds = reset - now.Unix()
		}
	}
	return time.Duration(max(1, min(seconds, 3600))) * time.Second
}

// eachPage calls visit for each page of the list at path, until visit is done. It fails rather than miss any of org's items.
func eachPage[T any](ctx context.Context, a *apiClient, path string, org int64, visit func([]T) (done bool, err error)) error {
	target := fmt.Sprintf("%s%s?per_page=%d", a.base, path, pageSize)
	for range maxPages {
		var items []T
		header, err := a.get(ctx, target, &items)
		if err != nil {
			return err
		}
		if items == nil {
			return a.malformedError()
		}
		if hiddenBySSO(header, org) {
			return errSSO
		}

		done, err := visit(items)
		if err != nil {
			return err
		}
		if done {
			return nil
		}

		next, ok := nextPage(header, target)
		if !ok {
			return a.upstreamError("sent a next-page link that is malformed or points to another host: " +
				"base_url must use the GitHub server's own scheme, host name and port")
		}
		if next == "" {
			return nil
		}
		target = next
	}
	return a.upstreamError("lists more than %d pages of %s for this user; this server cannot read that many pages", maxPages, path)
}

// hiddenBySSO reports whether a list may lack the items of org, because the token is not authorized for its SAML single sign-on.
func hiddenBySSO(h http.Header, org int64) bool {
	for _, value := range h.Values("X-GitHub-SSO") {
		if !strings.HasPrefix(value, "partial-results") {
			continue
		}

		_, ids, _ := strings.Cut(value, "organizations=")
		for text := range strings.SplitSeq(ids, ",") {
			id, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
			if err != nil || id == org { // a malformed ID could be org's
				return true
			}
		}
	}
	return false
}

// nextPage returns the URL of the page after current, or "" after the last. It returns false for a Link header that is malformed,
// or that would send the token to another origin.
func nextPage(h http.Header, current string) (next string, ok bool) {
	// The header has the form: <URL>; rel="next", <URL>; rel="last"
	rest := strings.Join(h.Values("Link"), ",")
	for strings.Trim(rest, ", \t") != "" {
		link, opened := strings.CutPrefix(strings.TrimLeft(rest, ", \t"), "<")
		target, params, closed := strings.Cut(link, ">")
		if !opened || !closed {
			return "", false
		}
		params, rest, _ = strings.Cut(params, ",")
		if strings.Contains(params, "<") { // the comma before the next link is missing
			return "", false
		}

		for p := range strings.SplitSeq(strings.ToLower(params), ";") {
			name, value, _ := strings.Cut(p, "=")
			relations := strings.Fields(strings.ReplaceAll(value, `"`, ""))
			if strings.TrimSpace(name) == "rel" && slices.Contains(relations, "next") {
				return resolveOnOrigin(current, target)
			}
		}
	}
	return "", true
}

// resolveOnOrigin resolves ref against current, if both have the same scheme, host and port.
func resolveOnOrigin(current, ref string) (string, bool) {
	from, err := url.Parse(current)
	if err != nil {
		return "", false
	}
	to, err := from.Parse(ref)
	if err != nil || to.User != nil || origin(to) != origin(from) {
		return "", false
	}

	to.Host = from.Host
	return to.String(), true
}

func origin(u *url.URL) string {
	defaultPort := map[string]string{"http": ":80", "https": ":443"}[u.Scheme]
	return u.Scheme + "://" + strings.TrimSuffix(strings.ToLower(u.Host), defaultPort)
}
