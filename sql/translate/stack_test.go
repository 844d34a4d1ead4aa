package translate_test

import (
	"runtime/debug"
	"strings"
	"testing"

	"dorisgo/sql/translate"
	"dorisgo/test/effort"
	"dorisgo/value"
)

// TestStackIsBounded: the longest expressions that are read at all need little stack.
// Go ends the process, here the test, where a stack outgrows its limit.
func TestStackIsBounded(t *testing.T) {
	effort.Needs(t, effort.Broad)
	defer debug.SetMaxStack(debug.SetMaxStack(64 << 20))
	const most = 1<<18 - 100 // words and signs
	for _, long := range []string{
		"a" + strings.Repeat("+1", most/2), "a" + strings.Repeat(" or 1", most/2), strings.Repeat("not ", most) + "a",
	} {
		// What they say does not matter.
		_, _ = translate.Select("select "+long, env(t))
		_, _ = translate.NewScalar(long, inputs, translate.ScalarOptions{Want: value.Type{Kind: value.Int}}, env(t))
	}
	_, _ = translate.Select("select 1"+strings.Repeat(" union select 1", most/3), env(t))
}
