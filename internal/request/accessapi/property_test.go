package accessapi_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

// randomServer has random policies and identities, and a real token that stands for each holder.
type randomServer struct {
	server
	rand   *rand.Rand
	tokens map[string]string         // by label
	seen   map[string]int            // outcomes, over all seeds
	events map[string]map[string]int // results of eventsAbout, until policies change
}

// probe is a request. secret and action are its names in a dry run.
type probe struct {
	op                   engine.Operation
	path, secret, action string
}

const inSnapshot = " in a snapshot"

func probes() []probe {
	all := []probe{
		{op: engine.List, path: "auth/token/accessors/"}, // needs sudo
		{op: engine.Read, path: "sys/policy/A"},          // has two spellings
		{op: engine.Recover, path: "sys/policies/acl/A"},
		{op: engine.Create, path: "secret/data/a/new"},
		{op: engine.Delete, path: "old/b/new"},
		{op: engine.Read, path: "a/b"}, // has no mount
		{engine.Patch, "secret/data/a/b", "secret/a/b", "patch"},
	}
	for _, m := range []struct{ path, data, metadata string }{{"secret/", "data/", "metadata/"}, {"old/", "", ""}, {"team/secret/", "data/", "metadata/"}} {
		secret := func(op engine.Operation, name, action string) {
			all = append(all, probe{op, m.path + m.data + name, m.path + name, action})
		}
		for _, name := range []string{"a", "ab", "a/a", "a/b", "b/a/b"} {
			secret(engine.Read, name, "read")
			secret(engine.Update, name, "write")
		}
		secret(engine.Delete, "a/a", "delete")
		secret(engine.Recover, "a/b", "recover")
		secret(engine.Read, "a/b", "read"+inSnapshot)
		secret(engine.Subscribe, "a/b", "subscribe")
		for _, folder := range []string{"", "a/", "b/", "b/a/"} {
			all = append(all, probe{engine.List, m.path + m.metadata + folder, m.path + folder, "list"})
		}
		all = append(all, probe{engine.Scan, m.path + m.metadata + "a/", m.path + "a/", "scan"})
	}
	return all
}

// someCapabilities draws from all that the server knows.
func (s *randomServer) someCapabilities() string {
	if s.rand.IntN(7) == 0 {
		return "deny"
	}
	names := slices.DeleteFunc((^policy.Deny).Names(), func(string) bool { return s.rand.IntN(2) == 0 })
	return strings.Join(append(names, s.pick("read", "list")), " ")
}

func (s *randomServer) pick(choices ...string) string { return choices[s.rand.IntN(len(choices))] }

func (s *randomServer) someOf(choices ...string) []string {
	return slices.DeleteFunc(slices.Clone(choices), func(string) bool { return s.rand.IntN(3) > 0 })
}

func (s *randomServer) somePolicies() []string { return s.someOf("p0", "p1", "p2", "p3", "missing") }

func (s *randomServer) randomRules(n int) (text string) {
	for range n {
		path := s.pick("secret/data", "secret/metadata", "secret/+", "secret", "old", "old", "+", "team/secret/+", "+/+", "sys/policy", "sys/+/acl", "auth/token")
		for range s.rand.IntN(3) {
			path += "/" + s.pick("a", "b", "+", "{{identity.entity.name}}", "{{identity.entity.metadata.team}}", "a{{identity.groups.names.g0.metadata.team}}")
		}
		path = strings.ReplaceAll(path+s.pick("", "", "/", "*", "/*", "/*"), "+*", "*")
		text += rule(path, s.someCapabilities(), s.pick("", `subscribe_event_types = ["*"]`, `subscribe_event_types = ["*write"]`),
			s.pick("", "", "", "", "", "", `required_parameters = ["version"]`, `min_wrapping_ttl = "1s"`))
	}
	return text
}

// login creates a role whose logins are the entity, and logs in.
func (s *randomServer) login(role, entityID string, policies []string) string {
	s.write("sys/auth/"+role, fields{"type": "approle"})
	s.write("auth/"+role+"/role/r", fields{"role_id": role, "bind_secret_id": false, "secret_id_bound_cidrs": "10.0.0.0/8", "token_policies": append(policies, "events")})
	s.write("identity/entity-alias", fields{"name": role, "canonical_id": entityID, "mount_accessor": s.Accessor(role + "/")})
	token := s.Must("", engine.Update, "auth/"+role+"/login", encode(fields{"role_id": role})).Auth.ClientToken
	s.tokens["role auth/"+role+"/role/r"], s.tokens["token "+role] = token, token
	return token
}

