package patch

import "regexp"

// foreignImage matches the images of Vault and OpenBao. The chart has the same check. A private repository called vault may
// hold Strongroom's image, so in that case the image's tag determines the match.
var foreignImage = regexp.MustCompile(`^(` +
	`(.*/)?[^/:]*(openbao|vault-(enterprise|k8s|csi-provider))[^/:@]*(:[^/@]*)?` + // by its name
	`|(.*[-_/])?(hashicorp|bitnami|chainguard)[a-z]*[-_/]vault(-fips)?(:[^/@]*)?` + // by its vendor
	`|(.*[-_/])?vault(-fips)?:v?[12]\.\d+[^/@]*` + // by its version
	`|(docker\.io/)?(library/)?vault(:latest)?` + // Docker Hub's former official image
	`)(@.*)?$`)

// IsForeignImage reports whether an image contains an agent other than Strongroom's.
func IsForeignImage(image string) bool { return foreignImage.MatchString(image) }

// checkImage rejects an image whose agent cannot read the generated configuration. Any image is allowed if the user
// supplies the configuration in a ConfigMap.
func checkImage(n *annotationSet, c Cluster, annotation, image string) {
	if !c.SkipImageCheck && IsForeignImage(image) && n.get("agent-configmap") == "" {
		n.fail(annotation, "the agent in %s cannot read this injector's configuration: remove the image setting to use Strongroom's image, or give the agent its own configuration with %sagent-configmap", image, Prefix)
	}
}
