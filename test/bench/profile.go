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

// profile sends workload i, and returns where the active node spent time and memory meanwhile.
func (s *side) profile(ctx context.Context, i, conns int, length time.Duration) (cpu, allocs *profile.Profile, err error) {
	length = max(time.Second, length.Truncate(time.Second))
	before, err := s.servers.profile(ctx, "allocs", length)
	if err != nil {
		return nil, nil, err
	}
	loaded := make(chan error, 1)
	go func() { loaded <- s.turn(ctx, i, conns, length) }()
	cpu, err = s.servers.profile(ctx, "profile", length)
	if err := errors.Join(err, <-loaded); err != nil {
		return nil, nil, err
	}
	after, err := s.servers.profile(ctx, "allocs", length)
	if err != nil {
		return nil, nil, err
	}
	before.Scale(-1)
	allocs, err = profile.Merge([]*profile.Profile{after, before})
	return cpu, allocs, err
}

// saveProfiles writes the profiles of workload i on s, if the options name a folder for them.
func (b *bench) saveProfiles(ctx context.Context, s *side, i int) error {
	if b.profiles == "" || s.servers == nil {
		return nil
	}
	if err := os.MkdirAll(b.profiles, 0o755); err != nil {
		return err
	}
	cpu, allocs, err := s.profile(ctx, i, b.conns, 3*b.length)
	if err != nil {
		return err
	}
	words := strings.FieldsFunc(s.workloads[i].name+" "+s.name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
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
