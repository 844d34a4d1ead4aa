package block

import (
	"testing"

	"dorisgo/value"
)

func TestEmptyStringsAreNotNil(t *testing.T) {
	types := []value.Type{typ(value.String)}
	appended, decoded, copied := New(types), New(types), &Block{}
	appended.Col(0).AppendBytes(nil)
	appended.EndRow()
	if _, err := DecodeAppend(decoded, AppendEncoded(nil, appended)); err != nil {
		t.Fatal(err)
	}
	copied.Reuse(types)
	copied.AppendBlock(appended)
	for name, b := range map[string]*Block{"appended": appended, "decoded": decoded, "copied": copied, "gathered": appended.Gather([]int32{0})} {
		if b.Col(0).Raw(0) == nil {
			t.Errorf("the %s string is nil", name)
		}
	}
}
