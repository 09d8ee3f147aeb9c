package doctor

import (
	"crypto/x509"
	"fmt"
	"time"

	"github.com/shirou/gopsutil/v4/disk"

	"github.com/strongroom/strongroom/internal/base/timing"
)

func (f Facts) checkResources(c *Check) {
	cmd := f.commands()
	repair := cmd.logs(f.active()) + "  # names the system to repair; the server then retries by itself"
	if n := f.FailingLeases; n > 0 {
		c.add(Warning, "revocation_failing", repair,
			"The revocation of %s is failing, so the credentials may still work", plural(n, "lease"))
	}
	if n := f.OverdueLeases; n > 0 {
		c.add(Warning, "revocation_overdue", repair,
			"The revocation of %s is overdue, probably because a database hangs", plural(n, "lease"))
	}
	if n := f.FailingRotations; n > 0 {
		c.add(Warning, "rotation_failing", repair, "The rotation of %s is failing or overdue", plural(n, "password"))
	}
	f.checkQuotas(c)

	members := f.requireLocalFacts(c)
	for _, m := range members {
		f.checkRepairs(c, m)
		for _, d := range m.Local.Disks {
			if d.Status != OK {
				c.add(d.Status, "disk_space", cmd.run(m, "df -h "+quote(d.Name)+"  # then free space, or enlarge the volume"),
					"The disk of %s on node %s needs attention: %s", d.Name, m.ID, d.Text)
			}
		}
	}
	f.checkCertificates(c, members)
	f.checkKitCA(c)
	f.checkClocks(c)

	c.Summary = "No lease revocation or password rotation is stuck, and no lease quota is full. " +
		"No data disk, log disk or listener certificate is running out. " +
		"CA files, and other namespaces' secrets and PKI issuers, are not checked."
	if len(f.Members) > 1 {
		c.Summary += fmt.Sprintf(" Clocks are within about %s of the active node's.", timing.Describe(MaxSkew))
	}
	f.checkSecretExpiry(c)
	f.checkIssuers(c)
}

// LeaseQuota is a lease count quota.
type LeaseQuota struct {
	Name   string
	Leases int64 // in use
}

func (f Facts) checkQuotas(c *Check) {
	for _, q := range f.FullQuotas {
		fix := fmt.Sprintf("vault write %s max_leases=%d  # or revoke unused leases",
			quote("sys/quotas/lease-count/"+q.Name), 2*q.Leases)
		c.add(Warning, "lease_quota_full", fix, "The lease count quota %q is full, so it refuses new tokens and leases", q.Name)
	}
}

// Free space thresholds for a warning and a critical finding.
const (
	lowDisk  = 1 << 30
	fullDisk = 64 << 20
)

// CheckDisk judges a file system's free space.
func CheckDisk(u *disk.UsageStat) Reading {
	space := fmt.Sprintf("%d MiB free, %.0f%% used", u.Free>>20, u.UsedPercent)
	// The warning comes a tenth of the disk before an eviction, but at most 20 GiB.
	warnBytes := evictionLimit(u.Total) + min(u.Total/10, 20<<30)
	warnInodes := evictionLimit(u.InodesTotal) + u.InodesTotal/10

	switch {
	case u.Free < fullDisk:
		return Reading{u.Path, Critical, "only " + space}
	case u.InodesTotal > 0 && u.InodesFree < 100:
		return Reading{u.Path, Critical, fmt.Sprintf("only %d inodes are free", u.InodesFree)}
	case u.Free < lowDisk && u.UsedPercent > 50, u.UsedPercent > 95:
		return Reading{u.Path, Warning, "only " + space}
	case u.Free < warnBytes:
		return Reading{u.Path, Warning, fmt.Sprintf("only %d MiB (%d%%) are free%s", u.Free>>20, 100*u.Free/u.Total, evictionNote)}
	case u.InodesFree < warnInodes:
		return Reading{u.Path, Warning, fmt.Sprintf("only %d of %d inodes are free%s", u.InodesFree, u.InodesTotal, evictionNote)}
	}
	return Reading{u.Path, OK, space}
}

const evictionNote = ", and K3s evicts pods at 5%"

// evictionLimit returns the free bytes or inodes at which K3s evicts pods. Unlike df, it counts reserved blocks in the
// total. The margins above the limit are capped, because a tenth of a large disk lasts long.
func evictionLimit(total uint64) uint64 { return total / 20 }

// CheckDiskInUse is CheckDisk for a running node, where an imminent eviction is critical. It would not prevent a start.
func CheckDiskInUse(u *disk.UsageStat) Reading {
	reading := CheckDisk(u)

	// An eviction is imminent within 2% of the disk, but at most 4 GiB.
	lacksBytes := u.Free < evictionLimit(u.Total)+min(u.Total/50, 4<<30)
	lacksInodes := u.InodesFree < evictionLimit(u.InodesTotal)+u.InodesTotal/50
	if lacksBytes || lacksInodes {
		reading.Status = Critical
	}
	return reading
}

// IsVolatile reports whether a file system loses its data on reboot.
func IsVolatile(u *disk.UsageStat) bool { return u.Fstype == "tmpfs" || u.Fstype == "ramfs" }

// CheckCertificate judges a certificate's dates.
func CheckCertificate(name string, cert *x509.Certificate, now time.Time) Reading {
	end := cert.NotAfter.UTC().Format(time.RFC3339)
	// Short-lived certificates are always close to expiry, so they only get a warning once their renewal is overdue.
	notice := min(30*24*time.Hour, cert.NotAfter.Sub(cert.NotBefore)/5)
	switch {
	case now.Before(cert.NotBefore):
		return Reading{name, Critical, "not valid before " + cert.NotBefore.UTC().Format(time.RFC3339)}
	case now.After(cert.NotAfter):
		return Reading{name, Critical, "expired at " + end}
	case cert.NotAfter.Sub(now) < notice:
		return Reading{name, Warning, "expires at " + end}
	}
	return Reading{name, OK, "valid until " + end}
}
