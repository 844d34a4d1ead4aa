// Package parallel asks several nodes at the same time.
package parallel

import "sync"

// Map calls f for each item in a goroutine of its own, and returns the results in the order of the items once all calls have ended.
func Map[T, R any](items []T, f func(T) R) []R {
	results := make([]R, len(items))
	var calls sync.WaitGroup
	for i, item := range items {
		calls.Go(func() { results[i] = f(item) })
	}
	calls.Wait()
	return results
}
