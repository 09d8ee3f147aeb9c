//go:build clients

package terraform

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// kvReads maps the metadata path of each KV secret that the replay has read to the day of that read.
type kvReads map[string]string

// expectLastRead tracks the reads of KV secrets, and adds last_read to the expected metadata of a secret that was read.
// The recording cannot supply that field, because its value is the day of the replay.
func (r kvReads) expectLastRead(e *exchange) {
	switch {
	case e.Method == http.MethodDelete:
		delete(r, e.Path)
	case e.Method != http.MethodGet || e.Status != http.StatusOK:
	case strings.Contains(e.Path, "/data/"):
		r[strings.Replace(e.Path, "/data/", "/metadata/", 1)] = time.Now().UTC().Format(time.DateOnly)
	case r[e.Path] != "":
		responseData(e.Answer)["last_read"] = r[e.Path]
	}
}

// awaitBackgroundWork repeats a read until a field that the server fills in the background has its expected value.
// A new quota counts the existing leases in the background, and the server stores last_read five seconds after a read.
func (s *server) awaitBackgroundWork(e *exchange, seen known) {
	field, timeout := "last_read", 30*time.Second
	if strings.HasPrefix(e.Path, "/v1/sys/quotas/lease-count/") {
		field, timeout = "counter", 5*time.Second
	}
	want := responseData(e.Answer)[field]
	if e.Method != http.MethodGet || want == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	_ = poll.Wait(ctx, func(context.Context) error { // the replay reports a failure or a difference
		if _, response, err := s.send(e, seen); err == nil && responseData(response)[field] != want {
			return errors.New(field + " differs")
		}
		return nil
	})
}

// responseData returns the data object of a response, or nil.
func responseData(response any) map[string]any {
	body, _ := response.(map[string]any)
	data, _ := body["data"].(map[string]any)
	return data
}
