package duck

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/internal/bitmap"
	"dorisgo/internal/filesum"
	"dorisgo/value"
)

// File is a Parquet file of a tablet.
type File struct {
	Path string
	// Source, if it is set, has all reads of the file checked. A query that meets damage fails with its error.
	Source *filesum.Source
	// Rows is how many rows the file has, by which joins are planned; 0 if that
	// is not known.
	Rows int64
	// RowBytes is about how much memory all of them take; 0 if that is not known.
	RowBytes int64
	// Dead has the numbers (from 0) of the rows that do not exist any more; nil for none.
	Dead bitmap.Bitmap
	// Without, if it is set instead, are predicates of which such rows match one.
	Without []block.Predicate
	// skipped are set by Skip.
	skipped []parquet.RowRange
	// trace is set by Trace.
	trace trace
}

// TableInput is one relation of a query: the rows of Blocks, Rows, Feed and Files
// together, in this order.
type TableInput struct {
	// Name is how the query's SQL calls it. Names are private to the query.
	Name string
	// Columns are those that the query needs, at least one. A file may have
	// more, in any order, under any names: the unique id decides. Without files
	// and Blocks it may be nil: the columns are then c0, c1, … with the types of
	// the first block of Rows, which may have no rows.
	Columns []value.Column
	// Blocks have exactly Columns. They must not change until the Rows are closed.
	Blocks []*block.Block
	// Prefiltered says that the query's comparisons with constants rule out few rows of Blocks. Otherwise
	// they become a table, whose scan applies those before any condition that may fail.
	Prefiltered bool
	// Rows, if it is set, gives further blocks as they come, walked once before
	// Query returns: what does not fit into the memory limit is spilled. It must
	// end soon after the query's context does.
	Rows iter.Seq2[*block.Block, error]
	// Feed, if it is set, is read until the Rows are closed.
	Feed *Feed
	// Files must exist until the Rows are closed.
	Files []File
	// Runs add one row for each value of Keys that they have. Keys need not be among Columns.
	// The runs of a tablet are in version order.
	Runs []Run
	Keys []value.Column
}

// create makes a relation on the query's connection. ordered says that the query has joins whose order matters.
func (c *conn) create(ctx context.Context, in TableInput, ordered bool) error {
	if len(in.Columns) == 0 && in.Rows != nil {
		return c.createFrom(ctx, &in, !ordered)
	}
	if len(in.Columns) == 0 {
		return fmt.Errorf("duck: relation %q has no columns", in.Name)
	}
	if err := c.watch(ctx, &in); err != nil {
		return err
	}
	// A table has the statistics by which joins are ordered, and it can spill.
	copied := in.Rows != nil || len(in.Blocks) > 0 && (ordered || !in.Prefiltered)
	if len(in.Files)+len(in.Runs) == 0 {
		if !copied {
			return c.feed(ctx, in, resultBytes)
		}
		if in.Feed == nil {
			return c.copyToTable(ctx, in.Name, in.Columns, in.HotRows())
		}
	}
	parts, err := c.hotScans(ctx, in, copied)
	if err != nil {
		return err
	}
	if len(in.Runs) > 0 {
		folded, err := c.fold(ctx, &in)
		if err != nil {
			return err
		}
		parts = append(parts, folded)
	}
	groups, err := in.byStoredColumns(ctx)
	if err != nil {
		return err
	}
	for _, alike := range groups {
		parts = append(parts, c.scans(alike)...)
	}
	return c.exec(ctx, "CREATE TEMP VIEW "+quoteIdent(in.Name)+" AS "+strings.Join(parts, " UNION ALL "))
}

// createFrom makes a relation whose first block says what its columns are. With mayFeed, a few rows
// need no table.
func (c *conn) createFrom(ctx context.Context, in *TableInput, mayFeed bool) error {
	next, stop := iter.Pull2(in.Rows)
	defer stop()
	b, err, ok := next()
	if err == nil && !ok {
		err = fmt.Errorf("duck: relation %q has neither columns nor rows", in.Name)
	}
	if err != nil {
		return err
	}
	cols := make([]value.Column, b.NumCols())
	for i, t := range b.Types() {
		cols[i] = value.Column{Name: fmt.Sprint("c", i), Type: t, Nullable: true}
	}
	few := block.New(b.Types())
	for mayFeed && ok && err == nil && slices.Equal(b.Types(), few.Types()) && few.Bytes()+b.Bytes() <= resultBytes/4 {
		few.AppendBlock(b)
		b, err, ok = next()
	}
	if !ok {
		return c.feed(ctx, TableInput{Name: in.Name, Columns: cols, Blocks: []*block.Block{few}}, resultBytes)
	}
	rest := TableInput{Blocks: []*block.Block{few}, Rows: resumed(b, err, next)}
	return c.copyToTable(ctx, in.Name, cols, rest.HotRows())
}

