//go:build clients

package terraform

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A provider that lacks the resources of newer.tf has its own recording, so that it does not erase their requests.
const (
	fullRecording  = "testdata/requests.json.gz"
	olderRecording = "testdata/requests-older-provider.json.gz"
)

// ldapMapping matches the paths whose lists have another order in the full recording: they are sorted now, as in Vault.
var ldapMapping = regexp.MustCompile(`^/v1/auth/tf-ldap/(users|groups)/`)

// buildVersion matches the server's own version, which has changed since the recording.
var buildVersion = regexp.MustCompile(`^\d+\.\d+\.\d+-dev\b`)

// TestRecorded replays the provider's requests, and compares each response with the one that Terraform accepted.
func TestRecorded(t *testing.T) {
	for _, recording := range []string{fullRecording, olderRecording} {
		t.Run(filepath.Base(recording), func(t *testing.T) { replay(t, recording) })
	}
}

func replay(t *testing.T, recording string) {
	file, err := os.Open(recording)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	text, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	ignored := []string{"created_by", "deleted_by", "last_updated_by"} // the replay writes with another token
	if recording == fullRecording {                                    // conda-forge lacks its provider, so it is not recorded again. These values have changed since:
		ignored = append(ignored, "usage", "warnings")
	}
	s := start(t)
	seen := known{"‹host 1›": s.database.Addr()}
	reads := kvReads{}
	lines := bufio.NewScanner(text)
	lines.Buffer(nil, 1<<20)
	wrong := 0
	for n := 1; lines.Scan(); n++ {
		var e exchange
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil {
			t.Fatal(err)
		}
		reads.expectLastRead(&e)
		s.awaitBackgroundWork(&e, seen)
		status, answer, err := s.send(&e, seen)
		if err != nil {
			t.Fatal(err)
		}
		if recording == fullRecording && ldapMapping.MatchString(e.Path) {
			e.Answer, answer = nil, nil
		}
		dropFields(e.Answer, ignored)
		dropFields(answer, ignored)
		if recording == fullRecording {
			dropNewFields(e.Answer, answer)
			e.Answer, answer = normalize(e.Answer), normalize(answer)
		}
		if status != e.Status {
			t.Errorf("request %d, %s %s: status %d, want %d: %v", n, e.Method, e.Path, status, e.Status, answer)
			wrong++
		} else if diff := seen.match("", e.Answer, answer); diff != "" {
			t.Errorf("request %d, %s %s: %s", n, e.Method, e.Path, diff)
			wrong++
		}
		if wrong > 20 {
			t.Fatal("and more")
		}
	}
	if err := lines.Err(); err != nil {
		t.Fatal(err)
	}
}

// dropFields removes the fields with these names from a response, at any depth of objects.
func dropFields(response any, names []string) {
	object, _ := response.(map[string]any)
	for name, value := range object {
		if dropFields(value, names); slices.Contains(names, name) {
			delete(object, name)
		}
	}
}

// dropNewFields removes the fields from a response that the recorded one lacks. It keeps objects whose keys are generated.
func dropNewFields(recorded, response any) {
	old, _ := recorded.(map[string]any)
	object, _ := response.(map[string]any)
	if old == nil || slices.ContainsFunc(slices.Collect(maps.Keys(old)), standIn.MatchString) {
		return
	}
	for name, value := range object {
		if was, ok := old[name]; ok {
			dropNewFields(was, value)
		} else {
			delete(object, name)
		}
	}
}

// normalize removes last newlines, and replaces empty lists and objects with null. Both have changed to match Vault.
func normalize(v any) any {
	switch v := v.(type) {
	case string:
		return strings.TrimSuffix(v, "\n")
	case []any:
		for i := range v {
			v[i] = normalize(v[i])
		}
		if len(v) == 0 {
			return nil
		}
	case map[string]any:
		for name := range v {
			v[name] = normalize(v[name])
		}
		if len(v) == 0 {
			return nil
		}
	}
	return v
}

