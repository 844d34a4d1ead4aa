package duck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/value"
)

// ForeignFile is a Parquet file that another program wrote, read as texts: what a
// client would write into a CSV file for the same values, so that they are
// converted by the same rules.
type ForeignFile struct {
	// Scratch is where a copy goes if the engine cannot read the file as it is: one of Options.Dirs,
	// or empty for the file's own directory.
	Scratch string

	db   *DB
	path string
	what string
	cols []foreignColumn
	// copied says that this is such a copy.
	copied bool
}

type foreignColumn struct {
	name, typ string
	// elements are the column and its members in the file's schema, depth first.
	elements []element
}

// OpenForeign reads the schema of a file inside Options.Dirs. A file that is no
// Parquet, or is damaged where that shows, is a DataQuality error, which calls it what.
func (d *DB) OpenForeign(ctx context.Context, path, what string) (*ForeignFile, error) {
	f := &ForeignFile{db: d, path: path, what: what}
	key, whole := schemaKey(path)
	if cols, known := recentSchemas.Get(key); known && whole {
		f.cols = cols
		return f, nil
	}
	err := f.each(ctx, "SELECT column_name, column_type FROM (DESCRIBE SELECT * FROM "+f.scan()+")", func(b *block.Block, i int) {
		f.cols = append(f.cols, foreignColumn{name: string(b.Col(0).Raw(i)), typ: string(b.Col(1).Raw(i))})
	})
	if err == nil {
		err = f.readSchema(ctx)
	}
	if err != nil {
		return nil, f.blameSchema(err)
	}
	if whole {
		recentSchemas.Add(key, f.cols)
	}
	return f, nil
}

// scan is SQL for the file's rows. By itself the engine takes a key=value in the path for a column.
func (f *ForeignFile) scan() string {
	return "read_parquet(" + quoteString(f.path) + ", hive_partitioning = false)"
}

// Columns are the names of the file's columns in order.
func (f *ForeignFile) Columns() []string {
	names := make([]string, len(f.cols))
	for i, c := range f.cols {
		names[i] = c.name
	}
	return names
}

// wrong words an error about a file for the client, who knows no path here.
func (f *ForeignFile) wrong(err error) error {
	switch doriserr.KindOf(err) {
	case doriserr.Analysis, doriserr.Internal, doriserr.Unsupported:
		text := strings.ReplaceAll(err.Error(), f.path, f.what)
		return doriserr.New(doriserr.DataQuality, "cannot read %s as Parquet: %s", f.what, text)
	}
	return err
}

// ReadAs starts reading columns by their index; the caller closes the result, which holds a slot of the DB.
// They come as texts, except for numbers that already have the type wanted for their column. wanted may be nil.
// Dates stay texts, since the engine allows years that Doris does not.
func (f *ForeignFile) ReadAs(ctx context.Context, columns []int, wanted []value.Type) (*ForeignRows, error) {
	return f.read(ctx, columns, &Query{}, func(i int, c foreignColumn) string {
		if wanted != nil && c.typ == wanted[i].EngineName() && !slices.Contains([]value.Kind{value.Date, value.DateTime, value.Time}, wanted[i].Kind) {
			return quoteIdent(c.name)
		}
		return c.text()
	})
}

// ReadValues is ReadAs, but a column for which a type is wanted may come as values of the nearest type to its own.
// They are not checked against the range of that type. Only numbers, times, and lists of the wanted numbers come so.
func (f *ForeignFile) ReadValues(ctx context.Context, columns []int, wanted []value.Type) (*ForeignRows, error) {
	q := &Query{Types: make([]value.Type, len(columns)), unchecked: true}
	return f.read(ctx, columns, q, func(i int, c foreignColumn) string {
		switch t, own := wanted[i], c.nearest(); {
		case t.Kind == value.Array && c.isListOf(t.Members()[0].Type):
			q.Types[i] = t
			return fmt.Sprintf("CASE WHEN len(%[1]s) > %d THEN error('a list has more than %[2]d elements') ELSE %[1]s END", quoteIdent(c.name), maxListLength)
		case t.Kind == value.Invalid, t.IsVar(), own.IsVar():
			return c.text()
		case own.Kind == value.Float && (t.Kind == value.Date || t.Kind == value.DateTime):
			return c.text() // which has the digits of 20240228, where a FLOAT's own text has an exponent
		case own.Kind == value.DateTime:
			q.Types[i] = own
			return c.timestamp()
		}
		return quoteIdent(c.name)
	})
}

