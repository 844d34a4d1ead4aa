package block

import (
	"bytes"
	"encoding/hex"
	"testing"

	"dorisgo/value"
)

func samplePredicate() Predicate {
	c := value.Column{UniqueID: 3, Type: value.Type{Kind: value.SmallInt}, Default: new("7")}
	values := New([]value.Type{c.Type})
	values.Col(0).AppendInt64(7)
	values.EndRow()
	return Predicate{{c, In, values}, {value.Column{UniqueID: 4, Type: c.Type}, IsNull, values.Gather(nil)}}
}

func TestPredicateBytes(t *testing.T) {
	const want = "01030000000000000300000002000000" + "37" + "01000700" + "07030000000000000400000000000000" + "00"
	if got := hex.EncodeToString(AppendPredicate(nil, samplePredicate())); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func FuzzPredicate(f *testing.F) {
	sample := AppendPredicate(nil, samplePredicate())
	for i := range sample {
		f.Add(sample[:i+1])
	}
	f.Add(AppendPredicate(nil, InTuples(Tested([]Predicate{samplePredicate()}), []int32{-1, 7})))
	f.Fuzz(func(t *testing.T, data []byte) {
		p, err := DecodePredicate(data)
		if err != nil {
			return
		}
		first := AppendPredicate(nil, p)
		if p, err = DecodePredicate(first); err != nil || !bytes.Equal(AppendPredicate(nil, p), first) {
			t.Errorf("%x does not survive decoding: %v", first, err)
		}
	})
}
