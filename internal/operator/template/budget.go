package template

import (
	"errors"
	"fmt"
	"text/template/parse"
	"time"
)

const (
	// maxTime is the CPU time of one Render. It is checked before each action, function call and iteration.
	// Existing templates may need 2 seconds. The rest pays for the memory checks.
	maxTime = 4 * time.Second
	// maxQuickTime is the CPU time after which a Render waits for its namespace's turn. A tenant's slow templates then share one core.
	maxQuickTime = 250 * time.Millisecond

	maxIterations  = 10_000  // iterations of all loops
	maxCopiedBytes = 8 << 20 // bytes of all lists and maps that the templates copy
	maxCalls       = 2000    // calls of other templates
	// maxNesting bounds the stack. It counts the blocks around an action, in its template and in the callers.
	maxNesting = 12_000
	// rangeNesting is a loop's weight in maxNesting. After an error, nested loops take quadratic time to unwind.
	rangeNesting = 24

	tickName = "__turn" // called at the start of every loop body
	callName = "__call" // called at the start of every template
	stepName = "__step" // called before every action
	nestName = "__nest" // called before and after every template call
)

var errTooDeep = errors.New("blocks and calls of templates are nested too deeply")

var errTooSlow = fmt.Errorf("rendering takes longer than %s of CPU time: simplify the templates, or split them across resources", maxTime)

type stopwatch interface {
	Exceeds(limit time.Duration) bool
}

// budget tracks the resource limits of one Render.
type budget struct {
	cpu         stopwatch
	iterations  int
	calls       int
	nesting     int
	written     int
	copiedBytes int
	memory      memoryAccount

	slot      chan struct{} // largeRender
	holdsSlot bool
	holdsTurn bool // in namespaceTurns
	namespace string

	blockingSince time.Time // when another namespace began to wait for the slot
}

// chargeTime fails if no time is left. It may wait for the namespace's turn.
func (b *budget) chargeTime() error {
	isQuick := !b.holdsTurn && !b.cpu.Exceeds(maxQuickTime)
	if isQuick {
		return nil
	}
	if b.cpu.Exceeds(maxTime) {
		return errTooSlow
	}

	b.acquireTurn()
	return b.chargeBlocking()
}

func (b *budget) chargeStep() (string, error) { return "", b.chargeTime() }

func (b *budget) chargeIteration() (string, error) {
	b.iterations++
	if b.iterations > maxIterations {
		return "", fmt.Errorf("loops exceed %d iterations", maxIterations)
	}
	return b.chargeStep()
}

func (b *budget) chargeCall() (string, error) {
	b.calls++
	if b.calls > maxCalls {
		return "", fmt.Errorf("templates call other templates more than %d times", maxCalls)
	}
	return b.chargeStep()
}

func (b *budget) chargeNesting(levels int) (string, error) {
	b.nesting += levels
	if b.nesting > maxNesting {
		return "", errTooDeep
	}
	return "", nil
}

// instrumentTemplate instruments a template to charge its calls, iterations and actions to the budget.
func instrumentTemplate(root *parse.ListNode) error {
	err := instrumentList(root, 0, parseBudgetCall(tickName), parseBudgetCall(stepName))
	root.Nodes = append([]parse.Node{parseBudgetCall(callName)}, root.Nodes...)
	return err
}

// instrumentList inserts step before each action of list, and tick at the start of each loop body, recursively.
// A {{template}} action gets calls that track its nesting instead of step. An action that prints also gets insertPrint.
func instrumentList(list *parse.ListNode, nesting int, tick, step parse.Node) error {
	if list == nil {
		return nil
	}
	if nesting > maxNesting {
		return errTooDeep
	}

	guarded := make([]parse.Node, 0, 2*len(list.Nodes))
	for _, node := range list.Nodes {
		var branch parse.BranchNode
		inner := nesting + 1
		switch n := node.(type) {
		case *parse.TextNode:
			guarded = append(guarded, node)
			continue
		case *parse.TemplateNode:
			enter := parseBudgetCall(fmt.Sprint(nestName, " ", nesting))
			leave := parseBudgetCall(fmt.Sprint(nestName, " ", -nesting))
			guarded = append(guarded, enter, node, leave)
			continue
		case *parse.ActionNode:
			insertPrint(n)
		case *parse.RangeNode:
			branch = n.BranchNode
			inner = nesting + rangeNesting
		case *parse.IfNode:
			branch = n.BranchNode
		case *parse.WithNode:
			branch = n.BranchNode
		}

		for _, body := range []*parse.ListNode{branch.List, branch.ElseList} {
			if err := instrumentList(body, inner, tick, step); err != nil {
				return err
			}
		}

		if node.Type() == parse.NodeRange {
			branch.List.Nodes = append([]parse.Node{tick}, branch.List.Nodes...)
		}
		guarded = append(guarded, step, node)
	}

	list.Nodes = guarded
	return nil
}

// parseBudgetCall parses a call of one of the budget's functions.
func parseBudgetCall(call string) parse.Node {
	tree := parse.New("count")
	tree.Mode = parse.SkipFuncCheck
	if _, err := tree.Parse("{{"+call+"}}", "", "", map[string]*parse.Tree{}); err != nil {
		panic(err) // call is never user input
	}
	return tree.Root.Nodes[0]
}
