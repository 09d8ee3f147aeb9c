package server

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/restore"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// restore decodes restore "aws-s3" { … }. Unknown settings are errors: a misspelled "at" would restore another snapshot.
func (d *decoder) restore(c *Config, kind string, body *settings.Block) error {
	if kind != "aws-s3" {
		return fmt.Errorf("%s: restore %q is not supported: use restore \"aws-s3\"", body.At, kind)
	}
	if c.Restore != nil {
		return fmt.Errorf("%s: duplicate restore block: keep one", body.At)
	}

	s := new(restore.Source)
	known := settings.Setters{
		"url":              settings.Parsed(&s.URL, parseRestoreURL),
		"endpoint":         settings.Text(&s.Endpoint),
		"region":           settings.Text(&s.Region),
		"force_path_style": settings.Boolean(&s.ForcePathStyle),
		"ca_cert_file":     settings.Text(&s.CACertFile),
		"at":               settings.Parsed(&s.At, parseRestoreTime),
		"cluster_id":       settings.Text(&s.ClusterID),
		"nodes":            settings.Count(&s.Nodes, 0, 1000),
	}
	for _, f := range body.Fields {
		if _, ok := known[strings.ToLower(f.Name)]; !ok {
			return f.Errorf(
				"a restore block supports only url, endpoint, region, force_path_style, ca_cert_file, at, cluster_id and nodes. " +
					"Credentials come from the AWS_* environment variables or the pod's IAM role")
		}
	}

	if err := d.Decode(body, known); err != nil {
		return err
	}
	if s.URL == "" {
		return fmt.Errorf("%s: restore: url is missing: use a value such as s3://BUCKET/PREFIX", body.At)
	}

	if chartWroteRestoreBlock() {
		s.HelmNamespace = os.Getenv("VAULT_K8S_NAMESPACE")
	}
	c.Restore = s
	return nil
}

func parseRestoreURL(text string) (string, error) {
	var err error
	if strings.HasPrefix(text, "env://") {
		text, err = sealconfig.ReadSetting("the URL", text)
		if err != nil {
			return text, err
		}
	}

	_, err = bucket.ParseURL(text)
	return text, err
}

func parseRestoreTime(text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}

	at, err := time.Parse(time.RFC3339, text)
	if err != nil || at.IsZero() {
		return at, errors.New("must be an RFC 3339 time, such as 2026-03-01T12:00:00Z")
	}
	return at, nil
}

// warnOfRestore warns at every start, before a restore is needed, about settings that would block it or select an old snapshot.
func (d *decoder) warnOfRestore(c *Config) {
	if c.Restore == nil {
		return
	}

	if c.Restore.IsPinned() {
		d.Warnf("the restore block ignores newer snapshots, because \"at\" is set or \"url\" names a single snapshot. " +
			"After the restore, remove \"at\" and set \"url\" to the prefix that holds the snapshots")
	}

	joins := c.Storage.RetryJoin
	usesAutoJoin := slices.ContainsFunc(joins, func(j RetryJoin) bool { return j.AutoJoin != "" })
	switch {
	case usesAutoJoin && c.Restore.Nodes == 0:
		d.Warnf("the restore block cannot restore a snapshot: with auto_join, the number of nodes in the cluster is unknown. " +
			"Set \"nodes\" in the restore block to that number")
	case !usesAutoJoin && c.Restore.Nodes > max(len(joins), 1):
		d.Warnf("the restore block cannot restore a snapshot: %d nodes must first confirm that they are empty, "+
			"but retry_join lists only %d. Add a retry_join block for each node", c.Restore.Nodes, len(joins))
	}
}