// maxListLength keeps the text of a list within the 2 GiB of a block's column.
const maxListLength = 1 << 25

// read completes a query by the expression of each column.
func (f *ForeignFile) read(ctx context.Context, columns []int, q *Query, exprOf func(i int, c foreignColumn) string) (*ForeignRows, error) {
	exprs := make([]string, len(columns))
	for i, c := range columns {
		if err := f.check(f.cols[c]); err != nil {
			return nil, err
		}
		exprs[i] = exprOf(i, f.cols[c])
	}
	if len(columns) == 0 {
		exprs = []string{"''"} // the rows count
	}
	file, err := f.readable(ctx, columns)
	if err != nil {
		return nil, err
	}
	q.Wide = true
	q.SQL = "SELECT " + strings.Join(exprs, ", ") + " FROM " + file.scan()
	rows, err := f.db.Query(ctx, q)
	if err != nil {
		defer file.removeCopy()
		return nil, file.blameValues(ctx, columns, file.wrong(err))
	}
	return &ForeignRows{file: file, rows: rows, columns: columns}, nil
}

// FirstCut is the first time of a column whose nanoseconds a read cuts off, or "".
func (f *ForeignFile) FirstCut(ctx context.Context, column int) (text string, err error) {
	c := f.cols[column]
	if c.nested() || !strings.HasPrefix(c.typ, "TIMESTAMP") || !strings.HasSuffix(c.typ, "_NS") {
		return "", nil
	}
	nanos := "epoch_ns(" + quoteIdent(c.name) + ")"
	err = f.each(ctx, "SELECT CAST(make_timestamp_ns("+nanos+") AS VARCHAR) FROM "+f.scan()+" WHERE "+nanos+" % 1000 <> 0 LIMIT 1", func(b *block.Block, i int) {
		text = string(b.Col(0).Raw(i))
	})
	return text, f.blameValues(ctx, []int{column}, err)
}

// text is SQL for a column as a text.
func (c foreignColumn) text() string {
	name := quoteIdent(c.name)
	switch typ := c.typ; {
	case c.nested():
		return "CAST(to_json(" + withTexts(c.withInstants(), c.typ) + ") AS VARCHAR)"
	case typ == "VARCHAR":
		return name
	case typ == "BLOB":
		return withTexts(name, typ)
	case typ == "BOOLEAN":
		return "CAST(CAST(" + name + " AS TINYINT) AS VARCHAR)"
	case typ == "FLOAT" || typ == "DOUBLE":
		return "regexp_replace(CAST(" + name + " AS VARCHAR), '\\.0$', '')"
	// A cast to text would call the year 0 "0001 (BC)".
	case typ == "DATE":
		return "strftime(" + name + ", '%Y-%m-%d')"
	case strings.HasPrefix(typ, "TIMESTAMP"):
		zone := ""
		if c.isInstant() {
			zone = "Z" // the load's time zone decides what an instant is called
		}
		return "strftime(" + c.timestamp() + ", '%Y-%m-%d %H:%M:%S.%f" + zone + "')"
	}
	return "CAST(" + name + " AS VARCHAR)"
}

// timestamp is SQL for a column of times in microseconds, and in UTC if they are instants.
func (c foreignColumn) timestamp() string {
	switch name := quoteIdent(c.name); {
	case c.typ == "TIMESTAMP":
		return name
	case strings.HasSuffix(c.typ, "_NS"):
		return "make_timestamp(epoch_ns(" + name + ") // 1000)" // the engine would round, which can change the day
	default:
		return "make_timestamp(epoch_us(" + name + "))"
	}
}

// ForeignRows are rows of a ForeignFile. They are owned by one goroutine.
type ForeignRows struct {
	file *ForeignFile
	rows *Rows
	// columns are those that are read.
	columns []int
	// last is the block that Next has returned last.
	last *block.Block
}

