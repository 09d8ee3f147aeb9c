package patch

import (
	"fmt"
	"strings"
)

// One injector serves all namespaces, so no pod may exhaust its memory.
const (
	maxAnnotations = 256 << 10 // bytes; Kubernetes has the same limit, but checks it after calling the injector
	maxRepeated    = 2 << 20   // bytes that a patch may repeat; more than Kubernetes stores for a pod
	mountBytes     = 64        // of a volume mount, without its path
)

// checkSize refuses annotations that are too large, alone or when repeated for each secret or container.
func checkSize(p *pod, n *annotationSet) error {
	total, secrets := 0, 0
	dirs := map[string]bool{}
	for key, value := range n.explicit {
		total += len(key) + len(value)
		if strings.HasPrefix(key, "agent-inject-secret-") || strings.HasPrefix(key, "agent-inject-template-") {
			secrets++
		}
		if strings.HasPrefix(key, "secret-volume-path") {
			dirs[value] = true
		}
	}
	if total > maxAnnotations {
		return fmt.Errorf("the %s annotations exceed %d KiB: move the templates to a ConfigMap, and set agent-configmap",
			Prefix, maxAnnotations>>10)
	}

	// An annotation without a secret's name may apply to every secret, and each container may mount every directory.
	perSecret := len(n.explicit["agent-inject-default-template"])
	for _, family := range perSecretPrefixes() {
		perSecret += len(n.explicit[family])
	}
	perContainer := mountBytes
	for dir := range dirs {
		perContainer += len(dir) + mountBytes
	}

	repeated := secrets*perSecret + len(p.allContainers())*perContainer
	if repeated > maxRepeated {
		return fmt.Errorf("the %s annotations exceed %d MiB when repeated for each secret and container: "+
			"shorten them, or inject fewer secrets",
			Prefix, maxRepeated>>20)
	}
	return nil
}
