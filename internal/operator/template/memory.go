package template

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
	"weak"

	"github.com/strongroom/strongroom/internal/base/templatelimit"
)

const (
	maxRetained = 64 << 20 // bytes of the function results that one Render holds at once
	maxShared   = 2 << 20  // a Render that is charged more must acquire largeRender
	minTracked  = 1 << 10  // a smaller allocation is never refunded, because tracking it costs too much
	stringBytes = 16       // of a string's header

	// maxCollectionTime limits the garbage collections that one Render forces. It is separate from maxTime, because their cost
	// depends on the size of the operator's heap.
	maxCollectionTime = 10 * time.Second
)

// checkMemory fails if the live results are too large. It may wait for the slot.
func (b *budget) checkMemory() error {
	if err := b.memory.check(); err != nil {
		return err
	}

	if b.memory.used > maxShared {
		b.acquireSlot()
	}
	return nil
}

// allocatesResult reports whether a function always returns a new string of the exact size.
// The results of others must be copied, because a substring would pin its whole parent in memory.
func allocatesResult(function string) bool {
	switch function {
	case "print", "printf", "println", "cat", "join", "quote", "squote", "nindent", "b64enc", "b32enc":
		return true
	}
	return false
}

// isMostOfArgument reports whether s is a long substring of an argument that lacks only a few bytes, as after trim.
func isMostOfArgument(s string, arguments []reflect.Value) bool {
	const maxTrimmed = 64
	if len(s) < minTracked {
		return false
	}

	// A substring shares its parent's memory, so its first byte lies within the argument.
	start := reflect.ValueOf(s).Pointer()
	return slices.ContainsFunc(arguments, func(argument reflect.Value) bool {
		if argument.Kind() == reflect.Interface {
			argument = argument.Elem()
		}
		if argument.Kind() != reflect.String || argument.Len() > len(s)+maxTrimmed {
			return false
		}
		return argument.Pointer() <= start && start < argument.Pointer()+uintptr(argument.Len())
	})
}

// splitsArgument reports whether a call returns the parts of a string argument.
func splitsArgument(function string, arguments []reflect.Value) bool {
	splits := function == "split" || function == "splitList"
	return splits && arguments[1].Elem().Kind() == reflect.String
}

// joinCopy is strings.Join, but never returns an element itself.
func joinCopy(list []string, separator string) string {
	if len(list) == 1 {
		return strings.Clone(list[0])
	}
	return strings.Join(list, separator)
}

// memoryAccount accounts for function results.
// Variables can retain every result, but a loop that appends to a string retains only the last.
// text/template does not expose which are live, so weak pointers ask the garbage collector.
type memoryAccount struct {
	used           int
	tracked        []allocation
	collectionTime time.Duration
}

type allocation struct {
	pointer weak.Pointer[byte]
	bytes   int
}

// add charges for a function's result, and returns it or a copy. Only strings and string lists are ever refunded.
// The memory of an argument is not charged again: it is either input or an earlier result.
func (m *memoryAccount) add(function string, arguments []reflect.Value, result any) any {
	switch v := result.(type) {
	case string:
		if isMostOfArgument(v, arguments) {
			return result
		}
		if !allocatesResult(function) {
			v = strings.Clone(v)
		}
		m.track(v, len(v))
		return v

	case []string: // every function creates its list
		if cap(v) > len(v) { // drop the spare capacity
			v = append([]string{}, v...)
		}
		m.track(v, cap(v)*stringBytes)
		if !splitsArgument(function, arguments) {
			m.copyElements(v)
		}
		return v
	}

	m.used += templatelimit.SizeOf(result).Memory()
	return result
}

// copyElements moves the elements, which may be substrings, into one tracked allocation.
func (m *memoryAccount) copyElements(list []string) {
	joined := joinCopy(list, "")
	m.track(joined, len(joined))
	for i, element := range list {
		list[i] = joined[:len(element)]
		joined = joined[len(element):]
	}
}

// check fails if the live results are too large. It forces a collection only if refunding what is already freed is not enough.
func (m *memoryAccount) check() error {
	if m.used > maxRetained {
		m.refund()
	}

	if m.used > maxRetained {
		if m.collectionTime > maxCollectionTime {
			return fmt.Errorf("freeing the templates' memory takes longer than %s: create fewer large strings in loops", maxCollectionTime)
		}
		m.collectionTime += templatelimit.CollectGarbage()
		m.refund()
	}

	if m.used > maxRetained {
		return fmt.Errorf("the strings, lists and maps that the templates hold exceed %d MiB in total: "+
			"use fewer variables, and call fromJson outside of loops", maxRetained>>20)
	}
	return nil
}

// track charges for a newly allocated string or slice.
func (m *memoryAccount) track(value any, bytes int) {
	m.used += bytes + stringBytes
	if bytes >= minTracked {
		start := (*byte)(reflect.ValueOf(value).UnsafePointer())
		m.tracked = append(m.tracked, allocation{pointer: weak.Make(start), bytes: bytes})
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
