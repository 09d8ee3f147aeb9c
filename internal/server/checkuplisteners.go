package server

import (
	"crypto/x509"
	"slices"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/kube/tlssecret"
)

// describeAccess returns the settings that let an owner without a token back in. Only a restart changes them.
func (c *Config) describeAccess() doctor.NodeAccess {
	access := doctor.NodeAccess{EmergencySetting: c.EmergencyTokenFile != ""}
	for _, l := range c.Listeners {
		switch {
		case l.isPublic(): // no setting opens it
		case l.UnauthenticatedGenerateRoot:
			access.OpenListeners = append(access.OpenListeners, l.Address)
		case slices.Contains(l.explicit, generateRootAccess):
			access.ListenerOverride = true
		default:
			access.LacksSetting = true
		}
	}
	return access
}

// tlsIssuer returns doctor.IssuedByChart only if the chart's job issued every listener's certificate.
func (s *running) tlsIssuer() doctor.TLSIssuer {
	if !s.listening.Load() || len(s.certs) == 0 {
		return ""
	}

	for _, c := range s.certs {
		leaf, err := x509.ParseCertificate(c.Current().Certificates[0].Certificate[0])
		if err != nil || !tlssecret.HasGeneratedIssuer(leaf) {
			return doctor.IssuedByOther
		}
	}
	return doctor.IssuedByChart
}
