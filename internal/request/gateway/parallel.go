package gateway

// atOnce is how many items of one external system are processed concurrently.
const atOnce = 8

// forEachConcurrently calls do for all items, atOnce at a time, and returns one of the errors.
func forEachConcurrently[T any](items []T, do func(T) error) error {
	next := make(chan T)
	errs := make(chan error, atOnce)
	for range min(atOnce, len(items)) {
		go func() {
			var failed error
			for it := range next {
				if err := do(it); err != nil {
					failed = err
				}
			}
			errs <- failed
		}()
	}

	for _, it := range items {
		next <- it
	}
	close(next)

	var failed error
	for range min(atOnce, len(items)) {
		if err := <-errs; err != nil {
			failed = err
		}
	}
	return failed
}
