package sqltest

import (
	"fmt"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/query/duck"
	"dorisgo/sql/logical"
	"dorisgo/sql/translate"
	"dorisgo/sql/translate/translatetest"
)

// shares is over how many backends runCut deals tables out; some get no row.
const shares = 3

// runCut runs a statement in pieces, as several backends do: of the tables that may be
// dealt out it takes the one with number pick. It reports false if there are no pieces.
func (r *runner) runCut(tr *translate.Translated, pick int) (*duck.Query, bool) {
	r.t.Helper()
	cut := tr.Cut(func(b *logical.Block) []int {
		first := b.Spread[pick%len(b.Spread)]
		dealt := []int{first}
		if pick < len(b.Spread) {
			dealt = append(dealt, b.Beside(first)...)
		}
		return dealt
	})
	return r.fragment(tr, cut, 0, map[string]duck.TableInput{}), len(cut.Inputs) > 0
}

// fragment is a fragment's query on backend n; done has the results of others so far.
func (r *runner) fragment(tr *translate.Translated, f *logical.Fragment, n int, done map[string]duck.TableInput) *duck.Query {
	r.t.Helper()
	q, all := &duck.Query{SQL: f.SQL}, r.inputs(tr, hot)
	for _, i := range f.Tables {
		if slices.Contains(f.Distributed, i) {
			all[i].Blocks[0] = r.share(&tr.Tables[i], all[i].Blocks[0], n)
		}
		q.Tables = append(q.Tables, all[i])
	}
	for _, from := range f.Inputs {
		in, ok := done[from.Name]
		for n := 0; !ok && (n == 0 || n < shares && from.Distributed != nil); n++ {
			cols, b := r.all(r.fragment(tr, from, n, done))
			in = duck.TableInput{Name: from.Name, Columns: cols, Blocks: append(in.Blocks, b)}
		}
		done[from.Name], q.Tables = in, append(q.Tables, in)
	}
	if f.SQL == "" {
		// Its columns may have the same name.
		in := q.Tables[0]
		list := make([]string, len(in.Columns))
		for i, c := range in.Columns {
			in.Columns[i].Name = fmt.Sprint("c", i)
			list[i] = fmt.Sprintf(`l.c%d AS "%s"`, i, strings.ReplaceAll(c.Name, `"`, `""`))
		}
		q.SQL = "SELECT " + strings.Join(list, ", ") + ` FROM "` + in.Name + `" AS l`
	}
	return q
}

// share is what backend n has of a table's rows.
func (r *runner) share(ref *logical.TableRef, rows *block.Block, n int) *block.Block {
	r.t.Helper()
	keys, err := r.cat.Rows(ref.DB, ref.Table.Name, ref.Table.DistCols)
	if err != nil {
		r.t.Fatal(err)
	}
	var own []int32
	for i, bucket := range keys.Buckets([]int{0}, translatetest.Buckets, nil) {
		if int(bucket)%shares == n {
			own = append(own, int32(i))
		}
	}
	return rows.Gather(own)
}

// compareCut runs a statement in pieces, with other tables dealt out each time: the rows
// must be the same. Those that are equal in ORDER BY come in any order.
func (r *runner) compareCut(sql string, tr *translate.Translated, want []string) {
	r.t.Helper()
	want = slices.Sorted(slices.Values(want[1:]))
	for pick := range 2 * len(tr.Tables) {
		q, ok := r.runCut(tr, pick)
		if !ok {
			return
		}
		text := q.SQL
		for _, t := range q.Tables {
			text += "\n" + t.Name
		}
		got, err := r.lines(tr, q)
		if err != nil {
			r.t.Errorf("%s: in pieces (%d): %v\n%s", sql, pick, err, text)
			return
		}
		if slices.Sort(got[1:]); !slices.Equal(got[1:], want) {
			r.t.Errorf("%s: in pieces (%d):\n%q\nwant\n%q\n%s", sql, pick, got[1:], want, text)
			return
		}
	}
}
