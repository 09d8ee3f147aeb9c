// Command namespaces measures the cost of creating a namespace in a three-node cluster with 500, 2,000 and 10,000 namespaces.
//
//	go run ./test/bench/namespaces
//	go run ./test/bench/namespaces -bin OTHER/bin -max 2000
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"slices"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

func main() {
	bin := flag.String("bin", "", "directory of the server binary; the default is to build it")
	limit := flag.Int("max", 10_000, "number of namespaces to stop at")
	flag.Parse()
	if err := run(*bin, *limit); err != nil {
		log.Fatal(err)
	}
}

func run(bin string, limit int) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	dir, err := os.MkdirTemp("", "namespaces")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	c, err := cluster.Start(ctx, dir, cluster.Options{Nodes: 3, BinDir: bin, Patience: 5})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Stop()) }()
	if err := c.Ready(ctx); err != nil {
		return err
	}
	return measure(ctx, c, limit)
}

func measure(ctx context.Context, c *cluster.Cluster, limit int) error {
	active, err := c.Nodes[0].Client(c.Keys.Root)
	if err != nil {
		return err
	}
	standby, err := c.Nodes[1].Client(c.Keys.Root)
	if err != nil {
		return err
	}
	// This makes the active node poll the members now, and learn that they support the namespace log.
	if _, err := active.Sys().HAStatusWithContext(ctx); err != nil {
		return err
	}
	requests := []func(path string) error{
		func(path string) error { _, err := active.Logical().WriteWithContext(ctx, path, nil); return err },
		func(path string) error { _, err := active.Logical().ReadWithContext(ctx, path); return err },
		func(path string) error { _, err := standby.Logical().ReadWithContext(ctx, path); return err },
		func(path string) error {
			_, err := active.Logical().WriteWithContext(ctx, "cubbyhole/control", map[string]any{"v": path})
			return err
		},
	}
	fmt.Print("Mean (median, maximum) in ms.\n\n| namespaces | create | next read, active | next read, standby | control: write a secret |\n|---:|---:|---:|---:|---:|\n")
	times := make([][]time.Duration, len(requests))
	for count := 1; count <= limit; count++ {
		for i, request := range requests {
			start := time.Now()
			if err := request(fmt.Sprint("sys/namespaces/team-", count)); err != nil {
				return err
			}
			times[i] = append(times[i], time.Since(start))
		}
		if count == 500 || count == 2000 || count == limit {
			fmt.Printf("| %d |", count)
			for _, all := range times {
				fmt.Printf(" %s |", summarize(all[count*3/4:])) // the last quarter includes about two compactions
			}
			fmt.Println()
		}
	}
	return nil
}

func summarize(times []time.Duration) string {
	var sum time.Duration
	for _, d := range times {
		sum += d
	}
	median := slices.Sorted(slices.Values(times))[len(times)/2]
	return fmt.Sprintf("%.2f (%.2f, %.0f)", sum.Seconds()*1000/float64(len(times)), median.Seconds()*1000, slices.Max(times).Seconds()*1000)
}
