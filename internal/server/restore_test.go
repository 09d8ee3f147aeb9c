package server

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/restore"
)

func TestRestoreBlock(t *testing.T) {
	want := restore.Source{URL: "s3://backups/vault", Endpoint: "https://s3.example.com", Region: "auto", ForcePathStyle: true, CACertFile: "ca.pem",
		At: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), ClusterID: "id", Nodes: 1}
	for name, text := range map[string]string{
		"c.hcl": declareListener + `restore "aws-s3" {
  url = "s3://backups/vault"
  endpoint = "https://s3.example.com"
  region = "auto"
  force_path_style = true
  ca_cert_file = "ca.pem"
  at = "2026-03-01T12:00:00Z"
  cluster_id = "id"
  nodes = 1
}`,
		"c.json": `{"listener":{"tcp":{"tls_disable":true}},"storage":{"inmem":{}},"restore":{"aws-s3":{"url":"s3://backups/vault","endpoint":"https://s3.example.com",
"region":"auto","force_path_style":true,"ca_cert_file":"ca.pem","at":"2026-03-01T12:00:00Z","cluster_id":"id","nodes":1}}}`,
	} {
		if c, err := loadText(t, name, text); err != nil || !reflect.DeepEqual(*c.Restore, want) {
			t.Errorf("%s: %+v, %v", name, c, err)
		}
	}
	c, err := loadText(t, "c.hcl", declareListener+`restore "aws-s3" { url = "s3://backups" endpoint = "" region = "" ca_cert_file = "" at = "" cluster_id = "" }`)
	if err != nil || !reflect.DeepEqual(*c.Restore, restore.Source{URL: "s3://backups"}) {
		t.Errorf("empty settings: %+v, %v", c, err)
	}
}

func TestRestoreBlockErrors(t *testing.T) {
	const good = `restore "aws-s3" { url = "s3://backups/p" }` + "\n"
	for text, want := range map[string]string{
		`restore "gcs" { url = "s3://backups/p" }`:                                  `use restore "aws-s3"`,
		`restore "aws-s3" {}`:                                                       "url is missing",
		`restore "aws-s3" { url = "https://u:hunter2@host/b" }`:                     "s3://BUCKET/PREFIX",
		`restore "aws-s3" { url = "s3://backups/p" at = "yesterday" }`:              "RFC 3339",
		`restore "aws-s3" { url = "s3://backups/p" time = "2026-03-01T12:00:00Z" }`: "supports only url",
		`restore "aws-s3" { url = "s3://backups/p" secret_key = "hunter2" }`:        "AWS_* environment variables",
		good + good: "duplicate restore block",
	} {
		if _, err := loadText(t, "c.hcl", declareListener+text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s\ngot %v, want %s", text, err, want)
		}
	}
}

func TestRestoreBlockWarnsOfPeersThatItCannotAsk(t *testing.T) {
	one, pods := []RetryJoin{{LeaderAPIAddr: "http://a:8200"}}, []RetryJoin{{AutoJoin: "provider=k8s"}}
	for _, c := range []struct {
		join  []RetryJoin
		nodes int
		warns bool
	}{{nil, 0, false}, {nil, 1, false}, {nil, 3, true}, {one, 3, true}, {pods, 0, true}, {pods, 3, false}} {
		d := new(decoder)
		d.warnOfRestore(&Config{Storage: Storage{RetryJoin: c.join}, Restore: &restore.Source{Nodes: c.nodes}})
		if (len(d.Warnings) > 0) != c.warns {
			t.Errorf("%+v: %q", c, d.Warnings)
		}
	}
}

func TestRestoreBlockWarnsThatItIgnoresNewerSnapshots(t *testing.T) {
	for _, source := range []restore.Source{{URL: "s3://backups/p/one.snap"}, {URL: "s3://backups/p", At: time.Unix(1, 0)}} {
		d := new(decoder)
		d.warnOfRestore(&Config{Restore: &source})
		if len(d.Warnings) != 1 || !strings.Contains(d.Warnings[0], "ignores newer snapshots") {
			t.Errorf("%+v: %q", source, d.Warnings)
		}
	}
}
