package cli

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestForEachReturnsTheFirstErrorByName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fail := func(name string) (struct{}, error) {
			if name == "a" {
				time.Sleep(time.Second)
			} else {
				time.Sleep(time.Millisecond)
			}
			return struct{}{}, errors.New(name)
		}

		err := ForEach([]string{"a", "b"}, fail, func(struct{}, error) {}, func(error) bool { return true })
		if err == nil || err.Error() != "a" {
			t.Errorf("got %v, want the error of a", err)
		}
	})
}
