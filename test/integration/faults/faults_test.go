//go:build faults

// Package faults makes real services fail at every step of issuing, revoking and rotating, beside real servers.
// Afterwards no user may outlive its lease by more than the retry delay, and every stored password must work.
//
// Timeouts and retries take their real time. So all trials run at once, each with its own mount, accounts and proxy.
// To repeat one trial: -run 'TestFaults/redis/revoke/hangs_at_2$'.
package faults

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// outage is longer than the first retry delay, so that a background attempt fails too.
const outage = 15 * time.Second

// fault is one way in which a service fails.
type fault struct {
	inject func(*trial, *connection) // runs before a step
	end    func(*trial)              // runs when the request has returned; nil: the fault ends at once
}

func allFaults() map[string]fault {
	return map[string]fault{
		"refuses": {
			inject: func(tr *trial, _ *connection) { tr.allow(false) },
			end: func(tr *trial) {
				if tr.operation.rotatesRole {
					tr.eventually(tr.clientCanLogIn)
				}
				tr.allow(true)
			},
		},
		"hangs": {inject: func(tr *trial, _ *connection) { tr.proxy.set(&tr.proxy.hung) }},
		// The service applies the step, and nothing after it. The server does not learn the result.
		"half applies": {inject: func(_ *trial, c *connection) { c.loseResponse.Store(true) }},
		"comes back later": {
			inject: func(tr *trial, _ *connection) { tr.proxy.set(&tr.proxy.down) },
			end:    func(*trial) { <-time.After(outage) },
		},
		// One connection hangs and the others work. Its step arrives after the server has finished without it.
		"applies late": {
			inject: func(_ *trial, c *connection) { c.hung.Store(true) },
			end: func(tr *trial) {
				if tr.operation.check(tr); tr.before != "" && tr.operation.rotatesRole {
					tr.write(tr.rotateRole, nil) // so that the late password is an old one
				}
			},
		},
	}
}

func TestFaults(t *testing.T) {
	s := newSuite(t)
	var wg sync.WaitGroup
	for name, start := range map[string]func(*testing.T, *suite) service{
		"postgresql": startPostgres, "mariadb": startMariaDB, "mariadb with statements": startMariaDBWithStatements, "redis": startRedis,
		"ldap": startLDAP("0"), "ldap with history": startLDAP("5"), "kubernetes": startKubernetes, "plugin": startPlugin,
	} {
		wg.Go(func() { t.Run(name, func(t *testing.T) { testService(t, s, start(t, s)) }) })
	}
	wg.Wait()
}

func testService(t *testing.T, s *suite, svc service) {
	var wg sync.WaitGroup
	for name, op := range allOperations() {
		if slices.Contains(svc.operations, name) {
			wg.Go(func() { t.Run(name, func(t *testing.T) { testOperation(t, s.startServer(t, svc), svc, op) }) })
		}
	}
	wg.Wait()
}

// testOperation counts the steps of op, and then injects each fault at each step.
func testOperation(t *testing.T, s server, svc service, op operation) {
	tr := newTrial(t, s, svc, op)
	steps := tr.run(fault{}, 0)
	if tr.err != nil || steps < 2 {
		t.Fatalf("without a fault: %d steps, %v", steps, tr.err)
	}
	// A new mount makes every transaction in flight run again, so all trials mount before any starts.
	var mounting, all sync.WaitGroup
	mounting.Add(steps * len(allFaults()))
	for name, f := range allFaults() {
		all.Go(func() {
			var trials sync.WaitGroup
			var ran, disturbed atomic.Int64
			for step := 1; step <= steps; step++ {
				trials.Go(func() {
					mounted := sync.OnceFunc(mounting.Done)
					defer mounted() // the trial has failed, or -run does not select it
					t.Run(fmt.Sprint(name, " at ", step), func(t *testing.T) {
						ran.Add(1)
						tr := newTrial(t, s, svc, op)
						mounted()
						mounting.Wait()
						if tr.run(f, step); tr.err != nil || tr.delayed {
							disturbed.Add(1)
						}
					})
				})
			}
			trials.Wait()
			if ran.Load() == int64(steps) && disturbed.Load() == 0 {
				t.Errorf("%s: no request failed or was delayed, so the fault has no effect", name)
			}
		})
	}
	all.Wait()
}
