package duck

import (
	"bytes"
	"strconv"

	"dorisgo/value"
	"dorisgo/value/jsonscan"
)

// DuckDB's json_contains finds the candidate at any depth, MySQL's only at the top.
// The engine has written both documents, so they are compact, and equal strings have equal escapes.
func jsonIncludes(c call) {
	left := comparisons(1 << 26)
	var answer []byte
	c.eachBytes(func(a [][]byte) ([]byte, bool) {
		const maxDepth = 10_000
		for _, doc := range a {
			if end, _ := jsonscan.Value(doc, 0, maxDepth); left < 0 || end != len(doc) { // such as NaN
				return nil, false
			}
		}
		answer = strconv.AppendBool(answer[:0], left.includes(a[0], a[1]))
		return answer, true
	})
	if left < 0 {
		c.fail("the arrays of json_contains are too long to compare")
	}
}

// comparisons is what one call may still spend: two arrays take quadratic time, and
// nothing interrupts a function.
type comparisons int

func (left *comparisons) includes(target, candidate []byte) bool {
	*left -= comparisons(1 + len(target)/64)
	switch {
	case *left < 0:
		return false
	case target[0] == '[' && candidate[0] == '[':
		for e := value.NewEntries(value.Array, candidate); e.Next(); {
			if !left.inElement(target, e.Value) {
				return false
			}
		}
		return true
	case target[0] == '[':
		return left.inElement(target, candidate)
	case target[0] == '{' && candidate[0] == '{':
		return left.includesMembers(target, candidate)
	case target[0] <= '9' && target[0] != '"':
		*left -= comparisons((len(target) + len(candidate)) / 16)
		return sameNumber(target, candidate)
	}
	return bytes.Equal(target, candidate)
}

func (left *comparisons) inElement(array, candidate []byte) bool {
	for e := value.NewEntries(value.Array, array); *left >= 0 && e.Next(); {
		if left.includes(e.Value, candidate) {
			return true
		}
	}
	return false
}

// includesMembers takes the last of equal keys.
func (left *comparisons) includesMembers(target, candidate []byte) bool {
	*left -= comparisons(len(candidate) / 64)
	pairs := map[string]*[2][]byte{}
	for e := value.NewEntries(value.Map, candidate); e.Next(); {
		pairs[string(e.Key)] = &[2][]byte{nil, e.Value}
	}
	for e := value.NewEntries(value.Map, target); e.Next(); {
		if pair := pairs[string(e.Key)]; pair != nil {
			pair[0] = e.Value
		}
	}
	for _, pair := range pairs {
		if pair[0] == nil || !left.includes(pair[0], pair[1]) {
			return false
		}
	}
	return true
}

// sameNumber compares integers by their digits, which a float64 may not hold.
func sameNumber(a, b []byte) bool {
	if !bytes.ContainsAny(a, ".eE") && !bytes.ContainsAny(b, ".eE") {
		return bytes.Equal(a, b)
	}
	x, errX := strconv.ParseFloat(string(a), 64)
	y, errY := strconv.ParseFloat(string(b), 64)
	return errX == nil && errY == nil && x == y
}
