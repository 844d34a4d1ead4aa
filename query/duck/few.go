package duck

import (
	"iter"
	"slices"

	"dorisgo/block"
	"dorisgo/value"
)

// A join of so few rows is quick in any order, so it needs no statistics. To copy its relations into tables
// would take as long as the rest of the query.
const fewJoinedRows, fewJoinedBytes = 2048, 1 << 20

// holdFew reports whether some relations have few rows in all, and moves those that it reads from Rows to Blocks.
// The caller calls stop when it has walked the remaining Rows.
func holdFew(tables []TableInput) (few bool, stop func()) {
	var rows int64
	bytes := 0
	for _, in := range tables {
		rows += in.fedRows()
		if len(in.Files)+len(in.Runs) > 0 || len(in.Columns) == 0 || rows > fewJoinedRows {
			return false, func() {}
		}
	}
	for i := range tables {
		in := &tables[i]
		if in.Rows == nil {
			continue
		}
		held := block.New(value.Types(in.Columns))
		in.Blocks = append(slices.Clip(in.Blocks), held)
		next, stop := iter.Pull2(in.Rows)
		for b, err, ok := next(); ok; b, err, ok = next() {
			if err == nil {
				rows += int64(b.Rows())
				bytes += b.Bytes()
			}
			if err != nil || rows > fewJoinedRows || bytes > fewJoinedBytes || checkBlock(in.Name, b, in.Columns) != nil {
				in.Rows = resumed(b, err, next)
				return false, stop
			}
			held.AppendBlock(b)
		}
		in.Rows = nil
	}
	return true, func() {}
}

// resumed yields a block or an error that was pulled from a sequence, and then the rest of that.
func resumed(b *block.Block, err error, next func() (*block.Block, error, bool)) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		for ok := true; ok && yield(b, err) && err == nil; {
			b, err, ok = next()
		}
	}
}
