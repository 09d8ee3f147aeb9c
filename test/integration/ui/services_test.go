//go:build ui

package ui_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/githubtest"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/ldaptest"
	"github.com/strongroom/strongroom/test/helpers/mysqltest"
	"github.com/strongroom/strongroom/test/helpers/redistest"
)

// services starts what the steps in external-services.mjs need, and describes it. At "control", they try logins and start Kubernetes.
func services(t *testing.T, directory *ldaptest.Directory) map[string]any {
	mysql, redis := mysqltest.New(t), redistest.New(t, redistest.Options{})
	// The directory lets an account change only its own password, so its administrator is the bind account of static roles.
	directory.AddPerson(t, "printer", "Printer", nil)
	rotated := directory.AddPerson(t, "rotated", "Rotated", nil)
	logins := map[string]func(user, password string) error{"mysql": mysql.Login, "redis": redis.Login, "ldap": directory.Login}

	mux := http.NewServeMux()
	mux.HandleFunc("POST /login/{service}", func(w http.ResponseWriter, r *http.Request) {
		if err := logins[r.PathValue("service")](r.FormValue("user"), r.FormValue("password")); err != nil {
			http.Error(w, err.Error(), http.StatusUnauthorized)
		}
	})
	kubernetes := &onDemandKubernetes{dir: t.TempDir()}
	t.Cleanup(kubernetes.stop)
	mux.HandleFunc("POST /kubernetes", func(w http.ResponseWriter, r *http.Request) {
		config, err := kubernetes.start(r)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		_ = json.NewEncoder(w).Encode(config) // the step fails without it
	})
	mux.HandleFunc("DELETE /kubernetes", func(http.ResponseWriter, *http.Request) { kubernetes.stop() })
	control := httptest.NewServer(mux)
	t.Cleanup(control.Close)

	return map[string]any{
		"control": control.URL,
		"mysql":   map[string]string{"url": mysql.URL(), "username": mysqltest.Admin, "password": mysql.Password},
		"redis":   redis.Connection(),
		"github":  map[string]string{"url": githubtest.New(t).URL, "organization": githubtest.Org, "member": githubtest.Ada, "stranger": githubtest.Eve},
		"ldap": map[string]string{"admin": "cn=admin,dc=example,dc=com", "adminPassword": ldaptest.Password("admin"),
			"rotated": rotated, "rotatedPassword": ldaptest.Password("rotated")},
	}
}

// onDemandKubernetes is a control plane that runs for one step only, because it would slow the others down.
type onDemandKubernetes struct {
	dir string

	mu sync.Mutex
	cp *kubetest.ControlPlane
}

// start returns a configuration of the secrets engine. The namespace shop has the service account web.
func (k *onDemandKubernetes) start(r *http.Request) (map[string]string, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	var err error
	if k.cp, err = kubetest.Start(r.Context(), k.dir); err != nil {
		return nil, err
	}
	var out []byte
	for _, args := range []string{
		"create namespace shop", "create serviceaccount web -n shop", "create serviceaccount engine -n shop",
		"create clusterrolebinding engine --clusterrole=cluster-admin --serviceaccount=shop:engine", "create token engine -n shop",
	} {
		if out, err = k.cp.Kubectl(r.Context(), strings.Fields(args)...).Output(); err != nil {
			return nil, fmt.Errorf("kubectl %s: %w", args, err)
		}
	}
	return map[string]string{"host": k.cp.URL, "ca": string(k.cp.CA), "jwt": strings.TrimSpace(string(out))}, nil
}

func (k *onDemandKubernetes) stop() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.cp != nil {
		k.cp.Stop()
	}
}
