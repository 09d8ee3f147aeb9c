package kubernetes

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
)

// VisitRoles implements engine.RoleLister.
func (m *Method) VisitRoles(ctx context.Context, req *engine.Request, visit func(engine.Role) error) error {
	conf, _, err := m.loadConfig(ctx, req)
	if err != nil {
		return err
	}

	return m.roles.Visit(ctx, req, func(name string, r *role) error {
		out := r.Token.Role("role/", name)
		auth.Bind(&out, map[string][]string{"bound_service_account_names": r.Names, "bound_service_account_namespaces": r.Namespaces}, true)
		out.Subjects = r.serviceAccounts
		auth.DescribeLogin(&out, func(sample string) *engine.Grant {
			return r.grant(name, account{Namespace: sample, Name: sample, UID: sample})
		})
		out.Login.AnyKey = conf != nil && conf.AliasAnnotations
		return visit(out)
	})
}

// maxListedAccounts limits the namespace/name pairs that a report lists individually for a role.
const maxListedAccounts = 1000

// serviceAccounts returns, as NAMESPACE/NAME, the accounts that can log in through r and get the alias.
func (r *role) serviceAccounts(alias engine.Alias) ([]string, bool) {
	// An alias is NAMESPACE/NAME or a UID, and a role creates only one kind.
	aliasIsName := strings.Contains(alias.Name, "/")
	roleUsesNames := r.AliasSource == aliasByName
	if alias.Name != "" && aliasIsName != roleUsesNames {
		return nil, false
	}

	namespace, name := alias.Metadata["service_account_namespace"], alias.Metadata["service_account_name"]
	if before, after, ok := strings.Cut(alias.Name, "/"); ok {
		namespace, name = cmp.Or(namespace, before), cmp.Or(name, after)
	}

	namespaces, names := narrow(r.Namespaces, namespace), narrow(r.Names, name)
	isListed := namespace != "" && namespaces != nil
	if r.Selector != "" && !isListed { // labels are not read here, so report the selector itself
		selector := strings.Join(strings.Fields(r.Selector), " ")
		namespaces = append(slices.Clip(namespaces), cmp.Or(namespace, "*")+"[selector "+selector+"]")
	}

	if len(namespaces)*len(names) > maxListedAccounts {
		return []string{"{" + strings.Join(namespaces, ",") + "}/{" + strings.Join(names, ",") + "}"}, true
	}

	var accounts []string
	for _, namespace := range namespaces {
		for _, name := range names {
			accounts = append(accounts, namespace+"/"+name)
		}
	}
	return accounts, len(accounts) > 0
}

// narrow returns value if it matches a pattern, or all patterns if value is empty.
func narrow(patterns []string, value string) []string {
	switch {
	case value == "":
		return patterns
	case matches(patterns, value):
		return []string{value}
	}
	return nil
}
