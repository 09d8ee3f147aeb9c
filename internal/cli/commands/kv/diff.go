package kv

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func diffCommand() *cli.Command {
	return &cli.Command{
		Name: "diff", Synopsis: "Compare two secrets or folders", Activity: "Comparing", Status: cli.StatusEarly,
		Usage: "[options] SOURCE TARGET", Min: 2, Max: 2, Output: cli.Formatted, Compares: true,
		Help: `
Lists the keys that are only in SOURCE (-), only in TARGET (+), or different (~). It compares the current versions,
without their metadata. Types matter: 1 differs from "1". A deleted secret is treated as missing.

    $ {cmd} -recursive secret/dev/ secret/prod/

The exit code is 0 for no differences, 1 for differences, and 2 for any error, including a missing SOURCE or TARGET.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var d kvDiff
			d.declare(f)
			f.BoolVar(&d.showValues, "values", false, "Also print the values that differ, as JSON. This reveals secrets.")
			return cli.Request(d.run).Action()
		},
	}
}

type kvDiff struct {
	kvPair
	showValues bool
}

// kvChange says how a secret or key differs, going from the source to the target.
type kvChange string

const (
	kvAdded   kvChange = "added"
	kvRemoved kvChange = "removed"
	kvChanged kvChange = "changed"
)

func classifyChange(inSource, inTarget bool) kvChange {
	switch {
	case !inSource:
		return kvAdded
	case !inTarget:
		return kvRemoved
	}
	return kvChanged
}

type secretDifference struct {
	Source string          `json:"source"`
	Target string          `json:"target"`
	Change kvChange        `json:"change"`
	Keys   []keyDifference `json:"keys"`
}

// keyDifference has values only with -values. They are pointers, because null is a value.
type keyDifference struct {
	Key    string   `json:"key"`
	Change kvChange `json:"change"`
	Source *any     `json:"source_value,omitempty"`
	Target *any     `json:"target_value,omitempty"`
}

func (d *kvDiff) run(ctx context.Context, c *cli.Call, client *api.Client) error {
	if err := d.resolve(ctx, c, client); err != nil {
		return err
	}
	tree, err := d.listBoth(ctx)
	if err != nil {
		return err
	}

	differences := []*secretDifference{}
	failures := tree.Unlisted
	compared := 0
	compare := func(name string) (*secretDifference, error) { return d.compare(ctx, name) }
	err = forEachPath(ctx, tree.Names, compare, func(difference *secretDifference, err error) {
		compared++
		c.StatusLine.Set(fmt.Sprintf("Comparing: %d of %d", compared, len(tree.Names)))
		if err != nil {
			failures = append(failures, err)
		} else if difference != nil {
			differences = append(differences, difference)
		}
	})
	if err != nil {
		return err
	}
	if !d.recursive && len(failures) > 0 {
		return cli.APIError("Error", failures[0])
	}

	if err := c.Print(differences, func() string { return differencesText(differences, c.ReportName, c.OutPainter()) }); err != nil {
		return err
	}
	if err := reportPathErrors(c, failures); err != nil {
		return err
	}
	if len(differences) > 0 {
		return cli.Silent(cli.ExitDifferent)
	}
	return nil
}

func (d *kvDiff) listBoth(ctx context.Context) (cli.KVTree, error) {
	if !d.recursive {
		return cli.KVTree{Names: []string{""}}, nil
	}

	source, err := d.listArgument(ctx, d.call.Args[0], d.source)
	if err != nil {
		return cli.KVTree{}, err
	}
	target, err := d.listArgument(ctx, d.call.Args[1], d.target)
	if err != nil {
		return cli.KVTree{}, err
	}
	return cli.KVTree{Names: sortedUnion(source.Names, target.Names), Unlisted: slices.Concat(source.Unlisted, target.Unlisted)}, nil
}

func sortedUnion(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

// compare returns nil for equal secrets. It always reads both, because a name may be missing from a listing that was denied.
func (d *kvDiff) compare(ctx context.Context, name string) (*secretDifference, error) {
	source, err := d.readArgument(ctx, d.source.Child(name))
	if err != nil {
		return nil, err
	}
	target, err := d.readArgument(ctx, d.target.Child(name))
	if err != nil {
		return nil, err
	}
	if source.hasDataOf(target) {
		return nil, nil
	}

	return &secretDifference{
		Source: d.source.Child(name).Name(),
		Target: d.target.Child(name).Name(),
		Change: classifyChange(source.exists(), target.exists()),
		Keys:   d.compareKeys(source.data, target.data),
	}, nil
}

func (d *kvDiff) compareKeys(source, target map[string]any) []keyDifference {
	differences := []keyDifference{}
	for _, key := range sortedUnion(cli.SortedKeys(source), cli.SortedKeys(target)) {
		sourceValue, inSource := source[key]
		targetValue, inTarget := target[key]
		if inSource && inTarget && equalValues(sourceValue, targetValue) {
			continue
		}

		difference := keyDifference{Key: key, Change: classifyChange(inSource, inTarget)}
		if d.showValues && inSource {
			difference.Source = &sourceValue
		}
		if d.showValues && inTarget {
			difference.Target = &targetValue
		}
		differences = append(differences, difference)
	}
	return differences
}

func differencesText(differences []*secretDifference, format cli.NameFormat, painter cli.Painter) string {
	signs := map[kvChange]string{kvAdded: "+", kvRemoved: "-", kvChanged: "~"}
	colours := map[kvChange]cli.Colour{kvAdded: cli.Green, kvRemoved: cli.Red, kvChanged: cli.Yellow}

	var lines cli.Lines
	paintLast := func(change kvChange) { lines[len(lines)-1] = painter.Paint(colours[change], lines[len(lines)-1]) }
	for _, secret := range differences {
		source, target := format(secret.Source), format(secret.Target)
		switch secret.Change {
		case kvAdded:
			lines.Add("Only in the target: %s", target)
			paintLast(kvAdded)
		case kvRemoved:
			lines.Add("Only in the source: %s", source)
			paintLast(kvRemoved)
		default:
			lines.Add("%s and %s differ", source, target)
		}

		for _, key := range secret.Keys {
			lines.Add("  %s %s%s", signs[key.Change], format(key.Key), key.valuesText())
			paintLast(key.Change)
		}
	}
	return lines.String()
}

func (k keyDifference) valuesText() string {
	var values []string
	for _, value := range []*any{k.Source, k.Target} {
		if value == nil {
			continue
		}

		var text strings.Builder
		encoder := json.NewEncoder(&text)
		encoder.SetEscapeHTML(false)
		_ = encoder.Encode(value) // it was decoded from JSON
		values = append(values, strings.TrimSpace(text.String()))
	}

	if len(values) == 0 {
		return ""
	}
	return ": " + strings.Join(values, " -> ")
}
