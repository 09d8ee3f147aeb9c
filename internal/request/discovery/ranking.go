package discovery

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/usertext/spelling"
)

// How well the last segment of a name matches the query, best first.
const (
	equalsWord = iota
	startsWithWord
	containsWord
	matchesElsewhere
	typoInName
	typoElsewhere
	ranks
)

// ranking keeps the best matches of a query, in bounded memory.
type ranking struct {
	words  []string
	limit  int
	total  int
	byRank [ranks][]Item
}

func newRanking(query string, limit int) *ranking {
	return &ranking{words: strings.Fields(strings.ToLower(query)), limit: limit}
}

// collector returns a callback that ranks the names of s.
func (r *ranking) collector(s source) func(name string) {
	base := strings.ToLower(s.mount.Entry.Path)
	if s.collection.path != "" {
		base += s.collection.path + "/"
	}

	return func(name string) {
		item := s.collection.item(s.mount, name)
		rank, ok := r.rank(base+strings.ToLower(name), strings.ToLower(item.Kind))
		if !ok {
			return
		}

		if rank < typoInName { // matches with typos are only suggestions
			r.total++
		}
		if len(r.byRank[rank]) < r.limit {
			item.Name = strings.Clone(name)
			r.byRank[rank] = append(r.byRank[rank], item)
		}
	}
}

func (r *ranking) rank(path, kind string) (rank int, ok bool) {
	rank = matchesElsewhere
	for _, word := range r.words {
		if !inPathOrKind(word, path, kind) {
			return r.rankWithTypos(path, kind)
		}

		switch name, wanted := lastSegment(path), lastSegment(word); {
		case name == wanted:
			rank = equalsWord
		case strings.HasPrefix(name, wanted):
			rank = min(rank, startsWithWord)
		case strings.Contains(name, wanted):
			rank = min(rank, containsWord)
		}
	}
	return rank, true
}

func inPathOrKind(word, path, kind string) bool {
	return strings.Contains(path, word) || strings.Contains(" "+kind+" ", " "+word+" ") // in kind, only as a whole word
}

// rankWithTypos allows one typo in each word. It matches nothing once a name has matched without typos.
func (r *ranking) rankWithTypos(path, kind string) (rank int, ok bool) {
	if r.total > 0 {
		return 0, false
	}

	rank = typoElsewhere
	for _, word := range r.words {
		isExact := strings.Contains(path, word) || word == kind
		matches := isExact || spelling.MatchesWithTypo(path, word) || spelling.MatchesWithTypo(kind, word)
		if !matches {
			return 0, false
		}

		if spelling.MatchesWithTypo(lastSegment(path), lastSegment(word)) {
			rank = typoInName
		}
	}
	return rank, true
}

func lastSegment(path string) string {
	path = strings.TrimSuffix(path, "/")
	return path[strings.LastIndexByte(path, '/')+1:]
}

func (r *ranking) results() SearchResults {
	if r.total == 0 {
		return SearchResults{Results: []Item{}, Similar: r.best(r.byRank[typoInName:])}
	}
	return SearchResults{Results: r.best(r.byRank[:typoInName]), Total: r.total}
}

func (r *ranking) best(byRank [][]Item) []Item {
	all := slices.Concat(byRank...)
	return all[:min(len(all), r.limit)]
}
