package gateway

// workersPerSystem is how many items of one external system are processed concurrently.
const workersPerSystem = 8

// forEachConcurrently calls do for all items, workersPerSystem at a time, and returns one of the errors.
func forEachConcurrently[T any](items []T, do func(T) error) error {
	next := make(chan T)
	errs := make(chan error, workersPerSystem)
	for range min(workersPerSystem, len(items)) {
		go func() {
			var lastErr error
			for it := range next {
				if err := do(it); err != nil {
					lastErr = err
				}
			}
			errs <- lastErr
		}()
	}

	for _, it := range items {
		next <- it
	}
	close(next)

	var lastErr error
	for range min(workersPerSystem, len(items)) {
		if err := <-errs; err != nil {
			lastErr = err
		}
	}
	return lastErr
}
