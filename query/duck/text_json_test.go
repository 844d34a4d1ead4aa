package duck

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// treeIncludes is json_contains for parsed documents.
func treeIncludes(target, candidate any) bool {
	switch t := target.(type) {
	case []any:
		wanted, ok := candidate.([]any)
		if !ok {
			wanted = []any{candidate}
		}
		return !slices.ContainsFunc(wanted, func(w any) bool {
			return !slices.ContainsFunc(t, func(have any) bool { return treeIncludes(have, w) })
		})
	case map[string]any:
		wanted, ok := candidate.(map[string]any)
		for key, w := range wanted {
			if have, found := t[key]; !found || !treeIncludes(have, w) {
				return false
			}
		}
		return ok
	}
	return target == candidate
}

func randomDocument(r *rand.Rand, depth int) string {
	scalars := []string{`"a"`, `"\"],"`, `":'"`, `1`, `1.0`, `-2e3`, `"1"`, `true`, `null`}
	members := make([]string, r.IntN(4))
	switch kind := r.IntN(3); {
	case depth == 0 || kind == 0:
		return scalars[r.IntN(len(scalars))]
	case kind == 1:
		for i := range members {
			members[i] = randomDocument(r, depth-1)
		}
		return "[" + strings.Join(members, ",") + "]"
	}
	for i := range members {
		members[i] = scalars[r.IntN(3)] + ":" + randomDocument(r, depth-1)
	}
	return "{" + strings.Join(members, ",") + "}"
}

func TestIncludesEqualsTrees(t *testing.T) {
	for seed := range uint64(20000) {
		r := rand.New(rand.NewPCG(seed, 0))
		texts := [2][]byte{[]byte(randomDocument(r, 3)), []byte(randomDocument(r, 2))}
		var trees [2]any
		for i, text := range texts {
			if err := json.Unmarshal(text, &trees[i]); err != nil {
				t.Fatal(err)
			}
		}
		left := comparisons(1 << 20)
		if got := left.includes(texts[0], texts[1]); got != treeIncludes(trees[0], trees[1]) {
			t.Fatalf("seed %d: %s includes %s: %t", seed, texts[0], texts[1], got)
		}
	}
}
