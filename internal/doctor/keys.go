package doctor

import (
	"fmt"
	"slices"
)

func (s Seal) unseals() bool { return s.Enrolled && s.Status == OK }

func (k Keys) describeShares() string {
	if k.Shares == 1 {
		return "the key share"
	}
	return fmt.Sprintf("%d of the %d key shares", k.Threshold, k.Shares)
}

// findSeal returns a matching seal of any member.
func (f Facts) findSeal(matches func(Seal) bool) (Seal, bool) {
	for _, m := range f.Members {
		if m.Local != nil {
			if i := slices.IndexFunc(m.Local.Seals, matches); i >= 0 {
				return m.Local.Seals[i], true
			}
		}
	}
	return Seal{}, false
}

// noSealSeverity is the severity of having found no working seal.
func (f Facts) noSealSeverity() Status {
	if _, checking := f.findSeal(func(s Seal) bool { return s.Status == Unknown }); checking {
		return Unknown
	}
	return Critical
}
