package oidcapi

import (
	"context"
	"strings"
	"time"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/param"
	"github.com/strongroom/strongroom/internal/core/oidc"
	"github.com/strongroom/strongroom/internal/storage"
)

// keyring serves the keys that sign tokens.
type keyring struct{ keys *oidc.Keys }

// keyInfo names a key's answer in the OpenAPI document.
type keyInfo = oidc.Key

func (a keyring) keyRoutes() []engine.Route {
	key := named("Name of the key.", param.Fields[keyInfo]()...)
	done := engine.Answers{engine.Read: param.Answer[keyInfo]{}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}}
	verifies := engine.Field{Name: "verification_ttl", Type: engine.Duration, Help: "Time for which the public key that signs now is published afterwards; the key's own by default. 0 ends all tokens that it has signed."}
	return []engine.Route{
		{Path: "oidc/key", Help: "The names of all keys.", AnyNode: true, Answers: engine.Answers{engine.List: engine.Keys{}},
			List: func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
				return listed(oidc.Names(ctx, req.Storage))
			}},
		{Path: "oidc/key/{name}", Help: "A key that signs tokens, and is replaced by itself.", Fields: key, Answers: done, AnyNode: true, Read: a.readKey, Write: a.writeKey, Delete: a.deleteKey},
		{Path: "oidc/key/{name}/rotate", Help: "Sign with another key pair from now on.", Fields: named("Name of the key.", verifies),
			Answers: engine.Answers{engine.Update: engine.Nothing{}}, Write: a.rotateKey},
	}
}

// needKey returns the key of that name.
func (a keyring) needKey(ctx context.Context, req *engine.Request, name string) (*oidc.Key, error) {
	k, err := a.keys.Load(ctx, req.Storage, req.Namespace, name)
	if err == nil && k == nil {
		err = engine.Invalidf("there is no key %q: write it at identity/oidc/key/%s", name, name)
	}
	return k, err
}

func (a keyring) readKey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	k, err := a.keys.Load(ctx, req.Storage, req.Namespace, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if k == nil {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: param.Show(k)}, nil
}

func (a keyring) writeKey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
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
	if err := k.Check(); err != nil {
		return nil, err
	}
	if old != nil && k.VerificationTTL < old.VerificationTTL {
		if err := outlives(ctx, req.Storage, name, k); err != nil {
			return nil, err
		}
	}
	return nil, a.saveKey(req, name, old, k)
}

// saveKey stores k, with new pairs if it has none of its algorithm, and schedules its rotation. old is nil for a new key.
func (a keyring) saveKey(req *engine.Request, name string, old, k *oidc.Key) error {
	if !k.Stored() || k.Next.Algorithm != k.Algorithm {
		pairs, err := twoPairs(req, k.Algorithm)
		if err != nil {
			return err
		}
		if k.Stored() { // the pair that was to sign next never does
			k.Next = pairs[0]
			rotated, err := k.Rotated(pairs[1], time.Duration(k.VerificationTTL)*time.Second, time.Now())
			if err != nil {
				return err
			}
			*k = *rotated
		} else {
			k.Signs, k.Next = pairs[0], pairs[1]
		}
	}
	if old == nil || !old.Stored() || old.RotationPeriod != k.RotationPeriod {
		k.Rotates = time.Now().Unix() + k.RotationPeriod
	}
	if old != nil && old.Stored() {
		req.Work.Remove(old.Rotates, keyWork+name)
	}
	req.Work.Add(k.Rotates, keyWork+name)
	return k.Put(req.Storage, name)
}

// twoPairs are made at the first attempt at the request alone.
func twoPairs(req *engine.Request, algorithm string) (pairs [2]oidc.Pair, err error) {
	return engine.Once(req, "key pairs", func() ([2]oidc.Pair, error) {
		var made [2]oidc.Pair
		for i := range made {
			if made[i], err = oidc.NewPair(algorithm); err != nil {
				return made, err
			}
		}
		return made, nil
	})
}

// use is needKey for what is about to depend on the key: the default one gets its pairs.
func (a keyring) use(ctx context.Context, req *engine.Request, name string) (*oidc.Key, error) {
	k, err := a.needKey(ctx, req, name)
	if err != nil || k.Stored() {
		return k, err
	}
	made := *k
	return &made, a.saveKey(req, name, nil, &made)
}

