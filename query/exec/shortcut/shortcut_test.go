package shortcut

import (
	"strconv"
	"testing"

	"dorisgo/block"
	"dorisgo/rpc/bepb"
	"dorisgo/value"
	"dorisgo/value/domain"
)

func TestDeepOffsetSortsOnce(t *testing.T) {
	const unitRows, count = 1000, 90_000
	typ := value.Type{Kind: value.BigInt}
	k := &ranking{run: &run{credit: patience}, FirstRows: &bepb.FirstRows{Count: count}, order: order{typ: typ}, regular: domain.NotNull(typ)}
	for first := int64(0); first < count; first += unitRows {
		if k.credit != patience {
			t.Fatalf("%d values were sorted, which are too few to narrow the scan", first)
		}
		values := block.New([]value.Type{typ}).Col(0)
		for n := range int64(unitRows) {
			values.AppendInt64(first + n)
		}
		k.offer(values)
	}
	if !k.full || value.Int64FromBytes(k.last) != count-1 || k.credit > 0 {
		t.Errorf("the last leader is %x, and %d rows may still be probed", k.last, k.credit)
	}
}

func TestManyGroupsNeedManyRows(t *testing.T) {
	s := &summary{run: &run{opened: 1, openRows: 100_000}, groups: map[string][][]byte{}}
	for n := range 20_000 {
		s.groups[strconv.Itoa(n)] = nil
	}
	for closed, want := range map[int]bool{0: true, 5: true, 364: false} {
		s.closed = make([]*bepb.ScanTablet, closed)
		if got := s.tooManyGroups(); got != want {
			t.Errorf("with %d more tablets, giving up is %t", closed, got)
		}
	}
}
