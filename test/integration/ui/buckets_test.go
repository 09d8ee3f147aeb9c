//go:build ui

package ui_test

import (
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// buckets are the S3 stand-ins of the steps about backups.
type buckets struct {
	Good     s3test.Access `json:"good"`
	Refusing s3test.Access `json:"refusing"` // passes a schedule's test, and refuses its snapshots
	Waiting  string        `json:"waiting"`  // an empty node whose restore block has the wrong key
}

func newBuckets(t *testing.T) buckets {
	good, refusing := s3test.New(t), s3test.New(t)
	refusing.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Put, Suffix: ".snap"})
	wrong := good.Access
	wrong.SecretAccessKey = "wrong"
	block := fmt.Sprintf("restore \"aws-s3\" {\n  url = %q\n  endpoint = %q\n  force_path_style = true\n}\n", wrong.URL("lost"), wrong.Endpoint)
	waiting := cluster.NewWith(t, cluster.Options{Config: "ui = true\n" + block, Env: wrong.Environ()})
	return buckets{good.Access, refusing.Access, waiting.Nodes[0].Addr}
}
