package template

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"time"
	"weak"

	"github.com/strongroom/strongroom/internal/templatelimit"
)

const (
	maxRetained = 64 << 20 // bytes of the function results that one Render holds at once
	maxShared   = 2 << 20  // a Render that is charged more must acquire largeRender
	minTracked  = 1 << 10  // a smaller allocation is never refunded, because tracking it costs too much
	stringBytes = 16       // of a string's header
)

// chargeResult accounts for a function's result. Time spent waiting for the slot extends the deadline.
func (b *budget) chargeResult(result any) (any, error) {
	result, err := b.memory.charge(result)
	if err == nil && b.memory.used > maxShared && b.slot != nil && !b.holdsSlot {
		start := time.Now()
		slotTurns.lock(b.namespace)
		b.slot <- struct{}{}
		b.holdsSlot, b.deadline = true, b.deadline.Add(time.Since(start))
	}
	return result, err
}

func (b *budget) release() {
	if b.holdsSlot {
		<-b.slot
		slotTurns.unlock(b.namespace)
	}
}

// memoryAccount accounts for function results. Variables can retain every result, but a loop that appends to a string retains only the last.
// text/template does not expose which are live, so weak pointers ask the garbage collector.
type memoryAccount struct {
	used    int
	tracked []allocation
}

type allocation struct {
	pointer weak.Pointer[byte]
	bytes   int
}

// charge fails if the live results are too large. It copies strings and string lists, because a substring would pin its whole parent in
// memory. Other results are never refunded.
func (m *memoryAccount) charge(result any) (any, error) {
	switch v := result.(type) {
	case string:
		v = strings.Clone(v)
		m.track(v, len(v))
		result = v
	case []string:
		joined, list := strings.Clone(strings.Join(v, "")), slices.Clone(v)
		m.track(joined, len(joined))
		m.track(list, len(list)*stringBytes)
		for i, element := range v {
			list[i], joined = joined[:len(element)], joined[len(element):]
		}
		result = list
	default:
		m.used += templatelimit.SizeOf(result).Memory()
	}
	if m.used > maxRetained {
		m.refund()
	}
	if m.used > maxRetained {
		runtime.GC()
		m.refund()
	}
	if m.used > maxRetained {
		return nil, fmt.Errorf("the strings, lists and maps that the templates hold exceed %d MiB in total: use fewer variables, and call fromJson outside of loops", maxRetained>>20)
	}
	return result, nil
}

// track charges for a newly allocated string or slice.
func (m *memoryAccount) track(value any, bytes int) {
	m.used += bytes + stringBytes
	if bytes >= minTracked {
		m.tracked = append(m.tracked, allocation{weak.Make((*byte)(reflect.ValueOf(value).UnsafePointer())), bytes})
	}
}

// refund credits the allocations that the garbage collector has freed.
func (m *memoryAccount) refund() {
	m.tracked = slices.DeleteFunc(m.tracked, func(a allocation) bool {
		freed := a.pointer.Value() == nil
		if freed {
			m.used -= a.bytes
		}
		return freed
	})
}
