package mask

// Matcher finds a set of secrets with the Aho-Corasick algorithm. Writers may share it.
type Matcher struct {
	root       state
	firstBytes [256]*state // the root's children, indexed because most bytes of a stream are looked up here
}

// state is a node of the patterns' trie. It represents a prefix of a pattern.
type state struct {
	child, sibling *state
	fallback       *state // the longest proper suffix that is also in the trie
	matched        int32  // length of the longest suffix that is a pattern
	undecided      int32  // length of the longest suffix that more bytes could extend to a pattern
	label          byte
}

// NewMatcher returns a Matcher for secrets, their lines, the values nested in JSON secrets, and their JSON-escaped forms.
func NewMatcher(secrets []string) *Matcher {
	patterns := patternSet{}
	for _, secret := range secrets {
		patterns.addSecret(secret)
	}
	return compile(patterns)
}

func compile(patterns patternSet) *Matcher {
	m := &Matcher{}
	for pattern := range patterns {
		m.insert(pattern)
	}

	var queue []*state
	for s := m.root.child; s != nil; s = s.sibling {
		m.firstBytes[s.label] = s
		s.fallback = &m.root
		queue = append(queue, s)
	}

	// Breadth first, because a state inherits from its fallback, which is shorter.
	for ; len(queue) > 0; queue = queue[1:] {
		parent := queue[0]
		for s := parent.child; s != nil; s = s.sibling {
			s.fallback = m.next(parent.fallback, s.label)
			s.matched = max(s.matched, s.fallback.matched)
			s.undecided = max(s.undecided, s.fallback.undecided)
			queue = append(queue, s)
		}
	}
	return m
}

func (m *Matcher) insert(pattern string) {
	s := &m.root
	for depth, b := range []byte(pattern) {
		s.undecided = int32(depth)
		child := s.findChild(b)
		if child == nil {
			child = &state{label: b, sibling: s.child}
			s.child = child
		}
		s = child
	}
	s.matched = int32(len(pattern))
}

// next returns the state after reading b in state s.
func (m *Matcher) next(s *state, b byte) *state {
	for ; s != &m.root; s = s.fallback {
		if child := s.findChild(b); child != nil {
			return child
		}
	}

	if child := m.firstBytes[b]; child != nil {
		return child
	}
	return &m.root
}

func (s *state) findChild(label byte) *state {
	child := s.child
	for child != nil && child.label != label {
		child = child.sibling
	}
	return child
}
