package bucket_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

func denying(t *testing.T, message string) *bucket.Bucket {
	return open(t, serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprintf(w, "<Error><Code>AccessDenied</Code><Message>%s</Message></Error>", message)
	}))
}

func TestStorageCapIsAFullBucket(t *testing.T) {
	for _, message := range []string{"Cannot upload files, storage cap exceeded.", "Bucket size quota is reached"} {
		err := denying(t, message).Put(t.Context(), "key", strings.NewReader("x"), 1)
		wantError(t, err, bucket.ErrFull, message)
	}
}

// Callers delete snapshots after ErrFull, and tolerate ErrPermission and ErrRefused from optional requests.
func TestUsageCapHasItsOwnCause(t *testing.T) {
	for _, message := range []string{
		"Transaction cap exceeded, see the Caps &amp; Alerts page to increase your cap",
		"Cannot download file, download bandwidth or transaction (Class B) cap exceeded.",
		"Bandwidth quota exceeded",
	} {
		b := denying(t, message)
		writeErr := b.Put(t.Context(), "key", strings.NewReader("x"), 1)
		_, readErr := b.Get(t.Context(), "key")
		var listErr error
		for _, err := range b.ListDeleted(t.Context(), "") {
			listErr = err
		}

		for _, err := range []error{writeErr, readErr, listErr} {
			wantError(t, err, bucket.ErrUsageCap, "exceeded")
			if errors.Is(err, bucket.ErrRefused) || errors.Is(err, bucket.ErrPermission) {
				t.Errorf("%v also matches another cause", err)
			}
		}
	}
}
