package oidcapi

import (
	"context"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/oidc"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/storage"
)

// keyInfo is the type that describes a key in the OpenAPI document.
type keyInfo = oidc.Key

func (a *API) keyRoutes() []engine.Route {
	fields := withNameField("Name of the key.", param.Fields[keyInfo]()...)
	responses := engine.Answers{engine.Read: param.Answer[keyInfo]{}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}}
	ttlField := engine.Field{
		Name: "verification_ttl",
		Type: engine.Duration,
		Help: "How long the current public key stays published after the rotation. Defaults to the key's verification_ttl. " +
			"A value of 0 invalidates all tokens that the current key pair signed.",
	}

	return []engine.Route{
		{
			Path:    "oidc/key",
			Help:    "List the signing keys.",
			AnyNode: true,
			Answers: engine.Answers{engine.List: engine.Keys{}},
			List: func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
				return listResponse(oidc.ListKeys(ctx, req.Storage))
			},
		},
		{
			Path:             "oidc/key/{name}",
			Help:             "A key that signs tokens and rotates automatically.",
			Fields:           fields,
			Answers:          responses,
			AnyNode:          true,
			Exists:           a.keyExists,
			VaultCreatesWith: engine.Create,
			Read:             a.readKey,
			Write:            a.writeKey,
			Delete:           a.deleteKey,
		},
		{
			Path:    "oidc/key/{name}/rotate",
			Help:    "Rotate the key now.",
			Fields:  withNameField("Name of the key.", ttlField),
			Answers: engine.Answers{engine.Update: engine.Nothing{}},
			Write:   a.rotateKey,
		},
	}
}

func (a *API) requireKey(ctx context.Context, req *engine.Request, name string) (*oidc.Key, error) {
	k, err := a.keys.Load(ctx, req.Storage, req.Namespace, name)
	if err != nil {
		return nil, err
	}
	if k == nil {
		return nil, engine.Invalidf("there is no key %q: create it at identity/oidc/key/%s", name, name)
	}
	return k, nil
}

// keyExists is true for the default key even before it is stored, so that create cannot change it.
func (a *API) keyExists(ctx context.Context, req *engine.Request) (bool, error) {
	k, err := a.keys.Load(ctx, req.Storage, req.Namespace, req.Data.String("name"))
	return k != nil, err
}

func (a *API) readKey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	k, err := a.keys.Load(ctx, req.Storage, req.Namespace, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if k == nil {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: param.Show(k)}, nil
}

func (a *API) writeKey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	if err := checkName("key", name); err != nil {
		return nil, err
	}
	old, err := a.keys.Load(ctx, req.Storage, req.Namespace, name)
	if err != nil {
		return nil, err
	}

	k := param.New[oidc.Key]()
	if old != nil {
		*k = *old
	}
	if err := param.Update(req.Data, k); err != nil {
		return nil, err
	}

	if err := k.Validate(); err != nil {
		return nil, err
	}
	if old != nil && k.VerificationTTL < old.VerificationTTL {
		if err := checkVerificationTTL(ctx, req.Storage, name, k); err != nil {
			return nil, err
		}
	}
	return nil, a.saveKey(req, name, old, k)
}

// saveKey stores k and schedules its rotation. It generates key pairs if k has none for k.Algorithm. old is nil for a new key.
func (a *API) saveKey(req *engine.Request, name string, old, k *oidc.Key) error {
	if !k.HasPairs() || k.Next.Algorithm != k.Algorithm {
		pairs, err := generateTwoPairs(req, k.Algorithm)
		if err != nil {
			return err
		}
		if k.HasPairs() { // the algorithm changed, so replace k.Next, which was generated for the old algorithm
			k.Next = pairs[0]
			rotated, err := k.Rotated(pairs[1], time.Duration(k.VerificationTTL)*time.Second, time.Now())
			if err != nil {
				return err
			}
			*k = *rotated
		} else {
			k.Current, k.Next = pairs[0], pairs[1]
		}
	}

	wasScheduled := old != nil && old.HasPairs()
	if !wasScheduled || old.RotationPeriod != k.RotationPeriod {
		k.NextRotation = time.Now().Unix() + k.RotationPeriod
	}
	if wasScheduled {
		req.Work.Remove(old.NextRotation, rotationPrefix+name)
	}
	req.Work.Add(k.NextRotation, rotationPrefix+name)
	return k.Put(req.Storage, name)
}

// generateTwoPairs returns the same pairs if the server retries the request.
func generateTwoPairs(req *engine.Request, algorithm string) ([2]oidc.Pair, error) {
	return engine.Once(req, "key pairs", func() ([2]oidc.Pair, error) {
		var generated [2]oidc.Pair
		for i := range generated {
			pair, err := oidc.NewPair(algorithm)
			if err != nil {
				return generated, err
			}
			generated[i] = pair
		}
		return generated, nil
	})
}

// ensureKey is like requireKey, but if the default key has no key pairs yet, ensureKey generates and stores them.
func (a *API) ensureKey(ctx context.Context, req *engine.Request, name string) (*oidc.Key, error) {
	k, err := a.requireKey(ctx, req, name)
	if err != nil {
		return nil, err
	}
	if k.HasPairs() {
		return k, nil
	}

	initialized := *k
	return &initialized, a.saveKey(req, name, nil, &initialized)
}

