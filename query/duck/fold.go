package duck

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/value"
)

// Run is a rowset of an AGGREGATE KEY table. To fold runs is to make one row of all that
// have the same key. The result does not depend on which neighbours were folded before,
// except for the rounding of floating-point sums.
type Run struct {
	// Rows have the columns Columns. They are nil if the run is File, whose Without
	// may test only keys.
	Rows    *block.Block
	Columns []value.Column
	File    File
	// Bytes is about how much memory all of its rows take.
	Bytes int64
	// Rank decides whose values replace whose: the higher one wins, then the later run, then
	// the later row. A merged file keeps the ranks of its values instead.
	Rank int64
}

// folding reads runs. Its SELECTs give cols, ranks and "place", a row's place among all.
type folding struct {
	runs []Run
	// cols are named by innerName, so that none clashes with a column of ours or DuckDB's.
	cols, ranks []value.Column
}

func innerName(c value.Column) string { return fmt.Sprint("c", c.UniqueID) }

func newFolding(in *TableInput) *folding {
	f := &folding{runs: in.Runs, ranks: parquet.RankColumns(in.Columns)}
	for _, col := range slices.Concat(in.Columns, in.Keys) {
		if !slices.ContainsFunc(f.cols, func(o value.Column) bool { return o.UniqueID == col.UniqueID }) {
			col.Name = innerName(col)
			f.cols = append(f.cols, col)
		}
	}
	return f
}

// fold is the SELECT of a relation's folded runs. Conditions on keys pass through it to the
// files; those on values apply to its result.
func (c *conn) fold(ctx context.Context, in *TableInput) (string, error) {
	f := newFolding(in)
	sources := f.scans()
	if slices.ContainsFunc(in.Runs, func(r Run) bool { return r.Rows != nil }) {
		hot, err := f.hot(ctx, c, in.Name+":runs")
		if err != nil {
			return "", err
		}
		sources = append(sources, hot)
	}
	return f.query(in, strings.Join(sources, " UNION ALL "), textsMayOverflow(in, c.in.memory)), nil
}

// query folds the rows of a SELECT, with a window or with GROUP BY.
func (f *folding) query(in *TableInput, rows string, window bool) string {
	over, clause := "", "GROUP BY %s"
	if window {
		over, clause = " OVER w", "WINDOW w AS (PARTITION BY %s) QUALIFY row_number() OVER w = 1"
	}
	var list, keys, texts []string
	for _, col := range in.Keys {
		keys = append(keys, "runs."+innerName(col))
		texts = append(texts, "coalesce(CAST(runs."+innerName(col)+" AS VARCHAR), 'NULL')")
	}
	key := "concat_ws(', ', " + strings.Join(texts, ", ") + ")"
	for _, col := range in.Columns {
		list = append(list, fmt.Sprintf("CAST(%s AS %s) AS %s", folded(col, key, over), col.Type.EngineName(), quoteIdent(col.Name)))
	}
	return fmt.Sprintf("SELECT %s FROM (%s) AS runs "+clause, strings.Join(list, ", "), rows, strings.Join(keys, ", "))
}

// textsMayOverflow reports whether a fold needs a window instead of GROUP BY. That is a few
// times slower, but DuckDB cannot spill the texts that the aggregates of groups hold. For sets see CanFold.
func textsMayOverflow(in *TableInput, memory int64) bool {
	const share = 8 // of the memory, which other statements need too
	return in.runBytes() > memory/share && !in.unites() && slices.ContainsFunc(in.Columns, func(c value.Column) bool { return !c.Key && c.Type.IsVar() })
}

func (in *TableInput) runBytes() (bytes int64) {
	for _, r := range in.Runs {
		bytes += r.Bytes
	}
	return bytes
}

func (in *TableInput) unites() bool {
	return slices.ContainsFunc(in.Columns, func(c value.Column) bool { return c.Aggregation.Unites() })
}

