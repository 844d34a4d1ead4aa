package meta

import (
	"cmp"
	"iter"
	"slices"
)

// each converts a slice; an empty one becomes nil.
func each[A, B any](in []A, f func(A) B) []B {
	if len(in) == 0 {
		return nil
	}
	out := make([]B, len(in))
	for i, v := range in {
		out[i] = f(v)
	}
	return out
}

// where is a new slice of the elements that match, nil if none does.
func where[T any](list []T, match func(T) bool) (found []T) {
	for _, v := range list {
		if match(v) {
			found = append(found, v)
		}
	}
	return found
}

// firstWhere is the first element that matches, or the zero value.
func firstWhere[T any](list []T, match func(T) bool) (zero T) {
	if i := slices.IndexFunc(list, match); i >= 0 {
		return list[i]
	}
	return zero
}

func sortedBy[T any, K cmp.Ordered](values iter.Seq[T], key func(T) K) []T {
	return slices.SortedFunc(values, func(a, b T) int { return cmp.Compare(key(a), key(b)) })
}
