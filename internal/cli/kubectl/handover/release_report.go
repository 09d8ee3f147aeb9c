package handover

import (
	"fmt"
	"text/tabwriter"
)

func (run *releaseRun) printPlan(all []*release) {
	fmt.Fprintf(run.Stdout, "Cluster: %s\n", run.cluster.host)

	leaving := having(all, proceed)
	if len(leaving) > 0 {
		table := tabwriter.NewWriter(run.Stdout, 0, 0, 3, ' ', 0)
		fmt.Fprintln(table, "\nREMOVE\tKEEP")
		for _, r := range leaving {
			fmt.Fprintf(table, "%s\t%s\n", r.name(), r.describeTargets())
		}
		_ = table.Flush() // like the other writes to Stdout
	}

	printReasons(run.Stdout, "Skipped:", all, skipped)
	printReasons(run.Stdout, "Skipped unless you name it, as in `release -n NAMESPACE NAME`:", all, doubtful)
	printReasons(run.Stdout, "Stopped:", all, stopped)
	printPlanEnd(run.Stdout, run.Options, "release", len(leaving))
}

// printResult reports on the releases that were attempted.
func (run *releaseRun) printResult(all, attempted []*release) {
	printReasons(run.Stdout, "Stopped:", attempted, stopped)
	printTotal(run.Stdout, all, "same UID, same bytes, no owner")

	var manifests []string
	for _, r := range having(attempted, proceed) {
		manifests = append(manifests, withTracker(r.name(), trackerOf(r.resource)))
	}
	printSection(run.Stdout, "Remove these manifests from Git:", manifests)

	if len(manifests) > 0 {
		fmt.Fprintln(run.Stdout, "\nThe server still has the values. Nothing updates these Secrets now, or creates them in a new cluster.")
	}
}

func (r *release) describeTargets() string {
	if len(r.targets) == 0 {
		return "(it has no Secret)"
	}

	var names []string
	for _, target := range r.targets {
		names = append(names, describe(target))
	}
	return abbreviate(names)
}
