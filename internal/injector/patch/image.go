package patch

import "github.com/strongroom/strongroom/internal/base/lazyregexp"

// foreignImage matches the images of Vault and OpenBao, as the Helm chart does. A private repository named "vault" may hold Strongroom's
// image, so it matches only if the tag looks like a Vault version.
var foreignImage = lazyregexp.New(`^(` +
	`(.*/)?[^/:]*(openbao|vault-(enterprise|k8s|csi-provider))[^/:@]*(:[^/@]*)?` + // matches by image name
	`|(.*[-_/])?(hashicorp|bitnami|chainguard)[a-z]*[-_/]vault(-fips)?(:[^/@]*)?` + // matches by vendor
	`|(.*[-_/])?vault(-fips)?:v?[12]\.\d+[^/@]*` + // matches by version tag
	`|(docker\.io/)?(library/)?vault(:latest)?` + // Docker Hub's former official image
	`)(@.*)?$`)

// IsForeignImage reports whether an image's name suggests Vault or OpenBao.
func IsForeignImage(image string) bool { return foreignImage().MatchString(image) }

// checkImage rejects an image whose agent cannot read the generated configuration. Any image is allowed if the user
// supplies the configuration in a ConfigMap.
func checkImage(n *annotationSet, c Cluster, annotation, image string) {
	if !c.SkipImageCheck && IsForeignImage(image) && n.get("agent-configmap") == "" {
		n.fail(annotation, "the agent in %s cannot read the configuration that this injector generates. "+
			"Remove the image setting to use Strongroom's image, "+
			"or give the agent its own configuration with %sagent-configmap", image, Prefix)
	}
}
