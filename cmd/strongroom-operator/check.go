package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"time"
)

// runCheck is the command `check`, which `helm test` runs: whether the API server serves the kinds and fields of this version, and
// whether the operator answers. It needs no rights.
func runCheck(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	flags := flag.NewFlagSet("strongroom-operator check", flag.ContinueOnError)
	flags.SetOutput(stderr)
	kubeconfig := flags.String("kubeconfig", "", "kubeconfig `file` (default $KUBECONFIG, or the in-cluster configuration)")
	operator := flags.String("operator", "", "`URL` of the operator to check, such as http://vault-secrets-operator-metrics-service:8080/metrics")
	timeout := flags.Duration("timeout", 30*time.Second, "maximum `time` for the whole check")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if flags.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q; see check --help", flags.Arg(0))
	}
	ctx, cancel := context.WithTimeout(ctx, *timeout)
	defer cancel()
	cluster, err := clusterConfig(*kubeconfig)
	if err != nil {
		return err
	}
	checker, err := newSchemaChecker(cluster)
	if err != nil {
		return err
	}
	if err := checker.requireAllFields(ctx); err != nil {
		return err
	}
	fmt.Fprintf(stdout, "the cluster serves all %d of the operator's CRDs\n", len(checker.want))
	if *operator == "" {
		return nil
	}
	return checkAnswers(ctx, *operator, stdout)
}

func checkAnswers(ctx context.Context, url string, stdout io.Writer) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return fmt.Errorf("--operator: %w", err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return fmt.Errorf("the operator does not respond: %w", err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the operator returned %s at %s", response.Status, url)
	}
	fmt.Fprintf(stdout, "the operator responds at %s\n", url)
	return nil
}
