package vaultconfig

import (
	"context"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
)

// maxAccessorLength keeps a tenant's server from inflating the text.
const maxAccessorLength = 256

// accessorReference matches {{accessor:MOUNT}} where an alias template expects an accessor. Servers refuse nested
// braces in a path, so no valid rule changes its meaning, and a misspelled reference is an error.
var accessorReference = regexp.MustCompile(`(\{\{\s*identity\.entity\.aliases\.)\{\{accessor:([^{}\s"]+)\}\}`)

// resolveAccessors puts the auth mounts' current accessors into a VaultPolicy's text. It fails if a mount is missing,
// because the rule that names it may be one that denies.
func (s *syncRun) resolveAccessors(ctx context.Context) error {
	_, isPolicy := s.object.(*v1beta1.VaultPolicy)
	text, _ := s.want.Values["policy"].(string)
	references := accessorReference.FindAllStringSubmatch(text, -1)
	if !isPolicy || len(references) == 0 {
		return nil
	}

	authTable := s.server
	authTable.path = "sys/auth"
	mounts, err := authTable.read(ctx)
	if err != nil {
		return err
	}

	accessors := make(map[string]string)
	for _, reference := range references {
		match, templateStart, mountName := reference[0], reference[1], reference[2]
		path := strings.TrimPrefix(strings.Trim(mountName, "/"), "auth/") + "/"
		mount, _ := mounts[path].(map[string]any)
		accessor, _ := mount["accessor"].(string)
		if accessor == "" || len(accessor) > maxAccessorLength {
			return condition.Problemf(v1beta1.ReasonMountNotFound,
				"the policy was not written, because there is no auth method at auth/%s: enable it, or correct {{accessor:%s}}",
				path, mountName)
		}
		accessors[match] = templateStart + accessor
	}

	s.want.Values["policy"] = accessorReference.ReplaceAllStringFunc(text, func(reference string) string { return accessors[reference] })
	return nil
}