func (a keyring) deleteKey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	k, err := a.keys.Load(ctx, req.Storage, req.Namespace, name)
	if err != nil || k == nil {
		return nil, err
	}
	if name == oidc.DefaultKey {
		return nil, engine.Invalidf("the key %q is part of the server, and cannot be deleted", name)
	}
	users, err := usersOf(ctx, req.Storage, name)
	if err != nil {
		return nil, err
	}
	if len(users) > 0 {
		return nil, engine.Invalidf("the key %q cannot be deleted: %s use it", name, strings.Join(users, ", "))
	}
	req.Work.Remove(k.Rotates, keyWork+name)
	oidc.DeleteKey(req.Storage, name)
	return nil, nil
}

func (a keyring) rotateKey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	k, err := a.use(ctx, req, name)
	if err != nil {
		return nil, err
	}
	verifies := time.Duration(k.VerificationTTL) * time.Second
	if req.Data.Has("verification_ttl") {
		verifies = req.Data.Duration("verification_ttl")
	}
	next, err := engine.Once(req, "rotated", func() (oidc.Pair, error) { return oidc.NewPair(k.Algorithm) })
	if err != nil {
		return nil, err
	}
	return nil, rotate(req, name, k, next, verifies)
}

// rotate has the next pair of k sign, and schedules the rotation after this one.
func rotate(req *engine.Request, name string, k *oidc.Key, next oidc.Pair, verifies time.Duration) error {
	rotated, err := k.Rotated(next, verifies, time.Now())
	if err != nil {
		return err
	}
	req.Work.Remove(k.Rotates, keyWork+name)
	req.Work.Add(rotated.Rotates, keyWork+name)
	return rotated.Put(req.Storage, name)
}

// keyWork begins the names of rotations in the queue of work.
const keyWork = "oidc/key/"

// Work does the rotation that was scheduled as id. Implements engine.Worker.
func (a keyring) Work(ctx context.Context, committer engine.Committer, _ int64, id string) error {
	name, ok := strings.CutPrefix(id, keyWork)
	if !ok {
		return nil
	}
	algorithm, err := a.dueKey(ctx, committer, name)
	if err != nil || algorithm == "" {
		return err
	}
	next, err := oidc.NewPair(algorithm) // outside of the transaction: it takes time
	if err != nil {
		return err
	}
	return committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
		k, err := a.keys.Load(ctx, req.Storage, req.Namespace, name)
		if err != nil || k == nil || k.Rotates > time.Now().Unix() || k.Algorithm != algorithm {
			return err
		}
		return rotate(req, name, k, next, time.Duration(k.VerificationTTL)*time.Second)
	})
}

// dueKey is the algorithm of the key of that name if it is to be rotated now; else "".
func (a keyring) dueKey(ctx context.Context, committer engine.Committer, name string) (algorithm string, err error) {
	err = committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
		algorithm = ""
		k, err := a.keys.Load(ctx, req.Storage, req.Namespace, name)
		if err == nil && k != nil && k.Stored() && k.Rotates <= time.Now().Unix() {
			algorithm = k.Algorithm
		}
		return err
	})
	return algorithm, err
}

// fits refuses tokens that would live on when the key verifies them no more.
func fits(what string, ttl int64, k *oidc.Key) error {
	if ttl > k.VerificationTTL {
		return engine.Invalidf("%s exceeds the key's verification_ttl (%s), so tokens would outlive their public key: shorten it, or raise verification_ttl", what, time.Duration(k.VerificationTTL)*time.Second)
	}
	return nil
}

// usersOf are the roles and clients that the key of that name signs for.
func usersOf(ctx context.Context, v storage.View, key string) ([]string, error) {
	var users []string
	err := roles.all(ctx, v, func(name string, r *role) error {
		if r.Key == key {
			users = append(users, "role "+name)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	err = clients.all(ctx, v, func(name string, c *client) error {
		if c.Key == key {
			users = append(users, "client "+name)
		}
		return nil
	})
	return users, err
}

// outlives refuses k, the key of that name, if tokens that it signs live longer than it verifies them.
func outlives(ctx context.Context, v storage.View, key string, k *oidc.Key) error {
	err := roles.all(ctx, v, func(name string, r *role) error {
		if r.Key != key {
			return nil
		}
		return fits("the ttl of the role "+name, r.TTL, k)
	})
	if err != nil {
		return err
	}
	return clients.all(ctx, v, func(name string, c *client) error {
		if c.Key != key {
			return nil
		}
		return fits("the id_token_ttl of the client "+name, c.IDTokenTTL, k)
	})
}
