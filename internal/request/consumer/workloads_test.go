package consumer_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/request/consumer"
)

func withWorkloads(workloads ...consumer.Workload) consumer.Entry {
	e := entry("db", "secret/data/db")
	e.Target, e.Workloads = "Secret/db", workloads
	return e
}

func TestWorkloadsAreBounded(t *testing.T) {
	web := consumer.Workload{Kind: "Deployment", Name: "web", State: "current"}
	r := consumer.New(consumer.Limits{Reporter: 8 << 10, All: 1 << 20})
	want(t, "valid", r.Report(report("a", true, withWorkloads(web))).Accepted, 1)
	want(t, "found by a workload", names(r, consumer.Query{Search: "shop/deployment/web"}), "db")
	want(t, "they take memory", r.Report(report("a", true, withWorkloads(slices.Repeat([]consumer.Workload{web}, 200)...))).NoRoom, 1)

	for name, e := range map[string]consumer.Entry{
		"too many":            withWorkloads(slices.Repeat([]consumer.Workload{web}, 201)...),
		"another's full name": withWorkloads(consumer.Workload{Kind: "Deployment", Name: "x bank/Deployment/web"}),
		"an escape sequence":  withWorkloads(consumer.Workload{Kind: "Deployment", Name: "web", Version: "\x1b[2K"}),
		"a long name":         withWorkloads(consumer.Workload{Kind: "Deployment", Name: strings.Repeat("a", 254)}),
	} {
		want(t, name, r.Report(report("a", true, e)).Invalid, 1)
	}
}

func TestServiceAccountReportsOnlyItsNamespace(t *testing.T) {
	r := consumer.New(consumer.DefaultLimits)
	foreign := entry("foreign", "secret/data/db")
	foreign.Namespace = "bank"
	own := report("a", true, entry("own", "secret/data/db"), foreign)
	own.KubernetesNamespace = "shop"
	want(t, "outcome", r.Report(own), consumer.Outcome{Known: true, Accepted: 1, Dropped: 1, Held: 1})

	other := report("b", true, entry("unproven", "secret/data/db"))
	other.Reporter = "e2"
	r.Report(other)
	want(t, "held", names(r, consumer.Query{}), "own unproven")
	for _, resource := range r.Find(consumer.Query{Namespace: "root"}).Resources {
		want(t, resource.Name+" is authenticated", resource.Authenticated, resource.Name == "own")
	}
}

func TestQueryShowsOnlyItsPathsVersion(t *testing.T) {
	r := consumer.New(consumer.DefaultLimits)
	folder := entry("folder", "secret/data/team/")
	folder.Versions = map[string]string{"secret/data/team/db": "7", "secret/data/team/hidden": "2"}
	r.Report(report("a", true, folder, entry("one", "secret/data/team/db"), entry("unversioned", "secret/data/team/db", "secret/data/x")))

	var versions []string
	for _, resource := range r.Find(consumer.Query{Namespace: "root", Path: "secret/data/team/db"}).Resources {
		want(t, "other names in the folder", len(resource.Versions), 0)
		versions = append(versions, resource.Name+"="+resource.PathVersion)
	}
	want(t, "versions", strings.Join(versions, " "), "folder=7 one=3 unversioned=")
	want(t, "a secret that its filter omits", names(r, consumer.Query{Path: "secret/data/team/other"}), "")
}

func TestPathIsFoundFromAnyNamespace(t *testing.T) {
	r := consumer.New(consumer.DefaultLimits)
	r.Report(report("a", true, entry("prefixed", "team/secret/data/db", "secret/data/private"), entry("root", "secret/data/db")))
	for id, name := range map[string]string{"t1": "inside", "t0": "deleted"} {
		team := report("a", true, entry(name, "secret/data/db"))
		team.Namespace, team.NamespacePath = id, "team/"
		r.Report(team)
	}

	var got []string
	for _, resource := range r.Find(consumer.Query{Namespace: "t1", NamespacePath: "team/", Path: "secret/data/db"}).Resources {
		got = append(got, resource.Name+" "+strings.Join(resource.Paths, " "))
	}
	want(t, "in the namespace", strings.Join(got, ", "), "inside secret/data/db, prefixed secret/data/db")
	want(t, "its whole list", r.Find(consumer.Query{Namespace: "t1", NamespacePath: "team/"}).Total, 1)
	want(t, "by its prefix", names(r, consumer.Query{Path: "team/secret/data/db", Descendants: true}), "deleted inside prefixed")
	want(t, "the root's own secret", names(r, consumer.Query{Path: "secret/data/db"}), "root")
}

func TestCompleteAfterEveryRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := consumer.New(consumer.DefaultLimits)
		time.Sleep(consumer.Period * 5 / 4) // an operator's longest pause
		want(t, "while one may be missing", r.IsComplete(), false)
		time.Sleep(time.Minute)
		want(t, "later", r.IsComplete(), true)
	})
}
