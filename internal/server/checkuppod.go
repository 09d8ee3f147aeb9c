package server

import (
	"os"

	"github.com/strongroom/strongroom/internal/cluster/checkup"
	"github.com/strongroom/strongroom/internal/kube"
)

// checkupPod describes the server's pod for the doctor. It returns nil outside Kubernetes, and in a trial.
func (s *running) checkupPod() *checkup.Pod {
	namespace, name := os.Getenv("VAULT_K8S_NAMESPACE"), os.Getenv("VAULT_K8S_POD_NAME")
	if namespace == "" || name == "" || s.config.isTrial() {
		return nil
	}

	client, _ := kube.InCluster(kube.InPod()) // without a client, only the volumes are checked
	return &checkup.Pod{Namespace: namespace, Name: name, Sources: os.Getenv("VAULT_K8S_SOURCES"), Client: client}
}
