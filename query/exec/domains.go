package exec

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/query/duck"
	"dorisgo/rpc/bepb"
	"dorisgo/value"
	"dorisgo/value/domain"
)

// withinDomains reports whether all rows of a relation come from a tablescan.Reader, which applies the domains and the searches exactly.
func withinDomains(t *bepb.QueryTable, in *duck.TableInput) bool {
	return !t.Plain && t.Blocks == nil && t.Parts == nil && in.Files == nil && in.Runs == nil
}

// within returns the rows of b whose values are in the domains, as a scan would.
func within(b *block.Block, domains domain.Columns) *block.Block {
	for column, set := range domains {
		c := b.Col(column)
		b = b.Where(func(row int) bool { return set.Has(c.Raw(row), c.IsNull(row)) })
	}
	return b
}

// sendPicks sends the result of pickWithoutEngine. It reports false, and has done nothing, if the query is for the engine.
// A large part counts towards maxCopies: it has no slot in the queue, so nothing else would bound the row groups in memory.
func (f *fragment) sendPicks(ctx context.Context, q *duck.Query, send sender) (sent bool, _ error) {
	result := pickWithoutEngine(q, f.request.PicksWithinDomains)
	if result == nil {
		return false, nil
	}
	if f.request.Part && result.Feed != nil && result.Feed.RowBytes > pieceBytes {
		copies := f.copies.Add(1)
		defer f.copies.Add(-1)
		if copies > maxCopies {
			return false, nil
		}
	}
	return true, f.sendRelation(ctx, result, f.pins, send)
}

// pickWithoutEngine returns the result of a query that only picks columns, or nil if the query needs the engine.
// Planning 100 columns takes the engine many times as long as the scan takes to find a row, and so does passing a row through it.
func pickWithoutEngine(q *duck.Query, picks []int32) *duck.TableInput {
	in := &q.Tables[0]
	if len(picks) == 0 || len(picks) != len(q.Types) || in.Blocks != nil || in.Rows != nil {
		return nil
	}
	result, columns := &duck.TableInput{}, make([]int, len(picks))
	for i, pick := range picks {
		if in.Columns[pick].Type != q.Types[i] {
			return nil
		}
		result.Columns, columns[i] = append(result.Columns, in.Columns[pick]), int(pick)
	}
	if in.Feed != nil {
		result.Feed = new(*in.Feed)
		result.Feed.Open = func([]int) duck.UnitReader { return in.Feed.Open(columns) }
	}
	return result
}

// These bound the rows that are sorted without the engine.
const (
	maxSortedRows  = 4096
	maxSortedBytes = 4 << 20
)

// sortWithoutEngine is pickWithoutEngine for the first rows by an integer or a time. Ties keep the order of the scan.
func sortWithoutEngine(ctx context.Context, q *duck.Query, by *bepb.SortedPicks) (*duck.TableInput, error) {
	if by.GetKey() < 0 {
		return limitWithoutEngine(q, by), nil
	}
	in := pickWithoutEngine(q, by.GetPicks())
	if in == nil || in.Feed == nil {
		return in, nil
	}
	// The engine gives the units of a longer feed to several threads.
	typ := in.Columns[by.Key].Type
	if in.Feed.Rows > maxSortedRows || in.Feed.RowBytes > maxSortedBytes || in.Feed.Units > 2 || typ.Kind > value.BigInt && typ.Kind != value.DateTime {
		return nil, nil
	}
	rows := block.New(q.Types)
	for b, err := range in.Feed.Blocks(ctx, len(in.Columns)) {
		if err != nil || rows.Bytes()+b.Bytes() > maxSortedBytes || b.Col(int(by.Key)).NullCount() > 0 {
			return nil, err
		}
		rows.AppendBlock(b)
	}
	keys, order := rows.Col(int(by.Key)), rows.SortPermutation(nil)
	slices.SortStableFunc(order, func(a, b int32) int {
		if by.Descending {
			a, b = b, a
		}
		return value.Compare(typ, keys.Raw(int(a)), keys.Raw(int(b)))
	})
	order = order[min(by.Offset, int64(len(order))):]
	order = order[:min(by.Limit, int64(len(order)))]
	in.Feed = nil
	if len(order) > 0 {
		in.Blocks = []*block.Block{rows.Gather(order)}
	}
	return in, nil
}

// limitWithoutEngine is pickWithoutEngine for a LIMIT without an order, if a shortcut has found all of its rows.
func limitWithoutEngine(q *duck.Query, by *bepb.SortedPicks) *duck.TableInput {
	in := q.Tables[0]
	if in.Feed != nil || len(in.Blocks) != 1 {
		return nil
	}
	found := in.Blocks[0]
	in.Blocks = nil
	result := pickWithoutEngine(&duck.Query{Tables: []duck.TableInput{in}, Types: q.Types}, by.Picks)
	rows := found.SortPermutation(nil)
	rows = rows[min(by.Offset, int64(len(rows))):]
	rows = rows[:min(by.Limit, int64(len(rows)))]
	if result == nil || len(rows) == 0 {
		return result
	}
	picked := block.New(q.Types)
	for i, pick := range by.Picks {
		picked.Col(i).Gather(found.Col(int(pick)), rows)
	}
	picked.EndRows(len(rows))
	result.Blocks = []*block.Block{picked}
	return result
}

// leaveUnread gives a relation one column of zeros in place of its own. To count rows, the engine would read the first one.
func leaveUnread(in *duck.TableInput) {
	if in.Feed == nil || in.Blocks != nil || in.Rows != nil {
		return
	}
	open := in.Feed.Open
	in.Columns = []value.Column{{Name: "zero", Type: value.Type{Kind: value.TinyInt}}}
	in.Feed.Open = func([]int) duck.UnitReader { return &zeros{UnitReader: open([]int{}), types: value.Types(in.Columns)} }
}

// zeros has a zero for each row that a reader of no columns finds.
type zeros struct {
	duck.UnitReader
	types []value.Type
	rows  block.Block
}

// Read implements duck.UnitReader.
func (z *zeros) Read(ctx context.Context, unit int) (*block.Block, error) {
	found, err := z.UnitReader.Read(ctx, unit)
	if err != nil || found == nil {
		return nil, err
	}
	z.rows.Reuse(z.types)
	z.rows.Col(0).Allot(found.Rows(), 0, nil)
	clear(z.rows.Col(0).Data())
	z.rows.EndRows(found.Rows())
	return &z.rows, nil
}
