package server

import (
	"cmp"
	"crypto/x509"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/checkup"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/kube/tlssecret"
)

const (
	// chartKit is mounted only if the chart has recommended=true.
	chartKit = "/vault/config/recovery-kit.yaml"
	// chartAcceptedWarnings is separate from the configuration, so that a change needs no restart.
	chartAcceptedWarnings = "/vault/config/accepted-warnings"
	// chartAcceptedUnlessShrunk has those of them that the chart has added by itself.
	chartAcceptedUnlessShrunk = "/vault/config/accepted-unless-shrunk"
)

func (s *running) checkupOptions() checkup.Options {
	return checkup.Options{
		Dev:           s.opts.Dev,
		Trial:         s.config.isTrial(),
		HostIP:        os.Getenv("HOST_IP"),
		Namespace:     os.Getenv("VAULT_K8S_NAMESPACE"),
		Recommended:   recommendedStatefulSet(s.config.Storage.PodName),
		Pod:           s.checkupPod(),
		AuditFile:     s.config.Audit.suggestedFile(),
		LogFile:       s.config.Log.File,
		Heartbeat:     s.newHeartbeat(),
		Access:        s.config.describeAccess(),
		TLSIssuer:     s.tlsIssuer,
		KitCA:         compareKitCA,
		Certificates:  s.checkCertificates,
		ConfigChanges: s.watchConfig(),

		AcceptedWarnings: s.acceptedWarnings,
	}
}

func (s *running) acceptedWarnings(hasShrunk bool) []string {
	fromChart := readCodes(chartAcceptedWarnings)
	if hasShrunk {
		defaults := readCodes(chartAcceptedUnlessShrunk)
		fromChart = slices.DeleteFunc(fromChart, func(code string) bool { return slices.Contains(defaults, code) })
	}
	return append(fromChart, s.applied.Load().AcceptedWarnings...)
}

func readCodes(path string) []string {
	text, _ := os.ReadFile(path) // only the chart writes it
	return strings.Fields(string(text))
}

// recommendedStatefulSet returns the name of the pod's StatefulSet, or "" outside the recommended set-up.
func recommendedStatefulSet(pod string) string {
	if _, err := os.Stat(chartKit); err != nil {
		return ""
	}
	return strings.TrimSuffix(strings.TrimRight(pod, "0123456789"), "-")
}

func compareKitCA() string {
	// These files exist only in the recommended set-up.
	kit, _ := os.ReadFile("/vault/recovery/" + tlssecret.KitKey)
	current, _ := os.ReadFile("/vault/kit-ca/" + tlssecret.KitKey)
	history, _ := os.ReadFile("/vault/kit-ca/" + tlssecret.HistoryKey)

	return string(tlssecret.CompareKit(string(kit), string(current), string(history), time.Now()))
}

// checkCertificates judges the chains that the listeners serve. The error says why the next start could not load their files.
func (s *running) checkCertificates() (readings []doctor.Reading, err error) {
	if !s.listening.Load() {
		return []doctor.Reading{{Name: "tls_cert_file", Status: doctor.Unknown, Text: "the listeners are starting"}}, nil
	}

	for _, c := range s.certs {
		for _, der := range c.Current().Certificates[0].Certificate {
			if cert, err := x509.ParseCertificate(der); err != nil {
				readings = append(readings, doctor.Reading{Name: c.files.CertFile, Status: doctor.Critical, Text: err.Error()})
			} else {
				now := time.Now()
				readings = append(readings, doctor.CheckCertificate(c.files.CertFile, tlssecret.WithoutBackdating(cert, now), now))
			}
		}

		_, loadErr := ServerTLS(c.files)
		err = cmp.Or(err, loadErr)
	}
	return readings, err
}
