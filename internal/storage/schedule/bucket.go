package schedule

import (
	"context"
	"errors"
	"io"
	"time"
)

// history is what a plan knows about the writers in its bucket.
type history struct {
	Earlier map[string]time.Time `json:"earlier,omitempty"`
	Paused  bool                 `json:"paused,omitempty"`
}

var errNoClient = errors.New("this build has no S3 client")

type bucketAttempt struct {
	Config
	plan Plan
}

func (*bucketAttempt) prepare(context.Context, *history, time.Time) (string, error) {
	return "", errNoClient
}
func (*bucketAttempt) store(context.Context) (int64, error)            { return 0, errNoClient }
func (*bucketAttempt) prune(context.Context) error                     { return errNoClient }
func (Plan) listObjects(context.Context, string) ([]Snapshot, error)   { return nil, errNoClient }
func (Plan) openObject(context.Context, string) (io.ReadCloser, error) { return nil, errNoClient }

// CredentialsSource says where the bucket's credentials come from.
func (Plan) CredentialsSource() string { return "" }

// Probe tries the plan's bucket.
func (*Scheduler) Probe(context.Context, Plan) ([]string, error) { return nil, errNoClient }
