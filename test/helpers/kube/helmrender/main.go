// Command helmrender answers `helm template` for a test that renders hundreds of times. It uses helm's own packages. A start of helm costs ten times as much
// processor time as what it renders.
//
// A request is a line on standard input: the arguments that follow `helm template`, as a JSON array. The answer is a line on standard output: a [result].
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strings"

	"github.com/spf13/pflag"
	"helm.sh/helm/v3/pkg/action"
	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/cli/values"
	"helm.sh/helm/v3/pkg/getter"
)

// result is what helm would have printed, and its error.
type result struct{ Stdout, Stderr, Error string }

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var args []string
		err := in.Decode(&args)
		if errors.Is(err, io.EOF) {
			return
		}
		if err == nil {
			err = out.Encode(answer(args))
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, "helmrender:", err)
			os.Exit(1)
		}
	}
}

func answer(args []string) (r result) {
	var problems bytes.Buffer
	log.SetFlags(log.Lshortfile) // as helm does
	log.SetOutput(&problems)
	text, err := template(args)
	if err != nil {
		r.Error = err.Error()
	}
	r.Stdout, r.Stderr = text, problems.String()
	return r
}

// template knows the flags that tests of charts use, and refuses all others.
func template(args []string) (string, error) {
	client := action.NewInstall(&action.Configuration{Log: func(string, ...any) {}})
	client.DryRun, client.DryRunOption, client.ClientOnly, client.Replace = true, "true", true, true
	var given values.Options
	flags := pflag.NewFlagSet("template", pflag.ContinueOnError)
	flags.StringArrayVar(&given.Values, "set", nil, "")
	flags.StringArrayVar(&given.JSONValues, "set-json", nil, "")
	flags.StringSliceVar(&given.ValueFiles, "values", nil, "")
	flags.StringVar(&client.Namespace, "namespace", "default", "")
	flags.BoolVar(&client.DisableHooks, "no-hooks", false, "")
	version := flags.String("kube-version", "", "")
	if err := flags.Parse(args); err != nil {
		return "", err
	}
	var err error
	if *version != "" {
		if client.KubeVersion, err = chartutil.ParseKubeVersion(*version); err != nil {
			return "", err
		}
	}
	name, dir, err := client.NameAndChart(flags.Args())
	if err != nil {
		return "", err
	}
	client.ReleaseName = name
	all, err := given.MergeValues(getter.Providers{}) // files only
	if err != nil {
		return "", err
	}
	chart, err := loader.Load(dir)
	if err != nil {
		return "", err
	}
	release, err := client.Run(chart, all)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	fmt.Fprintln(&text, strings.TrimSpace(release.Manifest))
	if !client.DisableHooks {
		for _, hook := range release.Hooks {
			fmt.Fprintf(&text, "---\n# Source: %s\n%s\n", hook.Path, hook.Manifest)
		}
	}
	return text.String(), nil
}