// Next returns the next rows, and io.EOF after the last. The blocks of ReadValues are good until the next call.
func (r *ForeignRows) Next(ctx context.Context) (*block.Block, error) {
	if r.rows.unchecked {
		r.rows.spent = r.last
	}
	b, err := r.rows.Next(ctx)
	r.last = b
	if errors.Is(err, io.EOF) {
		return nil, err
	}
	if err != nil {
		_ = r.rows.Close() // for its slot
		return nil, r.file.blameValues(ctx, r.columns, r.file.wrong(err))
	}
	return b, nil
}

// Close ends the reading.
func (r *ForeignRows) Close() error {
	defer r.file.removeCopy()
	return r.rows.Close()
}

// Schema is the file's columns with the nearest types of Doris.
func (f *ForeignFile) Schema() []value.Column {
	cols := make([]value.Column, len(f.cols))
	for i, c := range f.cols {
		cols[i] = value.Column{Name: c.name, Type: c.nearest(), Nullable: true}
	}
	return cols
}

// ScalarKind is the kind of a column of numbers, or of lists of them.
func (f *ForeignFile) ScalarKind(column int) value.Kind {
	if strings.HasPrefix(f.cols[column].typ, "DECIMAL") {
		return value.Decimal
	}
	return foreignKinds[strings.TrimSuffix(f.cols[column].typ, "[]")]
}

var foreignKinds = map[string]value.Kind{
	"BOOLEAN": value.Boolean, "TINYINT": value.TinyInt, "SMALLINT": value.SmallInt, "INTEGER": value.Int, "BIGINT": value.BigInt,
	"UTINYINT": value.SmallInt, "USMALLINT": value.Int, "UINTEGER": value.BigInt, "UBIGINT": value.LargeInt,
	"FLOAT": value.Float, "DOUBLE": value.Double, "DATE": value.Date, "JSON": value.JSON,
}

func (c foreignColumn) isInstant() bool {
	return c.typ == "TIMESTAMP WITH TIME ZONE" || c.typ == "TIMESTAMPTZ_NS" || c.elements[0].oldInstant()
}

// isListOf reports whether a column has lists of numbers that have the same bytes in the engine and in a block.
func (c foreignColumn) isListOf(t value.Type) bool {
	return t.Kind >= value.TinyInt && t.Kind <= value.Double && c.typ == t.EngineName()+"[]"
}

func (c foreignColumn) nested() bool {
	return strings.HasSuffix(c.typ, "]") || strings.HasPrefix(c.typ, "STRUCT") || strings.HasPrefix(c.typ, "MAP")
}

func (c foreignColumn) nearest() value.Type {
	switch {
	case c.nested():
		return value.Type{Kind: value.JSON}
	case c.isInstant():
		return value.Type{Kind: value.DateTime, Precision: value.WithLocalZone, Scale: value.MaxDateTimeScale}
	case strings.HasPrefix(c.typ, "TIMESTAMP"):
		return value.Type{Kind: value.DateTime, Scale: value.MaxDateTimeScale}
	}
	t := value.Type{Kind: value.Decimal}
	if _, err := fmt.Sscanf(c.typ, "DECIMAL(%d,%d)", &t.Precision, &t.Scale); err == nil {
		return t
	}
	return value.Type{Kind: cmp.Or(foreignKinds[c.typ], value.String)}
}

// Span is the bytes of a file from Start up to End.
type Span struct{ Start, End int64 }

// Unused lists, in order, the parts of the file that hold other columns than the given
// ones. Like OpenForeign, it reads only the footer.
func (f *ForeignFile) Unused(columns []int) ([]Span, error) {
	used, _ := f.leaves(columns)
	var chunks, spans []Span
	err := f.eachChunk(func(c columnChunk) {
		if _, isUsed := slices.BinarySearch(used, c.leaf); !isUsed && 0 < c.Start && c.Start < c.End {
			chunks = append(chunks, c.Span)
		}
	})
	slices.SortFunc(chunks, func(a, b Span) int { return cmp.Compare(a.Start, b.Start) })
	for _, s := range chunks {
		if last := len(spans) - 1; last >= 0 && spans[last].End == s.Start {
			spans[last].End = s.End
		} else {
			spans = append(spans, s)
		}
	}
	return spans, err
}
