package kubernetes

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// importedKey stores the clusterID of the imported config, because leases from Vault do not record their cluster.
	importedKey = "imported-cluster"
	// Vault puts this label on all objects that it creates.
	vaultLabel      = "app.kubernetes.io/created-by"
	vaultLabelValue = "vault-plugin-secrets-kubernetes"
)

// Import implements mountimport.Importer. It sends nothing to Kubernetes.
func (b *backend) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	if err := mountimport.Write(ctx, from, into, "config", "config", func(r mountimport.Record) mountimport.Record { return r }); err != nil {
		return err
	}
	if err := b.recordImportedCluster(ctx, into); err != nil {
		return err
	}

	createsAccounts := false
	if err := mountimport.EachRecord(ctx, from, "roles/", func(name string, r mountimport.Record) error {
		old := role{ServiceAccount: r.Text("service_account_name"), RoleType: r.Text("kubernetes_role_type")}
		_ = json.Unmarshal(r[namespacesParam], &old.Namespaces) // the write below rejects a malformed list
		createsAccounts = createsAccounts || old.ServiceAccount == ""
		if old.restrictsClusterBinding() {
			r.Set("allow_cluster_role_binding", true)
			into.Note("roles/"+name,
				"as in Vault, callers of this role can set cluster_role_binding to get permissions in every namespace: "+
					"set allow_cluster_role_binding=false unless callers need those permissions")
		}
		return into.Write(ctx, "roles/"+name, r.Drop("name"))
	}); err != nil {
		return err
	}
	if createsAccounts {
		into.Note("config", "grant the engine's service account the \"get\" verb "+
			"on the service accounts, roles and bindings that the engine creates. Vault did not need this permission")
	}

	return mountimport.EachRecord(ctx, from, "wal/", func(_ string, r mountimport.Record) error {
		r.Flatten("data")
		into.ReportLoss("creds/", "Vault has an unfinished operation on the "+r.Text("type")+" "+r.Text("Namespace")+"/"+r.Text("Name")+
			": delete that object in Kubernetes if no lease uses it")
		return nil
	})
}

// recordImportedCluster stores the cluster of the imported leases, or adds an alert to the report if the config is unusable.
func (b *backend) recordImportedCluster(ctx context.Context, into mountimport.Target) error {
	var unusable error
	var inPod bool
	err := into.Do(ctx, func(ctx context.Context, req *engine.Request) error {
		version, err := req.Storage.Version(ctx, configKey)
		if err != nil {
			return err
		}
		if version == 0 {
			return nil
		}

		c, err := b.configuredCluster(ctx, req.Storage)
		if engine.KindOf(err) == engine.Invalid {
			unusable = err
			return nil
		}
		if err != nil {
			return err
		}

		inPod = b.isOwnCluster(c.endpoint.url)
		return storage.PutJSON(req.Storage, importedKey, c.id)
	})

	if unusable != nil {
		into.Alert("config", "tokens cannot be issued or revoked yet: "+unusable.Error())
	}
	if inPod {
		into.Note("config", "the imported config refers to the Kubernetes cluster that this server runs in. "+
			"If Vault ran in another cluster, immediately write that cluster's host, CA and token to the config. "+
			"Until then, revoking an imported lease may succeed without deleting the lease's Kubernetes objects")
	}
	return err
}

// ImportRevocation implements mountimport.RevocationImporter.
func (*backend) ImportRevocation(internal mountimport.Record) ([]byte, error) {
	namespace := internal.Text("service_account_namespace")
	roleType := internal.Text("created_role_type")
	hasUnknownRoleType := !internal.IsBlank("created_role") && roleType != kube.Role && roleType != kube.ClusterRole
	if namespace == "" || hasUnknownRoleType {
		return nil, errors.New("the lease does not identify its Kubernetes objects")
	}

	objects := slices.DeleteFunc([]kube.Ref{
		kube.NewRef(roleType, namespace, internal.Text("created_role")),
		kube.NewRef(kube.ServiceAccount, namespace, internal.Text("created_service_account")),
		kube.NewRef(bindingKind(!internal.IsBlank("cluster_role_binding")), namespace, internal.Text("created_role_binding")),
	}, func(ref kube.Ref) bool { return ref.Name == "" })
	return json.Marshal(leaseRecord{Objects: objects, Imported: true})
}
