package kubernetes

import (
	"bytes"
	"net/url"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/usertext"
)

// apiServerName is in every API server's certificate. The cluster's CA also signs other certificates, such as the kubelets'.
const apiServerName = "kubernetes.default.svc"

const noPodTokenWarning = "Outside the root namespace, this server sends its pod's token only to its own API server. " +
	"Set token_reviewer_jwt, or let each service account that logs in create TokenReviews."

// ownCluster returns a connection that can reach only the pod's API server, if conf means that one.
// A tenant's mount sends the pod's token over no other. It never trusts the tenant's CA.
func (m *Method) ownCluster(conf *config) (kube.Config, bool) {
	host := strings.TrimRight(conf.Host, "/")
	u, err := url.Parse(host)
	if err != nil || conf.DisableLocal || host != "https://"+u.Host {
		return kube.Config{}, false
	}

	readCA := func() ([]byte, error) { return os.ReadFile(m.pod.CAFile) }
	ca, err := readCA()
	if err != nil || len(ca) == 0 {
		return kube.Config{}, false
	}

	own := kube.Config{URL: host, CA: readCA, RoundTrip: m.roundTrip}
	isAPIServerAddress := strings.TrimSuffix(host, ":443") == strings.TrimSuffix(m.pod.Host(), ":443")
	if isAPIServerAddress || ownAPIServer.MatchString(host) {
		return own, true
	}

	own.ServerName = apiServerName // another address, such as a load balancer's

	trustsOnlyPodCA := bytes.Contains(ca, bytes.TrimSpace(usertext.PEM(conf.CACert))) // or has no CA
	return own, trustsOnlyPodCA && conf.ReviewerJWT == ""
}
