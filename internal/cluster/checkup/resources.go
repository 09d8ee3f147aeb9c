package checkup

import (
	"context"
	"syscall"

	"github.com/shirou/gopsutil/v4/disk"

	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/quota"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/storage"
)

// volume is equal for directories that share their free space.
type volume struct {
	device uint64
	size   uint64 // differs under a project quota
	dir    string // only if the device is unknown
}

func identifyVolume(usage *disk.UsageStat) volume {
	var stat syscall.Stat_t
	if err := syscall.Stat(usage.Path, &stat); err != nil {
		return volume{dir: usage.Path}
	}
	return volume{device: uint64(stat.Dev), size: usage.Total}
}

// findFullQuotas returns the lease count quotas that refuse new leases. The root namespace has the quotas of all namespaces.
func findFullQuotas(ctx context.Context, store storage.Store) (full []doctor.LeaseQuota, err error) {
	quotas := quota.Open(namespace.RootID)
	rules, err := quotas.Rules(ctx, storage.Begin(store))
	if err != nil {
		return nil, err
	}

	for _, rule := range rules.All {
		if rule.Type != quota.LeaseCount {
			continue
		}

		count, err := quotas.Count(ctx, storage.Begin(store), &rule)
		if err != nil {
			return nil, err
		}
		if count >= rule.MaxLeases {
			full = append(full, doctor.LeaseQuota{Name: rule.Name, Leases: count})
		}
	}
	return full, nil
}