func (s *randomServer) populate() {
	s.write("sys/namespaces/team", nil)
	s.write("team/sys/mounts/secret", fields{"type": "kv-v2"})
	s.write("sys/mounts/marker", fields{"type": "kv"})
	s.policy("events", rule("sys/events/subscribe/*", "read")+rule("marker/end", "subscribe", `subscribe_event_types = ["*"]`))
	for _, p := range probes() {
		if p.action == "read" {
			s.put(p.path)
		}
	}
	for _, name := range []string{"p0", "p1", "p2", "p3"} {
		s.policy(name, s.randomRules(6))
		s.tokens["policy "+name] = s.write("auth/token/create", fields{"policies": name + ",events", "no_default_policy": true}).Auth.ClientToken
	}
	var ids []string
	for i, name := range []string{"a", "B", "ab"} {
		id := s.create("identity/entity", fields{"name": name, "policies": s.somePolicies(), "metadata": fields{"team": s.pick("a", "b", "", "a/b", "*")}})
		s.tokens["entity "+name] = s.login(fmt.Sprint("bare", i), id, nil)
		s.login(fmt.Sprint("role", i), id, s.somePolicies())
		ids = append(ids, id)
	}
	// No template of a group's stand-in matches a probe.
	standIn := s.create("identity/entity", fields{"name": "stand-in"})
	s.tokens["group g1"] = s.login("member", standIn, nil)
	s.create("identity/group", fields{"name": "g0", "policies": s.somePolicies(), "member_entity_ids": s.someOf(ids...), "metadata": fields{"team": "b"}})
	child := s.create("identity/group", fields{"name": "g1", "policies": s.somePolicies(), "member_entity_ids": append(s.someOf(ids...), standIn)})
	s.create("identity/group", fields{"name": "g2", "policies": s.somePolicies(), "member_group_ids": child})
	if s.rand.IntN(4) == 0 {
		s.write("identity/entity/id/"+ids[2], fields{"disabled": true})
	}
}

// try sends the request. With comply, it has the parameter and the wrapping that a rule may demand.
// Writes have no data, so that an allowed one fails later and changes nothing.
func (s *randomServer) try(token string, p probe, comply bool) bool {
	req := &gateway.Request{Operation: p.op, Path: p.path, Token: token}
	switch p.op {
	case engine.Subscribe:
		n := s.eventsAbout(p.path)[token]
		return n == 2 || comply && n > 0
	case engine.Create, engine.Recover:
		req.Operation = engine.Update
	}
	if p.op == engine.Recover || strings.HasSuffix(p.action, inSnapshot) {
		req.Snapshot.ID = "not-loaded" // which is noticed after authorization
	}
	if comply {
		req.Body, req.WrapTTL = []byte(`{"version":0}`), time.Minute
	}
	if comply || p.op == engine.Delete { // Authorize runs the same admission, without creating a wrapping token or deleting
		return engine.KindOf(s.Session.Authorize(s.T.Context(), req)) != engine.Denied
	}
	_, err := s.Session.Serve(s.T.Context(), req)
	return engine.KindOf(err) != engine.Denied
}

// eventsAbout deletes and writes a secret, and returns how many of the two events each token receives.
func (s *randomServer) eventsAbout(path string) map[string]int {
	if counts := s.events[path]; counts != nil {
		return counts
	}
	counts, streams := map[string]int{}, map[string]*gateway.Subscription{}
	for _, token := range s.tokens {
		req := &gateway.Request{Operation: engine.Read, Path: gateway.SubscribePath + "*", Token: token, Query: map[string][]string{"namespaces": {"*"}}}
		if stream, err := s.Session.Subscribe(s.T.Context(), req); err == nil { // or else the entity is disabled
			defer stream.Close()
			streams[token] = stream
		}
	}
	s.Must(s.Root, engine.Delete, path, "")
	s.put(path, "marker/end")
	for token, stream := range streams {
		for must(stream.Next(s.T.Context())).APIPath() != "marker/end" {
			counts[token]++
		}
	}
	s.events[path] = counts
	return counts
}

func (s *randomServer) checkWhoAndExplain(p probe) {
	if strings.HasSuffix(p.action, inSnapshot) { // only a dry run has that action
		return
	}
	query := fields{"path": p.path, "capability": p.op}
	if p.secret != "" {
		query["path"] = p.secret
	}
	grants := s.who(query).Grants
	for name, token := range s.tokens {
		plain, allowed := s.try(token, p, false), s.try(token, p, true)
		s.seen[fmt.Sprint(strings.Fields(name)[0], " ", plain, " ", allowed)]++
		s.seen[fmt.Sprint(p.op, " ", allowed)]++
		i := slices.IndexFunc(grants, func(g accessreport.Grant) bool { return label(g.Holder) == name && g.If == nil })
		if i >= 0 != allowed || allowed && !plain && grants[i].Restrictions == nil {
			s.T.Fatalf("%s, %+v: a real request is allowed: %t, without conditions: %t; who reports %s", name, p, allowed, plain, encode(grants))
		}
		subject := maps.Clone(query)
		if role, ok := strings.CutPrefix(name, "role "); ok {
			subject["role"] = role
		} else {
			subject["token"] = token
		}
		if got := s.explain(subject); got.Allowed != allowed {
			s.T.Fatalf("%s, %+v: explain reports %+v", name, p, got)
		}
		resp, err := s.Do(token, engine.Read, "sys/access/explain-self", encode(query))
		if err != nil && !s.explain(fields{"token": token, "path": "sys/access/explain-self", "capability": "read"}).Allowed {
			continue // a deny rule closes it
		}
		if got := err == nil && resp.Data.(accessreport.Explanation).Allowed; got != allowed {
			s.T.Fatalf("%s, %+v: explain-self reports %+v, %v", name, p, resp, err)
		}
	}
}

