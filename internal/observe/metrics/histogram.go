package metrics

// Histogram counts durations by the ranges of a Summary, and omits empty ranges.
// Unlike quantiles, the histograms of several nodes can be added up.
// Nodes send them to each other, so the ranges are a wire format (docs/format/cluster.md).
type Histogram map[int]uint64

// Drain returns and resets the counts of s. Do not use it on a Summary that belongs to a Registry.
func (s *Summary) Drain() Histogram {
	h := Histogram{}
	for i := range s.parts {
		for j := range ranges {
			if n := s.parts[i].counts[j].Swap(0); n > 0 {
				h[j] += uint64(n)
			}
		}
	}
	return h
}

func (h Histogram) Count() (total uint64) {
	for _, n := range h {
		total += n
	}
	return total
}

// Percentiles returns the median and the 99th percentile in milliseconds, or NaN if h is empty.
func (h Histogram) Percentiles() (p50, p99 float64) {
	var counts [ranges]uint64
	for i, n := range h {
		counts[min(max(i, 0), ranges-1)] += n // the index may come from another node
	}
	q := quantiles(counts)
	return q[0.5], q[0.99]
}
