package takeover

import (
	"context"
	"fmt"
	"iter"
	"strings"

	"github.com/strongroom/strongroom/engine"
)

// Foreign is the former Source, with other method names.
//
// Deprecated: Use [Source]. Only Each accepts a Foreign.
type Foreign interface {
	Keys(prefix string) iter.Seq2[string, error]
	Get(key string) ([]byte, error)
	Pass(prefix string) error
	Return(key string) error
	Backend() string
}

type foreignSource struct{ Foreign }

func (f foreignSource) Skip(prefix string) error    { return f.Pass(prefix) }
func (f foreignSource) MarkUnread(key string) error { return f.Return(key) }
func (f foreignSource) BackendUUID() string         { return f.Backend() }

// Lender is the former RevocationImporter.
//
// Deprecated: Implement [RevocationImporter]. An import does not call Lent.
type Lender interface {
	Lent(internal Record) (revoke []byte, err error)
}

// Deprecated: Use [EachRecord].
func Each(ctx context.Context, from Foreign, prefix string, store func(name string, r Record) error) error {
	return EachRecord(ctx, foreignSource{from}, prefix, store)
}

// Deprecated: Use [EachField].
func Message(b []byte, visit func(f Field) error) error { return EachField(b, visit) }

// Deprecated: Use [Field.MapEntry].
func (f Field) Pair() (key, value string, err error) { return f.MapEntry() }

// Deprecated: Use [Record.IsBlank].
func (r Record) Blank(name string) bool { return r.IsBlank(name) }

// Deprecated: Use [Record.RequestBody].
func (r Record) Fill(fields []engine.Field) (body []byte, unknown []string) {
	return r.RequestBody(fields)
}

// Deprecated: Use [Record.Flatten].
func (r Record) Lift(name string) Record { return r.Flatten(name) }

// Deprecated: Use [Record.ConvertToSeconds].
func (r Record) Seconds(names ...string) Record { return r.ConvertToSeconds(names...) }

// Deprecated: Use [Record.ConvertTokenFields].
func (r Record) Token(aliases ...string) Record { return r.ConvertTokenFields(aliases...) }

// Deprecated: Use [Report.AddLoss].
func (r *Report) Lose(path, reason string) { r.AddLoss(path, reason) }

// Deprecated: Use [Report.Complete].
func (r *Report) Whole() bool { return r.Complete() }

// Losses lists up to limit losses, one on each line.
//
// Deprecated: Use [Report.FormatLosses], which folds losses that have the same reason.
func (r *Report) Losses(limit int) string {
	var lines []string
	for _, l := range r.Lost[:min(limit, len(r.Lost))] {
		lines = append(lines, fmt.Sprintf("  %s: %s", l.Path, l.Reason))
	}
	if more := len(r.Lost) + r.More - limit; more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", more))
	}
	return strings.Join(lines, "\n")
}
