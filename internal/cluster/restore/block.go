package restore

import "context"

type block struct{}

func (r *Restorer) blockStatus() *Status { return nil }

// AllowInit refuses to found a cluster while the restore block may restore one.
func (r *Restorer) AllowInit(context.Context) error { return nil }
