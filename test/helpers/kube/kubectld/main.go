// Command kubectld is Kubernetes' own kubectl, of the release that the tests run on, when it is called kubectl. When it is called
// kubectld, it runs the commands of the program kubectl, one at a time.
package main

import (
	"os"

	"k8s.io/component-base/cli"
	"k8s.io/component-base/logs"
	"k8s.io/kubectl/pkg/cmd"
	"k8s.io/kubectl/pkg/cmd/util"

	"github.com/strongroom/strongroom/test/helpers/kube/component"
)

func main() {
	component.Run(map[string]func(){"kubectl": run, "kubectld": serve})
}

// run does what the released program does with os.Args: its errors carry their own exit codes.
func run() {
	logs.GlogSetter(cmd.GetLogVerbosity(os.Args))
	if err := cli.RunNoErrOutput(cmd.NewDefaultKubectlCommand()); err != nil {
		util.CheckErr(err)
	}
}
