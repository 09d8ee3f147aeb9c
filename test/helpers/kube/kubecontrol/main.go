// Command kubecontrol is a Kubernetes without nodes in one program: etcd, the API server and the controllers. It is
// compiled sooner than kubeall, which has the node programs too.
package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
	apiserver "k8s.io/kubernetes/cmd/kube-apiserver/app"

	"github.com/strongroom/strongroom/test/helpers/kube/component"
	"github.com/strongroom/strongroom/test/helpers/kube/controllers"
)

func main() {
	component.Run(map[string]func(){
		"etcd":             func() { etcdmain.Main(os.Args) },
		"kube-apiserver":   func() { component.Serve(apiserver.NewAPIServerCommand()) },
		"kube-controllers": func() { component.Serve(controllers.NewCommand()) },
	})
}
