package kv

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// kvWorkers bounds the requests in flight, and so the secrets in memory.
const kvWorkers = 8

// forEachKVPath calls work concurrently, and passes the results to collect, one at a time and in the order of names.
// After an error that affects all paths, it finishes the calls in flight, and returns that error.
func forEachKVPath[R any](ctx context.Context, names []string, work func(name string) (R, error), collect func(R, error)) error {
	var (
		mu                 sync.Mutex
		started, collected int
		waiting            = map[int]func(){}
		stopped            error
	)
	claim := func() (index int, ok bool) {
		mu.Lock()
		defer mu.Unlock()

		if stopped != nil || started == len(names) {
			return 0, false
		}
		started++
		return started - 1, true
	}
	finish := func(index int, result R, err error) {
		mu.Lock()
		defer mu.Unlock()

		if stopped == nil && affectsAllPaths(err) {
			stopped = err
		}
		waiting[index] = func() { collect(result, err) }
		for ; waiting[collected] != nil; collected++ {
			waiting[collected]()
			delete(waiting, collected)
		}
	}

	var workers sync.WaitGroup
	for range kvWorkers {
		workers.Go(func() {
			for index, ok := claim(); ok; index, ok = claim() {
				result, err := work(names[index])
				finish(index, result, err)
			}
		})
	}
	workers.Wait()

	if stopped != nil && ctx.Err() != nil {
		return cli.Responsef("Interrupted before the command finished")
	}
	return cli.APIError("Stopped", stopped)
}

// affectsAllPaths reports whether continuing is pointless, as with a sealed server, an expired token or an interrupt.
func affectsAllPaths(err error) bool {
	_, isOwnCheck := errors.AsType[*cli.Error](err)
	if err == nil || isOwnCheck {
		return false
	}
	return !isPathDenied(err) && !cli.IsStatus(err, http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusRequestURITooLong)
}

func isPathDenied(err error) bool {
	response, ok := errors.AsType[*api.ResponseError](err)
	return ok && response.StatusCode == http.StatusForbidden && !strings.Contains(strings.Join(response.Errors, " "), "invalid token")
}

// kvErrorLine returns err as one line of a report.
func kvErrorLine(err error) string {
	text := err.Error()
	if response, ok := errors.AsType[*api.ResponseError](err); ok {
		reason := strings.Join(strings.Fields(strings.Join(response.Errors, " ")), " ")
		reason = strings.TrimPrefix(reason, "1 error occurred: * ")
		text = strings.Replace(text, response.Error(), fmt.Sprintf("%s (HTTP %d)", reason, response.StatusCode), 1)
	}
	return cli.Printable(text)
}

// reportPathErrors prints the errors of single paths. It returns an error if there are any.
func reportPathErrors(c *cli.Call, errs []error) error {
	if len(errs) == 0 {
		return nil
	}

	for _, err := range errs {
		c.Complain("Error: " + kvErrorLine(err))
	}
	return cli.Responsef("The result is incomplete: %s could not be read", cli.CountOf(len(errs), "path"))
}