func (a *API) deleteKey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	k, err := a.keys.Load(ctx, req.Storage, req.Namespace, name)
	if err != nil {
		return nil, err
	}
	if k == nil {
		return nil, nil
	}
	if name == oidc.DefaultKey {
		return nil, engine.Invalidf("the key %q is built in and cannot be deleted", name)
	}

	users, err := keyUsers(ctx, req.Storage, name)
	if err != nil {
		return nil, err
	}
	if len(users) > 0 {
		return nil, engine.Invalidf("the key %q cannot be deleted: it is used by %s", name, strings.Join(users, ", "))
	}

	req.Work.Remove(k.NextRotation, rotationPrefix+name)
	oidc.DeleteKey(req.Storage, name)
	return nil, nil
}

func (a *API) rotateKey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	k, err := a.ensureKey(ctx, req, name)
	if err != nil {
		return nil, err
	}

	verificationTTL := time.Duration(k.VerificationTTL) * time.Second
	if req.Data.Has("verification_ttl") {
		verificationTTL = req.Data.Duration("verification_ttl")
	}

	next, err := engine.Once(req, "rotated", func() (oidc.Pair, error) { return oidc.NewPair(k.Algorithm) })
	if err != nil {
		return nil, err
	}
	return nil, rotate(req, name, k, next, verificationTTL)
}

// rotate promotes k.Next to the signing key pair, replaces k.Next with next, and schedules the following rotation.
func rotate(req *engine.Request, name string, k *oidc.Key, next oidc.Pair, verificationTTL time.Duration) error {
	rotated, err := k.Rotated(next, verificationTTL, time.Now())
	if err != nil {
		return err
	}

	req.Work.Remove(k.NextRotation, rotationPrefix+name)
	req.Work.Add(rotated.NextRotation, rotationPrefix+name)
	return rotated.Put(req.Storage, name)
}

// rotationPrefix is the ID prefix of key rotations in the work queue.
const rotationPrefix = "oidc/key/"

// Work runs the scheduled key rotation with the given ID. It implements engine.Worker.
func (a *API) Work(ctx context.Context, committer engine.Committer, _ int64, id string) error {
	name, ok := strings.CutPrefix(id, rotationPrefix)
	if !ok {
		return nil
	}

	algorithm, err := a.algorithmIfDue(ctx, committer, name)
	if err != nil {
		return err
	}
	if algorithm == "" {
		return nil
	}

	next, err := oidc.NewPair(algorithm) // key generation is slow, so it runs outside the transaction
	if err != nil {
		return err
	}

	return committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
		k, err := a.keys.Load(ctx, req.Storage, req.Namespace, name)
		if err != nil {
			return err
		}
		if k == nil || k.NextRotation > time.Now().Unix() || k.Algorithm != algorithm {
			return nil // the key was deleted, rotated or changed in the meantime
		}
		return rotate(req, name, k, next, time.Duration(k.VerificationTTL)*time.Second)
	})
}

// Reschedule implements engine.Rescheduler.
func (a *API) Reschedule(ctx context.Context, req *engine.Request, _ int64, id string) error {
	name, ok := strings.CutPrefix(id, rotationPrefix)
	if !ok {
		return nil
	}

	k, err := a.keys.Load(ctx, req.Storage, req.Namespace, name)
	if err != nil || k == nil {
		return err
	}
	latest := time.Now().Unix() + k.RotationPeriod
	if k.NextRotation <= latest {
		return nil
	}

	moved := *k // k is shared with the cache
	moved.NextRotation = latest
	req.Work.Remove(k.NextRotation, id)
	req.Work.Add(latest, id)
	return moved.Put(req.Storage, name)
}

// algorithmIfDue returns the named key's algorithm if the key is due for rotation, and "" otherwise.
func (a *API) algorithmIfDue(ctx context.Context, committer engine.Committer, name string) (algorithm string, err error) {
	err = committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
		algorithm = ""
		k, err := a.keys.Load(ctx, req.Storage, req.Namespace, name)
		if err != nil {
			return err
		}
		if k != nil && k.HasPairs() && k.NextRotation <= time.Now().Unix() {
			algorithm = k.Algorithm
		}
		return nil
	})
	return algorithm, err
}

// checkTokenTTL returns an error if tokens with this TTL could outlive the public key that verifies them.
func checkTokenTTL(field string, ttl int64, k *oidc.Key) error {
	if ttl > k.VerificationTTL {
		return engine.Invalidf("%s exceeds the key's verification_ttl (%s), so tokens would outlive their public key: "+
			"shorten the token TTL, or raise verification_ttl", field, time.Duration(k.VerificationTTL)*time.Second)
	}
	return nil
}

func keyUsers(ctx context.Context, v storage.View, key string) ([]string, error) {
	var users []string
	err := roles.forEach(ctx, v, func(name string, r *role) error {
		if r.Key == key {
			users = append(users, "role "+name)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	err = clients.forEach(ctx, v, func(name string, c *client) error {
		if c.Key == key {
			users = append(users, "client "+name)
		}
		return nil
	})
	return users, err
}

// checkVerificationTTL fails if a role or client that uses the key has a token TTL above k's verification TTL.
func checkVerificationTTL(ctx context.Context, v storage.View, key string, k *oidc.Key) error {
	err := roles.forEach(ctx, v, func(name string, r *role) error {
		if r.Key != key {
			return nil
		}
		return checkTokenTTL("the ttl of role "+name, r.TTL, k)
	})
	if err != nil {
		return err
	}

	return clients.forEach(ctx, v, func(name string, c *client) error {
		if c.Key != key {
			return nil
		}
		return checkTokenTTL("the id_token_ttl of client "+name, c.IDTokenTTL, k)
	})
}
