package metrics

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// maxSamples limits the lines for one timer in one flush. Above it, lines carry a sample rate.
const maxSamples = 200

// statsdEncoder converts a Registry's changes since the last call into StatsD lines. Requests touch only the Registry.
type statsdEncoder struct {
	registry    *Registry
	sink        Sink
	lastCounts  map[*Counter]int64
	lastBuckets map[*Summary]*[ranges]uint64
}

func newStatsdEncoder(r *Registry, sink Sink) *statsdEncoder {
	return &statsdEncoder{r, sink, map[*Counter]int64{}, map[*Summary]*[ranges]uint64{}}
}

// takeChanges returns a line for each counter that has grown, and for each new sample of a timer.
func (e *statsdEncoder) takeChanges() (lines []string) {
	for _, s := range e.registry.allSeries() {
		name := e.registry.options.Prefix + "." + s.name
		if s.counter == nil {
			lines = append(lines, e.samples(name, s)...)
			continue
		}

		total := s.counter.Value()
		if delta := total - e.lastCounts[s.counter]; delta != 0 {
			lines = append(lines, e.line(name, s.labels, strconv.FormatInt(delta, 10)+"|c"))
			e.lastCounts[s.counter] = total
		}
	}
	return lines
}

// samples reports each duration as the midpoint of its range. If there are too many, it picks evenly spaced ranks, which preserves the
// quantiles.
func (e *statsdEncoder) samples(name string, s *series) (lines []string) {
	if e.lastBuckets[s.summary] == nil {
		e.lastBuckets[s.summary] = new([ranges]uint64)
	}
	before := e.lastBuckets[s.summary]
	current, _, _ := s.summary.totals()

	var fresh [ranges]uint64
	var total uint64
	for i := range current {
		fresh[i] = uint64(uint32(current[i] - before[i])) // the shards wrap at 32 bits
		total += fresh[i]
	}
	*before = current

	step := max(1, (total+maxSamples-1)/maxSamples) // samples for each line, rounded up
	rate := ""
	if step > 1 {
		rate = "|@" + formatValue(math.Floor(1e9/float64(step))/1e9) // rounded down: some receivers truncate 1/rate
	}

	next := step / 2 // the rank of the next sample to report
	var seen uint64
	for i, n := range fresh {
		seen += n
		for ; next < seen; next += step {
			lines = append(lines, e.line(name, s.labels, formatValue(milliseconds(middle(i)))+"|ms"+rate))
		}
	}
	return lines
}

func (e *statsdEncoder) gauges() (lines []string) {
	o := e.registry.options
	if e.sink.Dog && o.HostInName { // Datadog's agent adds the host as a tag
		o.Host = ""
	}
	if !e.sink.Dog && o.Host == "" { // without a host in the name, nodes would overwrite each other's gauges
		o.Host, o.HostInName = o.StatsdHost, true
	}

	for _, g := range e.registry.allGauges(&o) {
		if math.IsNaN(g.value) || math.IsInf(g.value, 0) {
			continue
		}
		if g.value < 0 && !e.sink.Dog { // StatsD treats a signed value as a delta
			lines = append(lines, e.line(g.name, g.labels, "0|g"))
		}
		lines = append(lines, e.line(g.name, g.labels, formatValue(g.value)+"|g"))
	}
	return lines
}

// line formats one metric. DogStatsD gets labels as tags. StatsD has no tags, so their values extend the name, as in Vault.
func (e *statsdEncoder) line(name string, labels []Label, value string) string {
	if !e.sink.Dog {
		for _, l := range labels {
			name += "." + l.Value
		}
		return escape(name, ":") + ":" + value
	}

	tags := slices.Clone(e.registry.options.Tags)
	for _, l := range labels {
		tags = append(tags, strings.TrimSuffix(l.Name+":"+l.Value, ":"))
	}
	for i := range tags {
		tags[i] = escape(tags[i], "")
	}

	if len(tags) > 0 {
		value += "|#" + strings.Join(tags, ",")
	}
	return escape(name, ":") + ":" + value
}

// escape replaces the protocol's separators and those in also, so that a user-chosen mount or quota name cannot forge lines.
func escape(s, also string) string {
	return strings.Map(func(r rune) rune {
		if r <= ' ' || strings.ContainsRune("|@#,", r) || strings.ContainsRune(also, r) {
			return '_'
		}
		return r
	}, s)
}

func formatValue(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
