package injector

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/injector/patch"
	"github.com/strongroom/strongroom/internal/kube"
)

const maxReview = 8 << 20 // in bytes; more than twice the API server's size limit for an object

// review holds the fields of an admission.k8s.io/v1 AdmissionReview that the injector uses.
type review struct {
	APIVersion string    `json:"apiVersion"`
	Kind       string    `json:"kind"`
	Request    *request  `json:"request,omitempty"`
	Response   *response `json:"response,omitempty"`
}

type request struct {
	UID       string          `json:"uid"`
	Namespace string          `json:"namespace"`
	DryRun    bool            `json:"dryRun"`
	Object    json.RawMessage `json:"object"`
}

type response struct {
	UID       string   `json:"uid"`
	Allowed   bool     `json:"allowed"`
	Status    *status  `json:"status,omitempty"`
	Patch     []byte   `json:"patch,omitempty"`
	PatchType string   `json:"patchType,omitempty"`
	Warnings  []string `json:"warnings,omitempty"`
}

type status struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
}

// mutate handles the admission review that the API server sends for every new pod.
func (i *Injector) mutate(w http.ResponseWriter, r *http.Request) {
	done := i.metrics.begin()
	defer done()

	incoming := review{}
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxReview)).Decode(&incoming)
	if err != nil || incoming.Request == nil {
		http.Error(w, "the body must be an AdmissionReview with a request", http.StatusBadRequest)
		return
	}

	resp := i.admit(r.Context(), incoming.Request)
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(review{APIVersion: incoming.APIVersion, Kind: incoming.Kind, Response: resp}); err != nil {
		i.logger.Warn("failed to send the response to the API server", "error", err)
	}
}

func (i *Injector) admit(ctx context.Context, r *request) *response {
	change, err := patch.Build(r.Object, *i.cluster.Load())
	isSystem := r.Namespace == "kube-system" || r.Namespace == "kube-public"
	wantsAgent := change != nil || err != nil
	if isSystem && wantsAgent {
		err = fmt.Errorf("the injector does not modify pods in %s: remove the annotation %sagent-inject, or use another namespace",
			r.Namespace, patch.Prefix)
	}

	object := owner(r)
	if err != nil {
		i.metrics.countFailure(r.Namespace)
		i.logger.Warn("rejected a pod", "namespace", r.Namespace, "of", object.Kind+"/"+object.Name, "error", err)
		if !r.DryRun {
			i.warn(ctx, object, "FailedInjection", "Cannot inject an agent into the pod: "+err.Error())
		}
		return &response{UID: r.UID, Status: &status{http.StatusBadRequest, err.Error()}}
	}
	if change == nil {
		return &response{UID: r.UID, Allowed: true}
	}

	i.metrics.countInjection(r.Namespace, change.Kind)
	i.logger.Debug("injecting an agent into a pod", "namespace", r.Namespace, "of", object.Kind+"/"+object.Name, "type", change.Kind)
	if len(change.Warnings) > 0 && !r.DryRun {
		i.warn(ctx, object, "IgnoredAnnotations", strings.Join(change.Warnings, "\n"))
	}
	return &response{UID: r.UID, Allowed: true, Patch: change.Patch, PatchType: "JSONPatch", Warnings: change.Warnings}
}

// warn records a Kubernetes Event, because users do not see the admission response when a controller creates the pod. The event
// is recorded in the background, so a failure to record it does not delay the pod.
func (i *Injector) warn(ctx context.Context, object kube.Object, reason, message string) {
	ctx = context.WithoutCancel(ctx)
	i.running.Go(func() {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		if err := i.events.Warn(ctx, object, "vault-agent-injector", reason, message); err != nil {
			i.logger.Warn("cannot record a Kubernetes Event", "error", err)
		}
	})
}

// owner returns the pod's controller, or else the pod itself, which has no UID yet.
func owner(r *request) kube.Object {
	var pod struct {
		Metadata struct {
			Name, GenerateName string
			OwnerReferences    []struct {
				kube.Object
				Controller bool
			}
		}
	}
	_ = json.Unmarshal(r.Object, &pod) // treat a malformed pod as having no owner

	for _, o := range pod.Metadata.OwnerReferences {
		if o.Controller {
			o.Namespace = r.Namespace
			return o.Object
		}
	}

	name := pod.Metadata.Name
	if name == "" {
		name = strings.TrimSuffix(pod.Metadata.GenerateName, "-")
	}
	return kube.Object{APIVersion: "v1", Kind: "Pod", Namespace: r.Namespace, Name: name}
}
