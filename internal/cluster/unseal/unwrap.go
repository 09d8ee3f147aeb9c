package unseal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

const (
	// headStart is how long to wait for a seal before also trying the next one.
	headStart = 2 * time.Second
	// sealTimeout bounds one use of a seal, which may be several calls.
	sealTimeout = 30 * time.Second
)

var errWrongKey = fmt.Errorf("the seal returned a key that does not unseal this cluster. "+
	"Check that the address in the seal stanza points to the right service: %w", seal.ErrBadResponse)

// keyCheck reports whether a key is the cluster's unseal key.
type keyCheck func(seal.Key) bool

// opensRootKey recognizes the unseal key of c.
func opensRootKey(ctx context.Context, c seal.Config) keyCheck {
	return func(key seal.Key) bool {
		root, err := key.Unwrap(ctx, c.Wrapped)
		clear(root)
		return err == nil
	}
}

// copiesFor returns the copies that n may open, the one with its name first. The others of its type cover a renamed stanza.
func copiesFor(n seal.Named, copies []seal.Copy) []seal.Copy {
	var found []seal.Copy
	for _, stored := range copies {
		switch {
		case stored.Type != n.Type:
		case stored.Name == n.Name:
			found = slices.Insert(found, 0, stored)
		default:
			found = append(found, stored)
		}
	}
	return found
}

// unwrapCopy unwraps one copy, and checks the key with isKey.
func (s *sealManager) unwrapCopy(ctx context.Context, n seal.Named, stored seal.Copy, isKey keyCheck) (key seal.Key, err error) {
	if n.PerNode {
		key, err = s.nodeKeys.unwrapCopy(ctx, n, stored)
	} else {
		key, err = n.Auto.Unwrap(ctx, stored.Sealed)
	}
	if err != nil {
		clear(key)
		return nil, err
	}

	if !isKey(key) {
		clear(key)
		return nil, errWrongKey
	}
	return key, nil
}

// unwrapAny returns the unseal key from the first of copies that n opens, and that copy. Otherwise it returns the first error.
func (s *sealManager) unwrapAny(ctx context.Context, n seal.Named, copies []seal.Copy, isKey keyCheck) (seal.Key, seal.Copy, error) {
	ctx, cancel := context.WithTimeout(ctx, sealTimeout)
	defer cancel()

	var first error
	for _, stored := range copies {
		key, err := s.unwrapCopy(ctx, n, stored, isKey)
		if err == nil {
			return key, stored, nil
		}

		if first == nil {
			first = err
		}
		if isDown(err) || ctx.Err() != nil {
			break // the next copy would fail too
		}
	}
	return nil, seal.Copy{}, first
}

func isDown(err error) bool {
	return errors.Is(err, seal.ErrUnreachable) || errors.Is(err, seal.ErrTimeout) || errors.Is(err, context.DeadlineExceeded)
}

// unwrapResult is the outcome of asking one seal for the unseal key.
type unwrapResult struct {
	seal seal.Named
	key  seal.Key
	err  error
}

// firstKey asks seals in order, and returns the first attempt that succeeds. The next seal is asked when the one before
// fails or has used its head start. Each seal must have a copy in c. report gets each failure.
func (s *sealManager) firstKey(
	ctx context.Context, seals []seal.Named, c seal.Config, isKey keyCheck, report func(seal.Named, error),
) (unwrapResult, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	results := make(chan unwrapResult)
	ask := func(n seal.Named) {
		key, _, err := s.unwrapAny(ctx, n, copiesFor(n, c.AllCopies()), isKey)
		select {
		case results <- unwrapResult{n, key, err}:
		case <-ctx.Done():
			clear(key)
		}
	}

	var problems []string
	kind := engine.Invalid // until a failure may be temporary
	asked := 0
	for len(problems) < len(seals) {
		var headStartOver <-chan time.Time
		if asked < len(seals) {
			go ask(seals[asked])
			asked++
			if asked < len(seals) {
				headStartOver = time.After(headStart)
			}
		}

		select {
		case <-ctx.Done():
			return unwrapResult{}, ctx.Err()
		case <-headStartOver:
			s.logger.Warn("a seal is slow to respond; also trying the next seal", "seal", seals[asked-1].Name, "next", seals[asked].Name)
		case result := <-results:
			if result.err == nil || ctx.Err() != nil {
				return result, result.err
			}

			report(result.seal, result.err)
			if !errors.Is(result.err, secret.ErrOpen) {
				kind = engine.Unavailable
			}
			problems = append(problems, result.seal.Name+": "+problemOf(result.err))
		}
	}

	// A seal's own error can name its server and its key, so omit it: this error reaches unauthenticated clients.
	return unwrapResult{}, engine.Errorf(kind, "unseal failed: no seal returned the unseal key (%s). "+
		"The server's log explains how to fix the problem", strings.Join(problems, ", "))
}

// clusterKey is firstKey for the cluster's own seal c. m is nil on a node that is only invited.
func (s *sealManager) clusterKey(ctx context.Context, m *member.Member, seals []seal.Named, c seal.Config) (unwrapResult, error) {
	return s.firstKey(ctx, seals, c, s.keyCheck(ctx, m, c), func(n seal.Named, err error) {
		// A seal that awaits consent cannot open another seal's copy, but may be healthy. Leave that to its health check.
		if len(seals) == 1 || copiesFor(n, c.AllCopies())[0].Name == n.Name || isDown(err) {
			s.logProblem(n, err)
		}
	})
}

// UnsealKey returns the unseal key of c, a snapshot's seal, from the first configured seal that opens it.
func (s *sealManager) UnsealKey(ctx context.Context, c seal.Config) (seal.Key, error) {
	seals := s.Seals().withCopy(c)
	if len(seals) == 0 {
		return nil, errNoSeal(c)
	}

	a, err := s.firstKey(ctx, seals, c, opensRootKey(ctx, c), func(n seal.Named, err error) {
		s.logger.Warn("one of the seals cannot decrypt the snapshot's key",
			"seal", n.Name, "type", n.Type, "problem", problemOf(err), "error", err)
	})
	return a.key, err
}

// probeSeal checks a seal that has no copy, with a key that protects nothing.
func probeSeal(ctx context.Context, auto seal.Auto) error {
	ctx, cancel := context.WithTimeout(ctx, sealTimeout)
	defer cancel()
	_, err := seal.WrapChecked(ctx, auto, secret.NewKey())
	return err
}
