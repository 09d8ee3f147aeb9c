// Command kubeall is a whole Kubernetes in one program: etcd, the control
// plane and the node programs.
//
// One program instead of six means one link instead of six and 160 MB instead
// of 440, because the six share nearly all of their code. kubectl is a program
// of its own: tests start it hundreds of times, and it starts in half the time.
package main

import (
	"context"
	"os"
	_ "time/tzdata" // CronJobs name time zones; the machine may not have them

	"go.etcd.io/etcd/server/v3/etcdmain"
	apiserver "k8s.io/kubernetes/cmd/kube-apiserver/app"
	manager "k8s.io/kubernetes/cmd/kube-controller-manager/app"
	proxy "k8s.io/kubernetes/cmd/kube-proxy/app"
	scheduler "k8s.io/kubernetes/cmd/kube-scheduler/app"
	kubelet "k8s.io/kubernetes/cmd/kubelet/app"

	"github.com/strongroom/strongroom/test/helpers/kube/component"
	"github.com/strongroom/strongroom/test/helpers/kube/controllers"
)

func main() {
	component.Run(map[string]func(){
		"etcd":                    func() { etcdmain.Main(os.Args) },
		"kube-apiserver":          func() { component.Serve(apiserver.NewAPIServerCommand()) },
		"kube-controller-manager": func() { component.Serve(manager.NewControllerManagerCommand()) },
		"kube-controllers":        func() { component.Serve(controllers.NewCommand()) },
		"kube-scheduler":          func() { component.Serve(scheduler.NewSchedulerCommand()) },
		"kube-proxy":              func() { component.Serve(proxy.NewProxyCommand()) },
		"kubelet":                 func() { component.Serve(kubelet.NewKubeletCommand(context.Background())) },
	})
}
