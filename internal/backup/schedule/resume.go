package schedule

import (
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/storage"
)

// Resume declares this cluster the one to restore, and reports whether the plan exists. It unpauses the plan and triggers
// a snapshot, which supersedes what other copies of the cluster have stored so far.
func Resume(ctx context.Context, tx *storage.Tx, name string) (bool, error) {
	if err := Unpause(ctx, tx, name); err != nil {
		return false, err
	}

	p, ok, err := LoadPlan(ctx, tx, name)
	if err != nil {
		return false, err
	}
	if !ok {
		return false, nil
	}

	st, err := p.loadStatus(ctx, tx, name)
	if err != nil {
		return true, err
	}
	w, err := loadWriter(ctx, tx)
	if err != nil {
		return true, err
	}

	if !slices.Contains(w.Resumed, name) {
		w.Resumed = append(w.Resumed, name)
	}
	st.resume()

	writerErr := storage.PutJSON(tx, writerKey, w)
	statusErr := storage.PutJSON(tx, p.keys().status+name, st)
	return true, errors.Join(writerErr, statusErr)
}

func (st *Status) resume() {
	st.Due = true
	if st.Bucket.Paused {
		st.Bucket.Paused = false
		st.LastError = ""
		st.ConsecutiveErrors = 0
	}
}

// currentStatus returns the plan's status. An attempt overwrites the status of a Resume that arrives while it is in flight.
// The writer still lists that Resume, so currentStatus stores it again.
func (w *worker) currentStatus(ctx context.Context) (Status, error) {
	var st Status
	var writer writer
	err := storage.Retry(ctx, func() (err error) {
		st, err = w.plan.loadStatus(ctx, storage.Begin(w.Store), w.name)
		if err != nil {
			return err
		}
		writer, err = loadWriter(ctx, storage.Begin(w.Store)) // conflicts if another plan has just recorded an upload
		return err
	})
	if err != nil {
		return st, err
	}

	willRetry := st.ConsecutiveErrors > 0 && !st.Bucket.Paused
	if !slices.Contains(writer.Resumed, w.name) || willRetry {
		return st, nil
	}

	st.resume()
	return st, w.update(ctx, (*Status).resume)
}

// cancelResume drops a Resume that no attempt has carried out yet.
func cancelResume(ctx context.Context, tx *storage.Tx, name string) error {
	w, err := loadWriter(ctx, tx)
	if err != nil {
		return err
	}
	i := slices.Index(w.Resumed, name)
	if i < 0 {
		return nil
	}

	w.Resumed = slices.Delete(w.Resumed, i, i+1)
	return storage.PutJSON(tx, writerKey, w)
}
