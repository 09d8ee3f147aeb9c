package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// compareReports measures the memory of an operator that reports workloads, and of one that reports nothing.
func (b *bench) compareReports(ctx context.Context) error {
	fmt.Fprintln(b.log, "bench: creating Deployments")
	if err := each(ctx, b.workloads, 8, b.createDeployment); err != nil {
		return err
	}

	without, err := b.restartAndMeasure(ctx, false)
	if err != nil {
		return err
	}
	with, err := b.restartAndMeasure(ctx, true)
	if err != nil {
		return err
	}

	b.row(fmt.Sprintf("peak memory with reports of %d workloads, and without reports", b.workloads),
		fmt.Sprintf("%d and %d MiB: %.2f times", with>>10, without>>10, float64(with)/float64(without)), "< 1.2 times")
	return nil
}

// createDeployment also creates the pod, because this control plane has no controller for it. Each has 2 KB of variables.
func (b *bench) createDeployment(ctx context.Context, i int) error {
	container := corev1.Container{
		Name:    "app",
		Image:   "none",
		EnvFrom: []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{}}},
	}
	container.EnvFrom[0].SecretRef.Name = b.name(i % b.secrets)
	for n := range 30 {
		container.Env = append(container.Env, corev1.EnvVar{Name: fmt.Sprint("SETTING_", n), Value: strings.Repeat("x", 60)})
	}

	name, namespace := fmt.Sprint("workload-", i), b.namespace(i%b.secrets)
	labels := map[string]string{"app": name}
	spec := corev1.PodSpec{Containers: []corev1.Container{container}}
	deployment := &appsv1.Deployment{
		Namespace: namespace,
		Name:      name,
		Spec: appsv1.DeploymentSpec{
			Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: spec},
		},
	}
	if err := b.stage.Kube.Create(ctx, deployment); err != nil {
		return err
	}

	owner := metav1.NewControllerRef(deployment, appsv1.SchemeGroupVersion.WithKind("Deployment"))
	return b.stage.Kube.Create(ctx, &corev1.Pod{
		Namespace:       namespace,
		Name:            name,
		Labels:          labels,
		OwnerReferences: []metav1.OwnerReference{*owner},
		Spec:            spec,
	})
}

// restartAndMeasure returns the peak memory in KiB of a new operator, once it has read every secret.
func (b *bench) restartAndMeasure(ctx context.Context, reports bool) (int, error) {
	if err := b.stage.Operator.Stop(); err != nil {
		return 0, err
	}
	args := strings.Fields(b.args)
	if reports {
		args = append(args, "--report-as=bench")
	}
	if err := b.stage.StartOperator(args...); err != nil {
		return 0, err
	}

	// A new operator spreads its first reads over half a minute, and reports ten seconds later.
	if err := sleep(ctx, time.Minute); err != nil {
		return 0, err
	}
	if _, err := b.valid(ctx, 15*time.Minute); err != nil {
		return 0, err
	}
	if reports {
		if err := b.awaitReports(ctx); err != nil {
			return 0, err
		}
	}

	_, peak, err := b.resident()
	return peak, err
}

func (b *bench) awaitReports(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()

	return poll.Wait(ctx, func(ctx context.Context) error {
		n, err := b.countReported(ctx)
		if err == nil && n != b.workloads {
			return fmt.Errorf("%d of %d workloads are reported", n, b.workloads)
		}
		return err
	})
}

func (b *bench) countReported(ctx context.Context) (int, error) {
	response, err := b.stage.Root.Logical().ReadWithDataWithContext(ctx, "sys/kubernetes/consumers",
		map[string][]string{"search": {"/Deployment/"}, "limit": {"10000"}})
	if err != nil {
		return 0, err
	}
	encoded, err := json.Marshal(response.Data["resources"])
	return strings.Count(string(encoded), `"Deployment"`), err
}
