package server

import (
	"cmp"
	"crypto/x509"
	"os"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/checkup"
	"github.com/strongroom/strongroom/internal/doctor"
)

// chartKit is mounted only if the chart has recommended=true.
const chartKit = "/vault/config/recovery-kit.yaml"

func (s *running) checkupOptions() checkup.Options {
	return checkup.Options{
		Dev:           s.opts.Dev,
		Trial:         s.config.isTrial(),
		Namespace:     os.Getenv("VAULT_K8S_NAMESPACE"),
		Recommended:   recommendedStatefulSet(s.config.Storage.PodName),
		AuditFile:     s.config.Audit.suggestedFile(),
		LogFile:       s.config.Log.File,
		Certificates:  s.checkCertificates,
		ConfigChanges: s.watchConfig(),
	}
}

// recommendedStatefulSet returns the name of the pod's StatefulSet, or "" outside the recommended set-up.
func recommendedStatefulSet(pod string) string {
	if _, err := os.Stat(chartKit); err != nil {
		return ""
	}
	return strings.TrimSuffix(strings.TrimRight(pod, "0123456789"), "-")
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
