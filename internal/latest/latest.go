// Package latest shares a value that is replaced now and then, and read without a lock.
package latest

import "sync/atomic"

// Value holds the zero T until the first Set. It is safe for concurrent use, as long as nobody changes what a T refers to.
type Value[T any] struct{ p atomic.Pointer[T] }

// Set replaces the value.
func (v *Value[T]) Set(x T) { v.p.Store(&x) }

// Get returns the value.
func (v *Value[T]) Get() (x T) {
	if p := v.p.Load(); p != nil {
		return *p
	}
	return x
}
