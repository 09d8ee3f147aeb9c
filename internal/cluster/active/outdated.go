package active

import (
	"context"

	"github.com/strongroom/strongroom/internal/doctor"
)

// UnmarkedLocations returns the former backup locations that lack a marker.
func (s *Session) UnmarkedLocations(ctx context.Context) (all []doctor.UnmarkedLocation, err error) {
	locations, err := s.schedules.UnmarkedLocations(ctx)
	for _, l := range locations {
		all = append(all, doctor.UnmarkedLocation(l))
	}
	return all, err
}
