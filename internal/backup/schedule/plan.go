// Package schedule takes, stores, rehearses and prunes scheduled snapshots. The active node runs one worker for each plan. Plans and their
// status are replicated, so the next active node continues them.
//
// docs/format/snapshot.md specifies the stored formats.
package schedule

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// The storage types, as the API names them.
const (
	Local = "local"
	AWSS3 = "aws-s3"
)

// keys are the prefixes under which a plan and its status are stored.
type keys struct{ config, status string }

// A plan for a local directory that is pruned to Retain files is stored under basicKeys, and any other under extendedKeys.
var (
	basicKeys    = keys{keyPrefix + "config/", keyPrefix + "status/"}
	extendedKeys = keys{keyPrefix + "config-v2/", keyPrefix + "status-v2/"}
)

const keyPrefix = "core/snapshot-auto/"

// Plan is a schedule of snapshots. Durations are stored as nanoseconds.
type Plan struct {
	Interval      time.Duration `json:"interval"` // between the starts of two snapshots
	Retain        int           `json:"retain"`
	PathPrefix    string        `json:"path_prefix"`
	FilePrefix    string        `json:"file_prefix"`
	LocalMaxSpace int64         `json:"local_max_space"` // total bytes of the plan's snapshots; 0: no limit

	OnChange time.Duration `json:"on_change,omitempty"` // 0: only at the interval
	Thinning Thinning      `json:"thinning,omitzero"`
	S3       *S3           `json:"s3,omitempty"` // nil: a local directory

	// OffsiteEndpoint is the endpoint that the owner has confirmed to be outside the cluster.
	OffsiteEndpoint string `json:"offsite_endpoint,omitempty"`

	// Conflict is the [ProbeResult.Conflict] that pauses the plan, or "".
	Conflict string `json:"conflict,omitempty"`
}

// S3 configures a plan's bucket.
type S3 struct {
	Bucket               string `json:"bucket" param:"aws_s3_bucket,trim" help:"Name of the bucket."`
	Region               string `json:"region,omitempty" param:"aws_s3_region,trim" help:"Region of the bucket. For Cloudflare R2, use \"auto\"."`
	Endpoint             string `json:"endpoint,omitempty" param:"aws_s3_endpoint,trim" help:"URL of the S3 service, if it is not Amazon's."`
	AccessKeyID          string `json:"access_key_id,omitempty" param:"aws_access_key_id,trim,writeonly" help:"Access key ID. If unset, the server uses its AWS_* environment variables or the pod's identity. A new ID removes the stored aws_secret_access_key and aws_session_token."`
	SecretAccessKey      string `json:"secret_access_key,omitempty" param:"aws_secret_access_key,trim,writeonly" help:"Secret access key."`
	SessionToken         string `json:"session_token,omitempty" param:"aws_session_token,trim,writeonly" help:"Session token of temporary credentials."`
	DisableTLS           bool   `json:"disable_tls,omitempty" param:"aws_s3_disable_tls" help:"Use HTTP instead of HTTPS if aws_s3_endpoint has no scheme."`
	ForcePathStyle       bool   `json:"force_path_style,omitempty" param:"aws_s3_force_path_style" help:"Put the bucket's name in the URL path, not in the host name."`
	CACertificate        string `json:"ca_certificate,omitempty" param:"aws_s3_ca_certificate" help:"PEM-encoded CA certificates for verifying the endpoint's TLS certificate."`
	ServerSideEncryption bool   `json:"server_side_encryption,omitempty" param:"aws_s3_server_side_encryption" help:"Ask the S3 service to encrypt objects with AES-256."`
	EnableKMS            bool   `json:"enable_kms,omitempty" param:"aws_s3_enable_kms" help:"Ask the S3 service to encrypt objects with KMS."`
	KMSKey               string `json:"kms_key,omitempty" param:"aws_s3_kms_key,trim" help:"KMS key to use with aws_s3_enable_kms."`
}

// StorageType is Local or AWSS3.
func (p Plan) StorageType() string {
	if p.S3 != nil {
		return AWSS3
	}
	return Local
}

func (p Plan) keys() keys {
	if p.S3 == nil && p.OnChange == 0 && p.Thinning == (Thinning{}) && p.Conflict == "" {
		return basicKeys
	}
	return extendedKeys
}

// Key returns the storage key of the plan with this name.
func (p Plan) Key(name string) string { return p.keys().config + name }

// location identifies where the plan's snapshots are stored, and under which names: host, bucket, path prefix and file prefix.
func (p Plan) location() [4]string {
	if p.S3 == nil {
		return [4]string{2: p.PathPrefix, 3: p.FilePrefix}
	}

	host := strings.TrimPrefix(strings.TrimPrefix(strings.ToLower(p.S3.Endpoint), "https://"), "http://")
	return [4]string{strings.TrimRight(host, "/"), p.S3.Bucket, strings.Trim(p.PathPrefix, "/"), p.FilePrefix}
}

// Names returns the sorted names of all plans.
func Names(ctx context.Context, tx *storage.Tx) ([]string, error) {
	basic, err := tx.View(basicKeys.config).List(ctx, "", "", 0)
	if err != nil {
		return nil, err
	}
	extended, err := tx.View(extendedKeys.config).List(ctx, "", "", 0)
	if err != nil {
		return nil, err
	}

	names := slices.Concat(basic, extended)
	slices.Sort(names)
	return slices.Compact(names), nil
}

// LoadPlan returns false if the plan does not exist.
func LoadPlan(ctx context.Context, tx *storage.Tx, name string) (p Plan, ok bool, err error) {
	// Old data may also have a basic plan of the same name. The extended one takes precedence.
	ok, err = storage.GetJSON(ctx, tx, extendedKeys.config+name, &p)
	if err != nil {
		return p, ok, err
	}
	if ok {
		return p, true, nil
	}

	ok, err = storage.GetJSON(ctx, tx, basicKeys.config+name, &p)
	return p, ok, err
}

// planVersion changes whenever the plan is written. It is 0 if the plan does not exist.
func planVersion(ctx context.Context, tx *storage.Tx, name string) (uint64, error) {
	version, err := tx.Version(ctx, extendedKeys.config+name)
	if err != nil {
		return version, err
	}
	if version != 0 {
		return version, nil
	}
	return tx.Version(ctx, basicKeys.config+name)
}

// Save creates or replaces the plan. A snapshot follows at once if the plan is new or has moved, or its last attempt did not succeed.
func (p Plan) Save(ctx context.Context, tx *storage.Tx, name string) error {
	old, exists, err := LoadPlan(ctx, tx, name)
	if err != nil {
		return err
	}

	st := Status{Since: time.Now().UTC()}
	hasRunHere := exists && old.location() == p.location() && old.Conflict == ""
	if hasRunHere {
		st, err = old.loadStatus(ctx, tx, name)
		if err != nil {
			return err
		}
		isInFlight := st.URL != ""
		st.Due = st.Due || isInFlight || st.ConsecutiveErrors > 0
		st.URL = ""
	}

	Delete(tx, name) // the plan may move between basicKeys and extendedKeys
	if err := storage.PutJSON(tx, p.keys().status+name, p.withPause(st, name)); err != nil {
		return err
	}
	return storage.PutJSON(tx, p.keys().config+name, p)
}

// Delete removes a plan. Its snapshots stay.
func Delete(tx *storage.Tx, name string) {
	for _, k := range []keys{basicKeys, extendedKeys} {
		tx.Delete(k.config + name)
		tx.Delete(k.status + name)
	}
}
