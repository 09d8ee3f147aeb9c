package source

import (
	"fmt"
	"strings"
)

// appsDenial explains why the role apps refused a request of a Kubernetes namespace.
func appsDenial(namespace, capability, path string) string {
	denied := fmt.Sprintf("role \"apps\" gives namespace %s no capability %q on %s: ", namespace, capability, path)
	folder := "apps/" + namespace + "/"

	isRead := capability == "read" || capability == "list"
	switch {
	case !isRead, strings.HasPrefix(path, "sys/"):
		return denied + "it only reads secrets, so set spec.vaultAuthRef to a VaultAuth with another role"
	case strings.HasPrefix(path, "secret/data/"+folder), strings.HasPrefix(path, "secret/metadata/"+folder):
		return denied + "to check the role and its policy, repeat the installation's setup command with -apps-role"
	}
	return denied + "use a KV version 2 secret below secret/" + folder + ", or set spec.vaultAuthRef to a VaultAuth with another role"
}
