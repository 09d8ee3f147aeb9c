package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
	"unicode"

	"github.com/google/pprof/profile"
)

// profile fetches sys/pprof/<kind> of the active node. A CPU profile takes length.
func (t *target) profile(ctx context.Context, kind string, length time.Duration) (*profile.Profile, error) {
	leader, err := t.Leader(ctx)
	if err != nil {
		return nil, err
	}
	client, err := leader.Client(t.Keys.Root)
	if err != nil {
		return nil, err
	}
	answer, err := client.Logical().ReadRawWithDataWithContext(ctx, "sys/pprof/"+kind, map[string][]string{"seconds": {fmt.Sprint(length.Seconds())}})
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	return profile.Parse(answer.Body)
}

// profileDuring returns where the active node spends time and memory while send runs. send gets the length of the profile.
func (t *target) profileDuring(ctx context.Context, length time.Duration, send func(time.Duration) error) (cpu, allocs *profile.Profile, err error) {
	length = max(time.Second, length.Truncate(time.Second))
	before, err := t.profile(ctx, "allocs", length)
	if err != nil {
		return nil, nil, err
	}

	sent := make(chan error, 1)
	go func() { sent <- send(length) }()
	cpu, err = t.profile(ctx, "profile", length)
	if err := errors.Join(err, <-sent); err != nil {
		return nil, nil, err
	}

	after, err := t.profile(ctx, "allocs", length)
	if err != nil {
		return nil, nil, err
	}

	before.Scale(-1)
	allocs, err = profile.Merge([]*profile.Profile{after, before})
	return cpu, allocs, err
}

// sender returns a function that sends workload i, for profileDuring.
func (s *side) sender(ctx context.Context, i, conns int) func(time.Duration) error {
	return func(length time.Duration) error { return s.turn(ctx, i, conns, length) }
}

// saveVersusProfiles is saveProfiles for one of versusWorkloads.
func (b *bench) saveVersusProfiles(ctx context.Context, c *versusCluster, workload string) error {
	l, err := b.versusLoad(ctx, c, workload)
	if err != nil {
		return err
	}

	return b.saveProfiles(ctx, &target{Cluster: c.Cluster}, workload, func(length time.Duration) error {
		l.warmup, l.length = 0, length
		_, err := b.runAudited(ctx, c, l)
		return err
	})
}

// saveProfiles writes the profiles of t while send runs, if the options name a directory for them. t may be nil.
func (b *bench) saveProfiles(ctx context.Context, t *target, title string, send func(time.Duration) error) error {
	if b.profiles == "" || t == nil {
		return nil
	}
	if err := os.MkdirAll(b.profiles, 0o755); err != nil {
		return err
	}

	cpu, allocs, err := t.profileDuring(ctx, 3*b.length, send)
	if err != nil {
		return err
	}

	words := strings.FieldsFunc(title, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	name := filepath.Join(b.profiles, strings.ToLower(strings.Join(words, "-")))
	return errors.Join(saveProfile(name+".cpu", cpu), saveProfile(name+".allocs", allocs))
}

func saveProfile(name string, p *profile.Profile) error {
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(p.Write(f), f.Close())
}
