package child

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
)

func TestCheckSizeAgreesWithTheKernel(t *testing.T) {
	entryLimit, totalLimit := execLimits()
	one := func(size int) map[string]string {
		return map[string]string{"A": strings.Repeat("x", size-len("A=\x00"))}
	}
	many := func(size int) map[string]string {
		for _, entry := range Environment(nil) {
			size -= len(entry) + 1 + pointerSize
		}

		variables := map[string]string{}
		for i := range size / 100 {
			variables[fmt.Sprintf("V%06d", i)] = strings.Repeat("x", 100-len("V000000=\x00")-pointerSize)
		}
		return variables
	}

	for name, c := range map[string]struct {
		variables map[string]string
		fits      bool
	}{
		"the largest variable": {one(entryLimit), true},
		"one byte more":        {one(entryLimit + 1), false},
		"below the total":      {many(totalLimit - 2*execReserve), true},
		"above the total":      {many(totalLimit + 100), false},
	} {
		command := []string{"true"}
		if err := CheckSize(command, c.variables); (err == nil) != c.fits {
			t.Errorf("%s: CheckSize returned %v", name, err)
		}

		process, err := Start(command, c.variables, Options{})
		if err == nil {
			<-process.Done()
		}
		if errors.Is(err, syscall.E2BIG) == c.fits {
			t.Errorf("%s: Start returned %v", name, err)
		}
	}
}
