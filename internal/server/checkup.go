package server

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/checkup"
	"github.com/strongroom/strongroom/internal/doctor"
)

// chartConfig is the mounted ConfigMap. A pod runs on a copy of it, which the next start replaces.
const chartConfig = "/vault/config/extraconfig-from-values.hcl"

func (s *running) checkupOptions() checkup.Options {
	changed := watchFile(chartConfig)
	return checkup.Options{Dev: s.opts.Dev, Namespace: os.Getenv("VAULT_K8S_NAMESPACE"), AuditFile: s.config.Audit.suggestedFile(), Certificates: s.checkCertificates,
		ConfigChanges: func() ([]string, error) {
			if changed() {
				return []string{"ConfigMap"}, nil
			}
			return s.configChanges()
		}}
}

// watchFile returns a function that reports whether the file's content has changed. A missing file is empty.
func watchFile(path string) func() bool {
	before, _ := os.ReadFile(path)
	return func() bool {
		now, _ := os.ReadFile(path)
		return string(now) != string(before)
	}
}

// configChanges names the settings that differ on disk, because only a start shows whether they work.
// A pipe cannot be read twice, so it is not checked.
func (s *running) configChanges() ([]string, error) {
	if slices.ContainsFunc(s.opts.ConfigPaths, func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && !info.IsDir() && !info.Mode().IsRegular()
	}) {
		return nil, nil
	}
	next, _, err := s.opts.Config()
	if err != nil {
		return nil, err
	}
	applied := s.applied.Load()
	changes := applied.differs(next)
	if fmt.Sprint(applied.Audit.Devices) != fmt.Sprint(next.Audit.Devices) {
		changes = append(changes, "audit")
	}
	if !slices.EqualFunc(applied.Listeners, next.Listeners, func(a, b Listener) bool { return fmt.Sprint(a.TLS) == fmt.Sprint(b.TLS) }) {
		changes = append(changes, "listeners")
	}
	slices.Sort(changes)
	return slices.Compact(changes), nil
}

// checkCertificates judges the chains that the listeners serve. The error says why the next start could not load their files.
func (s *running) checkCertificates() (readings []doctor.Reading, err error) {
	if !s.listening.Load() {
		return []doctor.Reading{{Name: "tls_cert_file", Status: doctor.Unknown, Text: "the listeners are starting"}}, nil
	}
	for _, c := range s.certs {
		for _, der := range c.current.Load().Certificates[0].Certificate {
			if cert, err := x509.ParseCertificate(der); err != nil {
				readings = append(readings, doctor.Reading{Name: c.files.CertFile, Status: doctor.Critical, Text: err.Error()})
			} else {
				readings = append(readings, doctor.CheckCertificate(c.files.CertFile, cert, time.Now()))
			}
		}
		_, loadErr := ServerTLS(c.files)
		err = cmp.Or(err, loadErr)
	}
	return readings, err
}
