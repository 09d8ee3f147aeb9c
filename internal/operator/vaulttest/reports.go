package vaulttest

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"sync"
)

// Reports is what the fake knows of sys/kubernetes/report, which it takes from Begin on. It is ready when zero.
type Reports struct {
	mu    sync.Mutex
	begun bool
	held  map[string]map[string]Consumer // by instance, and by kind/namespace/name
	asked []Report
}

// Consumer is a resource as it is reported.
type Consumer struct {
	Kind, Namespace, Name  string
	Paths                  []string
	State, Version, Synced string
}

// Report is one request.
type Report struct {
	Cluster, Instance string
	Reset             bool
	Resources         []Consumer
}

// Begin has the server take reports as a Strongroom does, not answer as Vault.
func (r *Reports) Begin() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.begun, r.held = true, make(map[string]map[string]Consumer)
}

func (r *Reports) taken() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.begun
}

// Lose forgets what was reported, as a change of the active node does.
func (r *Reports) Lose() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.held)
}

// All are the requests so far.
func (r *Reports) All() []Report {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.asked)
}

// Consumers are the resources that were reported, and of whom no later report said that they are gone: KIND/NAMESPACE/NAME.
func (r *Reports) Consumers() map[string]Consumer {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := make(map[string]Consumer)
	for _, held := range r.held {
		for name, c := range held {
			all[name] = c
		}
	}
	return all
}

func (r *Reports) take(w http.ResponseWriter, request *http.Request, bearer *token) {
	var report Report
	if err := json.NewDecoder(request.Body).Decode(&report); err != nil {
		refuse(w, http.StatusBadRequest, "failed to parse JSON input")
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.asked = append(r.asked, report)
	held := r.held[report.Instance]
	if report.Reset {
		held = make(map[string]Consumer)
		r.held[report.Instance] = held
	}
	if held == nil {
		answer(w, http.StatusOK, map[string]any{"data": map[string]any{"known": false}})
		return
	}
	for _, c := range report.Resources {
		name := strings.Join([]string{c.Kind, c.Namespace, c.Name}, "/")
		delete(held, name)
		if c.Paths = slices.DeleteFunc(c.Paths, func(path string) bool { return !bearer.allowsPath(path) }); len(c.Paths) > 0 {
			held[name] = c
		}
	}
	answer(w, http.StatusOK, map[string]any{"data": map[string]any{"known": true, "renew_seconds": 300}})
}
