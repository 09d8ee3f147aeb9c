// Package kubernetes implements the secrets engine that issues service account tokens. It uses an existing account,
// or creates one with a binding and optionally a role (docs/format/engines.md).
//
// A lease is stored with the names of all its objects before any is created. Each object is labeled with the lease's mark,
// and revocation deletes only objects with that mark.
//
// https://developer.hashicorp.com/vault/api-docs/secret/kubernetes
package kubernetes

import (
	"sync"
	"time"
	"uuid"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/collection"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/kube"
)

// operationTimeout bounds all requests to Kubernetes for one credential, or for one attempt to revoke it.
const operationTimeout = 30 * time.Second

type backend struct {
	id      string // unique per instance, even for the same mount
	pod     kube.Pod
	roles   *collection.Stored[role]
	timeout time.Duration
	now     func() time.Time

	mu       sync.Mutex
	cluster  *cluster             // the last client used, kept to reuse its connections
	inFlight map[string]time.Time // by mark: until when a create with an unknown outcome may arrive
}

// Factory creates the engine of a mount.
func Factory(engine.Env) (engine.Engine, error) { return newBackend(kube.InPod()), nil }

func newBackend(pod kube.Pod) *backend {
	return &backend{
		id:       uuid.NewV4().String(),
		pod:      pod,
		roles:    collection.New(rolePrefix, "name", collection.FromJSON[role]("kubernetes role")),
		timeout:  operationTimeout,
		now:      time.Now,
		inFlight: map[string]time.Time{},
	}
}

// Routes implements engine.Engine.
func (b *backend) Routes() []engine.Route {
	const nameHelp = "Name of the role."
	return []engine.Route{
		{
			Path:   "config",
			Help:   "How to reach the Kubernetes API server.",
			Fields: param.Fields[config](),
			Answers: engine.Answers{
				engine.Read:   param.Answer[engineConfig]{},
				engine.Update: engine.Nothing{},
				engine.Delete: engine.Nothing{},
			},
			Read:   readConfig,
			Write:  b.writeConfig,
			Delete: deleteConfig,
		},
		{
			Path:    "check",
			Help:    "Check that this server's environment variables specify a Kubernetes API server, as they do in a pod.",
			Answers: engine.Answers{engine.Read: engine.Nothing{}},
			Read:    b.checkEnvironment,
		},
		{
			Path:    "roles",
			Help:    "List the roles.",
			Fields:  collection.ListFields(),
			Answers: engine.Answers{engine.List: engine.Keys{}},
			List:    b.roles.List,
		},
		{
			Path: "roles/{name}",
			Help: "A role. It defines which service account the generated tokens belong to, " +
				"and in which namespaces callers may request tokens.",
			Fields: b.roles.Fields(nameHelp),
			Answers: engine.Answers{
				engine.Read:   param.Answer[engineRole]{},
				engine.Update: engine.Nothing{},
				engine.Delete: engine.Nothing{},
			},
			Exists: b.roles.Exists,
			Read:   b.readRole,
			Write:  b.writeRole,
			Delete: b.roles.Delete,
		},
		{
			Path:    "creds/{name}",
			Help:    "Generate a service account token.",
			Fields:  append([]engine.Field{{Name: "name", Type: engine.Name, Help: nameHelp}}, param.Fields[credsRequest]()...),
			Answers: engine.Answers{engine.Update: Credentials{}},
			Write:   b.creds,
		},
	}
}

// Recoveries implements engine.Recoverer.
func (*backend) Recoveries() map[string]engine.Recovery {
	return map[string]engine.Recovery{"roles": {}, "roles/{name}": engine.RecoverEntry(rolePrefix, "name")}
}

// Close implements engine.Closer.
func (b *backend) Close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.cluster != nil {
		b.cluster.Close()
	}
}