// send makes a recorded request with the values of this server.
func (s *server) send(e *exchange, seen known) (int, any, error) {
	var body io.Reader
	if e.Body != nil && e.Body != "" {
		text, err := json.Marshal(seen.fill(e.Body))
		if err != nil {
			return 0, nil, err
		}
		body = bytes.NewReader(text)
	}
	req, err := http.NewRequest(e.Method, s.addr+seen.fill(e.Path).(string), body)
	if err != nil {
		return 0, nil, err
	}
	req.Header.Set("X-Vault-Token", s.token)
	if e.Method == http.MethodPatch {
		req.Header.Set("Content-Type", "application/merge-patch+json")
	}
	if e.WrapTTL != "" {
		req.Header.Set("X-Vault-Wrap-TTL", e.WrapTTL)
	}
	if e.Namespace != "" {
		req.Header.Set("X-Vault-Namespace", e.Namespace)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	answer := object(text)
	if said, ok := answer.(map[string]any); ok {
		delete(said, "request_id")
	}
	return resp.StatusCode, answer, err
}

// known are the values of this server by what stands for them.
type known map[string]string

func (k known) fill(v any) any {
	switch v := v.(type) {
	case string:
		return standIn.ReplaceAllStringFunc(v, func(name string) string { return cmp.Or(k[name], name) })
	case []any:
		out := make([]any, len(v))
		for i := range v {
			out[i] = k.fill(v[i])
		}
		return out
	case map[string]any:
		out := make(map[string]any, len(v))
		for key, inner := range v {
			out[k.fill(key).(string)] = k.fill(inner)
		}
		return out
	}
	return v
}

// match says where got is not as want, and learns what is new.
func (k known) match(path string, want, got any) string {
	wrong := fmt.Sprintf("%s is %v, want %v", path, got, want)
	switch want := want.(type) {
	case string:
		if number, ok := got.(float64); ok && want == "‹number›" && number >= 0 {
			return ""
		}
		if buildVersion.MatchString(want) && buildVersion.MatchString(fmt.Sprint(got)) {
			return ""
		}
		if text, ok := got.(string); !ok || !k.learn(want, text) {
			return wrong
		}
	case []any:
		list, ok := got.([]any)
		if !ok || len(list) != len(want) {
			return wrong
		}
		return k.matchList(path, want, list)
	case map[string]any:
		object, ok := got.(map[string]any)
		if !ok || len(object) != len(want) {
			return fmt.Sprintf("%s has %v, want %v", path, slices.Sorted(maps.Keys(object)), slices.Sorted(maps.Keys(want)))
		}
		return k.matchObject(path, want, object)
	default:
		if want != got {
			return wrong
		}
	}
	return ""
}

// matchList takes lists in any order where the order is that of values which every server makes anew.
func (k known) matchList(path string, want, got []any) string {
	rest := slices.Clone(got)
	for i, w := range want {
		at := slices.IndexFunc(rest, func(g any) bool { return maps.Clone(k).match("", w, g) == "" })
		if at < 0 || at > 0 && !standIn.MatchString(fmt.Sprint(want)) {
			return k.match(fmt.Sprintf("%s[%d]", path, i), w, rest[0]) + " (or its place in the list)"
		}
		k.match("", w, rest[at])
		rest = slices.Delete(rest, at, at+1)
	}
	return ""
}

func (k known) matchObject(path string, want, got map[string]any) string {
	for _, name := range slices.Sorted(maps.Keys(want)) {
		key := k.fill(name).(string)
		if standIn.MatchString(key) { // one that is new: it is known by its value
			for other, value := range got {
				if try := maps.Clone(k); try.learn(key, other) && try.match("", want[name], value) == "" {
					k.learn(key, other)
					key = other
					break
				}
			}
		}
		value, ok := got[key]
		if !ok {
			return fmt.Sprintf("%s.%s is missing in %v", path, name, slices.Sorted(maps.Keys(got)))
		}
		if diff := k.match(path+"."+name, want[name], value); diff != "" {
			return diff
		}
	}
	return ""
}

// learn says whether got is a text such as want, and notes what its new parts are.
func (k known) learn(want, got string) bool {
	names, pattern, last := []string{}, "", 0
	for _, at := range standIn.FindAllStringSubmatchIndex(want, -1) {
		name := want[at[0]:at[1]]
		pattern += regexp.QuoteMeta(want[last:at[0]])
		if last = at[1]; k[name] != "" && want[at[2]:at[3]] != "time" {
			pattern += regexp.QuoteMeta(k[name])
			continue
		}
		pattern += "(.+)"
		names = append(names, name)
	}
	found := regexp.MustCompile(`(?s)^` + pattern + regexp.QuoteMeta(want[last:]) + `$`).FindStringSubmatch(got)
	if found == nil {
		return false
	}
	for i, name := range names {
		k[name] = found[i+1]
	}
	return true
}

// save writes the recording.
func save(recording string, all []exchange) (err error) {
	file, err := os.Create(recording)
	if err != nil {
		return err
	}
	text := gzip.NewWriter(file)
	defer func() { err = errors.Join(err, text.Close(), file.Close()) }()
	lines := json.NewEncoder(text)
	lines.SetEscapeHTML(false)
	for _, e := range all {
		if strings.HasPrefix(e.Path, "/v1/auth/token/create") && e.Status != http.StatusOK {
			return errors.New("the provider could not log in")
		}
		if err := lines.Encode(e); err != nil {
			return err
		}
	}
	return nil
}