// access returns the real result of each holder's requests, by "holder action secret".
func (s *randomServer) access() map[string][2]bool {
	clear(s.events)
	results := map[string][2]bool{}
	for name, token := range s.tokens {
		for _, p := range probes() {
			if p.secret != "" {
				results[name+" "+p.action+" "+p.secret] = [2]bool{s.try(token, p, true), s.try(token, p, false)}
			}
		}
	}
	return results
}

func (s *randomServer) checkDryRun(name, text string) {
	before, predicted := s.access(), map[string]string{}
	for _, effect := range s.dryRun(name, text).Effects {
		for _, c := range effect.Changes {
			for _, secret := range c.Secrets {
				predicted[label(effect.Holder)+" "+c.Action+" "+secret] = c.Change
			}
		}
	}
	s.policy(name, text)
	for key, after := range s.access() {
		want := ""
		switch was := before[key]; {
		case after[0] && !was[0] || after[1] && !was[1]:
			want = "gains"
		case was[0] && !after[0]:
			want = "loses"
		case was[1] && !after[1]:
			want = "restricted"
		case after[0] && !after[1] && predicted[key] == "constraints": // these two requests cannot tell constraints apart
			continue
		}
		s.seen[want+" "+strings.Fields(key)[2]]++
		if s.seen[want]++; predicted[key] != want {
			s.T.Fatalf("%s: the dry run reports %q, and real requests show %q, for %s:\n%s", key, predicted[key], want, name, text)
		}
	}
}

// checkListFilter compares a filtered scan with real reads.
func (s *randomServer) checkListFilter() {
	s.policy("missing", rule("old/", "scan", `list_scan_response_keys_filter_path = "{{ .path }}{{ .key }}"`))
	for name, token := range s.tokens {
		resp, err := s.Do(token, engine.Scan, "old/", "")
		if engine.KindOf(err) == engine.Denied {
			continue
		}
		filtered := slices.Contains(s.explain(fields{"path": "old/", "capability": "scan", "token": token}).Restrictions, "list_filter")
		for _, p := range probes() {
			if key, ok := strings.CutPrefix(p.path, "old/"); ok && p.action == "read" {
				listed := err == nil && slices.Contains(activetest.Data(s.T, resp)["keys"].([]any), any(key))
				if s.seen[fmt.Sprint("listed ", listed)]++; listed != (!filtered || s.try(token, p, false)) {
					s.T.Fatalf("%s: %s is listed: %t, and a real read disagrees", name, key, listed)
				}
			}
		}
	}
}

// checkReview deletes what the review calls unused, and expects no change of access.
func (s *randomServer) checkReview() {
	s.policy("spare", s.randomRules(1))
	before := s.access()
	for _, f := range s.Must(s.Root, engine.Read, "sys/access/review", "").Data.(accessreport.Review).Findings {
		if s.seen[f.Code]++; f.Code == "unused_policy" {
			s.Must(s.Root, engine.Delete, f.Holder.Path, "")
		} else if f.Code == "unmatched_rule" && f.Holder.Name != "spare" {
			s.policy(f.Holder.Name, strings.ReplaceAll(s.text(f.Holder.Name), `"`+strings.Split(f.Message, `"`)[1]+`"`, `"removed"`))
		}
	}
	if !maps.Equal(before, s.access()) {
		s.T.Fatal("removing unused policies and unmatched rules has changed access")
	}
}

func (s *randomServer) text(policy string) string {
	return activetest.Data(s.T, s.Must(s.Root, engine.Read, "sys/policies/acl/"+policy, ""))["policy"].(string)
}

func TestReportsAgreeWithRealRequests(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(12) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s := &randomServer{server: start(t), rand: rand.New(rand.NewPCG(seed, 44)), tokens: map[string]string{}, seen: seen, events: map[string]map[string]int{}}
			s.populate()
			for _, p := range probes() {
				s.checkWhoAndExplain(p)
			}
			s.checkDryRun("p0", s.randomRules(4))
			s.checkDryRun("p1", s.text("p1")+s.randomRules(2))
			s.checkDryRun("missing", s.randomRules(3))
			s.checkListFilter()
			s.checkReview()
		})
	}
	outcomes := []string{"gains", "loses", "restricted", "listed true", "listed false", "unused_policy", "unmatched_rule"}
	for _, kind := range []string{"policy", "role", "group", "entity", "token"} {
		outcomes = append(outcomes, kind+" true true", kind+" false true", kind+" false false")
	}
	for _, name := range (^(policy.Deny | policy.Sudo)).Names() { // a new capability needs a probe
		outcomes = append(outcomes, name+" true", name+" false")
		if name != "create" {
			outcomes = append(outcomes, "gains "+strings.Replace(name, "update", "write", 1))
		}
	}
	for _, outcome := range outcomes {
		if seen[outcome] == 0 {
			t.Errorf("no seed produced the outcome %q", outcome)
		}
	}
}
