package kv

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cli"
)

const (
	maxUserLookups = 100 // secrets; each costs two requests
	maxShownUsers  = 3
)

// addUsers names the workloads that may have each finding's value. They are only a hint, so it ignores a failed lookup.
func (s *leakSearch) addUsers(ctx context.Context, k *kvClient, findings []leakFinding) {
	usesBySecret := map[cli.KVPath][]use{}
	for i := range findings {
		f := &findings[i]
		uses, isKnown := usesBySecret[f.secret]
		if !isKnown && len(usesBySecret) < maxUserLookups {
			if report, err := k.readUses(ctx, f.secret); err == nil {
				uses = report.uses(time.Now())
			}
			usesBySecret[f.secret] = uses
		}

		for _, u := range uses {
			name := s.mask(u.fullName()+u.reportedBy, "/")
			mayHaveValue := f.IsCurrent || u.Status != statusCurrent
			if mayHaveValue && !slices.Contains(f.UsedBy, name) {
				f.UsedBy = append(f.UsedBy, name)
			}
		}
	}
}

func (f leakFinding) describeUsers() string {
	if len(f.UsedBy) == 0 {
		return ""
	}

	names := strings.Join(f.UsedBy[:min(len(f.UsedBy), maxShownUsers)], ", ")
	if more := len(f.UsedBy) - maxShownUsers; more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	if f.IsCurrent {
		return "; used by " + names
	}
	return "; may still be used by " + names
}