// byStoredColumns divides the files into relations whose files can share a scan: they store the
// same of the paths.
func (in *TableInput) byStoredColumns(ctx context.Context) (parts []*TableInput, _ error) {
	for _, f := range in.Files {
		cols, err := f.asStored(ctx, in.Columns)
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(parts, func(o *TableInput) bool { return value.SameColumns(o.Columns, cols) })
		if i < 0 {
			i = len(parts)
			parts = append(parts, &TableInput{Columns: cols})
		}
		parts[i].Files = append(parts[i].Files, f)
	}
	return parts, nil
}

// scans are the SELECTs over files that can share a scan: those of scanLive, and one for each file with predicates.
func (c *conn) scans(in *TableInput) (out []string) {
	var whole []File
	for _, f := range in.Files {
		if len(f.Without) > 0 {
			out = append(out, scanWithout(in.Columns, f))
		} else {
			whole = append(whole, f)
		}
	}
	return append(c.scanLive(in.Columns, whole), out...)
}

// scanFiles reads columns by their unique ids. Column names inside files are
// for people: the schema map gives each id its present name, and its present type, to which
// the reader converts a column that was widened. virtual are further columns that DuckDB's reader has.
func scanFiles(cols []value.Column, list []File, rowNumbers bool, virtual ...string) string {
	var sel, schema []string
	read := slices.DeleteFunc(slices.Clone(cols), hasPath)
	for _, col := range cols {
		switch name := quoteIdent(col.Name); {
		case hasPath(col):
			var documents string
			read, documents = withDocuments(read, col)
			sel = append(sel, fmt.Sprintf("variant_at(f.%s, %s) AS %s", quoteIdent(documents), quoteString(string(col.Path)), name))
		case fileType(col.Type) != col.Type.EngineName():
			sel = append(sel, fmt.Sprintf("CAST(f.%s AS %s) AS %s", name, col.Type.EngineName(), name))
		default:
			sel = append(sel, "f."+name)
		}
	}
	for _, col := range read {
		typ, def := fileType(col.Type), "CAST(NULL AS VARCHAR)"
		if col.Default != nil {
			def = textSQL(engineText(col.Type, *col.Default))
		}
		schema = append(schema, fmt.Sprintf("%d: {name: %s, type: %s, default_value: %s}", col.UniqueID, quoteString(col.Name), quoteString(typ), def))
	}
	for _, name := range virtual {
		sel = append(sel, "f."+name)
	}
	entries := strings.Join(schema, ", ")
	from := skipping(cols, list, rowNumbers, func(list []File, rowNumbers bool) string { return readFiles(list, entries, rowNumbers) })
	return "SELECT " + strings.Join(sel, ", ") + " FROM " + from + " AS f"
}

// readFiles is the call of read_parquet with the entries of a schema map.
func readFiles(list []File, schema string, rowNumbers bool) string {
	var rows int64
	paths := make([]string, len(list))
	for i, f := range list {
		paths[i] = quoteString(f.Path)
		rows += f.RowsRead()
	}
	// With a schema map the planner reads no footer, and would guess the rows from the size of a file.
	extra := fmt.Sprintf(", explicit_cardinality = %d", rows)
	if rowNumbers {
		extra += ", file_row_number = true"
	}
	return fmt.Sprintf("read_parquet([%s], schema = MAP {%s}%s)", strings.Join(paths, ", "), schema, extra)
}

// HotRows are Blocks, then Rows.
func (in *TableInput) HotRows() iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		for _, b := range in.Blocks {
			if !yield(b, nil) {
				return
			}
		}
		if in.Rows != nil {
			in.Rows(yield)
		}
	}
}
