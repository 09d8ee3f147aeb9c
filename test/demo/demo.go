package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// demo is what has been made so far.
type demo struct {
	shell
	exit   bool   // end after the last step
	choose choice // of a Kubernetes

	root   string // of the repository
	binDir string // with vault and the operator

	preparation *preparation
	kube        kubernetes

	servers  *cluster.Cluster
	operator *cluster.Process
	keys     []string // unseal keys
	token    string   // the root token
}

// onServer is a step of a server's shell.
func (d *demo) onServer(n *cluster.Node, text string) step {
	return step{where: n.Name, text: text, env: n.Env()}
}

// here is a step of the workstation's shell.
func (d *demo) here(text string) step {
	return step{where: "workstation", text: text, env: d.kube.env()}
}

// build compiles the server, and leaves the rest to be compiled behind the first steps.
func (d *demo) build(ctx context.Context) (err error) {
	d.printf("%s\n", d.paint(bold, "Strongroom: the production guide, step by step, on real parts"))
	if d.root, err = gobuild.Root(); err != nil {
		return err
	}
	if _, err := givenConfig(); err != nil {
		return err
	}
	if d.dir, err = os.MkdirTemp("", "strongroom-demo-"); err != nil {
		return err
	}
	d.begin("Build the server")
	err = d.during("strongroom", "compiling; a minute or two when nothing is cached", func() (string, error) {
		d.binDir, err = cluster.BuildServer(ctx, d.screen)
		return "server and command line", err
	})
	if err == nil {
		d.prepare(ctx)
	}
	return err
}

func (d *demo) startServers(ctx context.Context) (err error) {
	d.begin("Start three servers, with Raft storage")
	err = d.during("servers", "starting", func() (string, error) {
		d.servers, err = cluster.Start(ctx, filepath.Join(d.dir, "servers"), cluster.Options{
			Nodes: 3, Ports: []int{8200, 8210, 8220}, Config: "ui = true", BinDir: d.binDir,
		})
		return "three processes, sealed and empty", err
	})
	if err != nil {
		return err
	}
	for _, n := range d.servers.Nodes {
		d.fact(n.Name, "%s", n.Addr)
	}
	d.fact("logs", "%s", d.servers.Logs)
	d.gap()
	d.note("What follows are the guide's commands. In a cluster they run in the pods, by kubectl exec; here a name\n" +
		"before the $ says which server they talk to. They run in " + d.dir + ".")
	return nil
}

// close ends and removes everything, in an order that lets each part go in
// peace. After a failure, which an interrupt is not, the files stay, for their logs.
func (d *demo) close(ctx context.Context, failure error) error {
	if d.dir == "" {
		return nil
	}
	d.printf("\n%s\n", d.paint(dim, "Stopping and cleaning up …"))
	interrupted := ctx.Err() != nil
	if d.preparation != nil {
		d.preparation.abandon()
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Minute)
	defer cancel()
	var errs []error
	if d.operator != nil {
		errs = append(errs, d.operator.Stop())
	}
	if d.kube != nil {
		errs = append(errs, d.kube.close(ctx))
	}
	if d.servers != nil {
		errs = append(errs, d.servers.Stop())
	}
	if failure != nil && !interrupted && os.Remove(d.dir) != nil { // it has files
		d.printf("The logs stay in %s\n", d.dir)
		return errors.Join(errs...)
	}
	return errors.Join(append(errs, os.RemoveAll(d.dir))...)
}