// folded is the expression for a column's value for a key, and key that for its text. over follows each aggregate function.
func folded(col value.Column, key, over string) string {
	v := "runs." + innerName(col)
	latest := func(function string, rank int32) string {
		if col.Type.Kind == value.Float {
			v = "CAST(" + v + " AS DOUBLE)" // or -0 becomes 0
		}
		return fmt.Sprintf("%s(%s, CAST(%s AS HUGEINT) * %s + runs.place)", function, v, parquet.RankColumn(rank).Name, twoTo64) + over
	}
	switch col.Aggregation {
	case value.Sum:
		return sumOf(v, col, key, over)
	case value.Min, value.Max, value.BitmapUnion, value.HLLUnion:
		if k := col.Type.Kind; k == value.Float || k == value.Double {
			v += " + 0" // 0 and -0 are equal, and either might win
		}
		return col.Aggregation.String() + "(" + v + ")" + over
	case value.Replace:
		return latest("arg_max_null", parquet.RowRankID)
	case value.ReplaceIfNotNull:
		return latest("arg_max", parquet.ValueRankID+col.UniqueID)
	}
	return v
}

// firstPlace is the place of the first row of run i.
func firstPlace(i int) int64 { return int64(i) << 32 }

// hot copies the runs that are in memory to a table, and returns its SELECT.
func (f *folding) hot(ctx context.Context, c *conn, table string) (string, error) {
	n, number := len(f.cols), value.Type{Kind: value.BigInt}
	cols := slices.Concat(f.cols, []value.Column{{Name: "run_rank", Type: number}, {Name: "place", Type: number}})
	err := c.copyToTable(ctx, table, cols, func(yield func(*block.Block, error) bool) {
		out := block.New(value.Types(cols)) // several runs, since most are tiny
		for i, r := range f.runs {
			if r.Rows == nil {
				continue
			}
			b, err := r.Rows.Project(r.Columns, f.cols)
			if err != nil {
				yield(nil, err)
				return
			}
			for j := range n {
				out.Col(j).AppendColumn(b.Col(j))
			}
			for row := range int64(b.Rows()) {
				out.Col(n).AppendInt64(r.Rank)
				out.Col(n + 1).AppendInt64(firstPlace(i) + row)
			}
			if out.EndRows(b.Rows()); out.Rows() >= vectorSize || out.Bytes() >= resultBytes {
				if !yield(out, nil) {
					return
				}
				out.Reset()
			}
		}
		yield(out, nil)
	})
	list := f.names()
	for _, rank := range f.ranks {
		list += ", run_rank AS " + rank.Name
	}
	return "SELECT " + list + ", place FROM " + quoteIdent(table), err
}

func (f *folding) names() string {
	names := make([]string, len(f.cols))
	for i, c := range f.cols {
		names[i] = c.Name
	}
	return strings.Join(names, ", ")
}

// scans are the SELECTs over the files: one for all that have the same rows deleted.
func (f *folding) scans() (out []string) {
	type shared struct {
		filter string
		runs   []int
	}
	var all []shared
	for i, r := range f.runs {
		if r.Rows != nil {
			continue
		}
		filter := r.filter()
		at := slices.IndexFunc(all, func(s shared) bool { return s.filter == filter })
		if at < 0 {
			at, all = len(all), append(all, shared{filter: filter})
		}
		all[at].runs = append(all[at].runs, i)
	}
	for _, s := range all {
		out = append(out, f.scan(s.runs)+" WHERE "+s.filter)
	}
	return out
}

// filter is the condition for the rows of a file that no DELETE hides.
func (r *Run) filter() string {
	filter := "TRUE"
	for _, p := range r.File.Without {
		terms := make([]string, len(p))
		for j, t := range p {
			terms[j] = termSQL(innerName(t.Column), t)
		}
		filter += " AND (" + strings.Join(terms, " AND ") + ") IS NOT TRUE"
	}
	return filter
}

// scan is the SELECT over some runs that are files.
func (f *folding) scan(runs []int) string {
	var files []File
	var ranks, places []string
	for _, i := range runs {
		files = append(files, f.runs[i].File)
		ranks, places = append(ranks, strconv.FormatInt(f.runs[i].Rank, 10)), append(places, strconv.FormatInt(firstPlace(i), 10))
	}
	byFile := func(numbers []string) string {
		return "CAST([" + strings.Join(numbers, ", ") + "] AS BIGINT[])[CAST(file_index AS BIGINT) + 1]"
	}
	list := f.names()
	for _, rank := range f.ranks {
		// A file that is older than a column has no rank for it, and that of a load has none at all.
		list += fmt.Sprintf(", coalesce(s.%s, s.%s, %s) AS %[1]s", rank.Name, f.ranks[0].Name, byFile(ranks))
	}
	return fmt.Sprintf("SELECT %s, %s + file_row_number AS place FROM (%s) AS s",
		list, byFile(places), scanFiles(slices.Concat(f.cols, f.ranks), files, true, "file_index", "file_row_number"))
}
