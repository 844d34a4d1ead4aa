package sniff

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/text/encoding"

	"dorisgo/client/bulkload"
	"dorisgo/client/streamload"
	"dorisgo/load"
)

// SampleBytes is how much of a file's start shows its form.
const SampleBytes = 1 << 20

// Options are what the user has said.
type Options struct {
	// Headers are Stream Load's, with names in lower case.
	Headers map[string]string
	// Encoding is a name that the web knows. Decimal is "." or ",", and DateOrder "dmy", "mdy"
	// or "ymd". Each is found if it is empty.
	Encoding, Decimal, DateOrder string
	// AnyBytes says that a text need not be UTF-8.
	AnyBytes bool
	// StreamBytes is how much of a stream to wait for, if less than SampleBytes.
	StreamBytes int64
	// NewTable says that the table is made for the file, so that no script relies on rows with
	// tabs being left as they are. A Draft sets it in the files that it is shown.
	NewTable bool
	// NullWords are the Draft's, for the files that it was made for.
	NullWords []string
	// LogTimes says that a log is read as with the format log, which finds each line's time and level.
	LogTimes bool
}

// Check reports an option that has no meaning.
func (o *Options) Check() error {
	switch {
	case o.Decimal != "" && !slices.Contains(numbers.choices, o.Decimal):
		return fmt.Errorf("--decimal %s: give . or ,", o.Decimal)
	case o.DateOrder != "" && !slices.Contains(dates.choices, o.DateOrder):
		return fmt.Errorf("--date-order %s: give dmy, mdy or ymd", o.DateOrder)
	case o.Encoding != "":
		_, err := encodingOf(o.Encoding)
		return err
	}
	return nil
}

// File is a source whose first bytes are known. One goroutine uses it.
type File struct {
	source *bulkload.Source
	o      Options
	// sample is the start of the text, unpacked and in UTF-8; whole says that it is all.
	sample []byte
	whole  bool
	// packed is a compression that the header compress_type leaves to the server.
	packed string
	// encoding is nil for UTF-8. In a wide one, ASCII takes more than a byte.
	encoding encoding.Encoding
	wide     bool
	notes
}

// notes are what the user is told.
type notes struct{ found, warnings []string }

func (n *notes) find(format string, args ...any) {
	n.found = append(n.found, fmt.Sprintf(format, args...))
}

func (n *notes) warn(format string, args ...any) {
	n.warnings = append(n.warnings, fmt.Sprintf(format, args...))
}

// Open looks at the start of a source, and has it unpacked if need be.
func Open(ctx context.Context, s *bulkload.Source, o Options) (*File, error) {
	f := &File{source: s, o: o, packed: o.Headers["compress_type"]}
	if err := f.unpack(ctx); err != nil {
		return nil, err
	}
	if !f.isText() {
		return f, nil
	}
	if err := f.checkBytes(); err != nil {
		return nil, err
	}
	if err := f.decode(); err != nil {
		return nil, err
	}
	f.sample = bytes.TrimPrefix(f.sample, []byte(byteOrderMark))
	return f, nil
}

// headers returns a copy of those that were given, for a plan to change.
func (f *File) headers() map[string]string { return maps.Collect(maps.All(f.o.Headers)) }

// format is the header's, or parquet or arrow for such a file; "" if the text has to tell.
func (f *File) format() string {
	given := strings.ToLower(f.o.Headers["format"])
	if given == "" && bytes.HasPrefix(f.sample, []byte("PAR1\x15")) {
		return "parquet"
	}
	if given == "" && isArrow(f.sample) {
		return "arrow"
	}
	return given
}

func (f *File) isText() bool {
	format := f.format()
	return format == "" || format == "json" || format == linesFormat || format == logFormat || strings.HasPrefix(format, "csv")
}

// text is a format of rows that has been laid out for a table.
type text interface {
	// walk calls visit for each row of a text from its start, until that returns false.
	walk(r io.Reader, visit func(line int, values []item) bool) error
	// convert writes the rows as Stream Load reads them.
	convert(w io.Writer, r io.Reader, first bool) error
	// audit reads a whole text, and tells what is left out of it. It runs beside convert.
	audit(r io.Reader, converted bool) notes
	plan() *plan
}

// item is a value of a row.
type item struct {
	field *field
	text  string
	// json says that the text is JSON other than a string; null that there is no value.
	json, null bool
	// quoted says that JSON has it as a string, so that its writer meant no number.
	quoted bool
	// enclosed says that a CSV has it in quotes.
	enclosed bool
}

// sent is the value in the spelling that the server gets.
func (v item) sent() string {
	if v.json {
		return v.text
	}
	return v.field.spelled(v.text)
}

// plan is what is known of a text's rows.
type plan struct {
	notes
	headers map[string]string
	fields  []*field
	// tidy says that lines are to be left out or mended; uncut that rows cannot be told apart
	// before that.
	tidy, uncut bool
	// described says that the headers alone would have loaded the file, which a script may
	// rely on; bare that it has tabs and no header as well.
	described, bare bool
	// commaLand says that the separator is that of countries with a decimal comma.
	commaLand bool
	// flaw is the first row that the server will refuse, and doubt what is unsure of a new
	// table's header; "" for none.
	flaw, doubt string
	// omitted is what is left out of the rows that were seen; partly says that there are more.
	omitted notes
	partly  bool
	// byKeys says that the fields are named in each row.
	byKeys bool
}

// lay finds the format of the text, and its fields in a table.
func (f *File) lay(ctx context.Context, t *table) (text, error) {
	format, kind := f.format(), ""
	if !f.isDescribed() && !logName.MatchString(filepath.Base(f.source.Name)) {
		kind = f.textKind()
	}
	other := fmt.Errorf("this is %s. -H 'format: lines' loads it as one row for each line", kind)
	switch {
	case kind != "" && t.fresh:
		return nil, other
	case format == logFormat, f.takesTimedLines(t):
		return f.layTimedLog(t)
	case format == linesFormat, f.takesLines(t):
		return f.layLines(t)
	case format == "json", format == "" && f.looksLikeJSON(t):
		return f.layJSON(ctx, t, false)
	case f.hasArraysAsRows(t):
		return nil, errors.New("this is a JSON array without objects, whose keys would name the columns: write each row as an object, or as a line of CSV")
	}
	s, err := f.layCSV(ctx, t)
	// What fits a table that exists is loaded, whatever it looks like.
	switch unfit := err != nil || s.header == nil && s.rows.fields != nil && s.width != len(s.rows.fields); {
	case kind != "" && (unfit || s.header == nil && s.rows.flaw != ""):
		return nil, other
	case unfit && !t.fresh && !f.isDescribed() && ctx.Err() == nil && f.isLog():
		if t.suitsTimedLog() {
			return f.layTimedLog(t)
		}
		return nil, errNoLineColumn(t)
	case err != nil:
		return nil, err
	}
	return s, nil
}

// hasArraysAsRows reports whether the text is one JSON array or one on each line, and these
// cannot be the values of a table's only column.
func (f *File) hasArraysAsRows(t *table) bool {
	start := bytes.TrimSpace(f.sample)
	line, _, _ := bytes.Cut(f.sample, []byte("\n"))
	if !bytes.HasPrefix(start, []byte("[")) || bytes.Contains(line, []byte("\t")) || !t.fresh && (len(t.sources) < 2 || f.o.Headers["column_separator"] != "") {
		return false
	}
	return json.Valid(start) || json.Valid(line) && bytes.Contains(line, []byte(",")) || !f.whole && bytes.HasPrefix(start, []byte("[["))
}

// Plan is how a file goes into a table.
type Plan struct {
	bulkload.Reading
	file *File
	text text
}

// Into finds how to load the file into a table. columns is nil if they are not known.
func (f *File) Into(ctx context.Context, columns []streamload.Column) (*Plan, error) {
	p := &Plan{file: f, Reading: bulkload.Reading{Headers: f.headers(), Warnings: slices.Clone(f.warnings)}}
	switch {
	case f.format() == "parquet":
		p.Headers["format"], p.Found = "parquet", strings.Join(append([]string{"Parquet"}, f.found...), ", ")
		return p, cmp.Or(p.bindParquet(columns), f.checkGuessedParquet(ctx, columns))
	case f.format() == "arrow":
		p.Headers["format"], p.Found = "arrow", strings.Join(append([]string{"an Arrow stream"}, f.found...), ", ")
		fallthrough
	case !f.isText():
		p.addFolders(columns, nil)
		return p, refuseUnchecked(columns)
	case f.whole && len(bytes.TrimSpace(f.sample)) == 0:
		p.Warnings = append(p.Warnings, "the file is empty")
		return p, nil
	}
	t, err := newTable(columns, p.Headers)
	if err != nil {
		return nil, err
	}
	t.folders = foldersOf(f.source.Name)
	if p.text, err = f.layInFolders(ctx, t); err != nil {
		return nil, err
	}
	rows := p.text.plan()
	if !rows.bare || f.o.Decimal != "" || f.o.DateOrder != "" {
		if err := f.survey(ctx, p.text, false); err != nil {
			return nil, err
		}
		if err := rows.resolve(&f.o); err != nil {
			return nil, err
		}
	}
	if err := f.checkGuessed(ctx, p.text, columns); err != nil {
		return nil, err
	}
	p.Headers, p.Found = rows.headers, strings.Join(slices.Concat(rows.found, f.found), ", ")
	p.Warnings = append(p.Warnings, rows.warnings...)
	var fields []string
	for _, x := range rows.fields {
		fields = append(fields, x.column)
		if i := indexOf(columns, x.column); i >= 0 && slices.Contains(f.o.NullWords, columns[i].Name) {
			x.blanks, x.keepsNaN = true, columns[i].Type == "DOUBLE"
		}
	}
	p.addFolders(columns, fields)
	p.convertIfNeeded()
	p.Log = p.IsTimedLog() || f.format() == linesFormat || logName.MatchString(filepath.Base(f.source.Name))
	if log, ok := p.text.(*timedLog); ok && f.packed == "" {
		p.After = func(before []byte) func(io.Writer, io.Reader, bool) error {
			return p.converter(log.after(before), true)
		}
	}
	if rows.partly {
		p.Audit = p.audit
	} else {
		p.Warnings = append(p.Warnings, rows.omitted.warnings...)
	}
	return p, nil
}

// audit is the Reading's.
func (p *Plan) audit(r io.Reader) (warnings []string) {
	_ = p.file.read(r, p.Encoded, func(r io.Reader) error { // the load meets the same error
		warnings = p.text.audit(r, p.text.plan().rewrites()).warnings
		return nil
	})
	return warnings
}

// rewrites reports whether the rows are converted.
func (p *plan) rewrites() bool {
	return p.tidy || slices.ContainsFunc(p.fields, (*field).rewritten)
}

// convertIfNeeded sets the conversions of a file that Stream Load cannot read as it is.
func (p *Plan) convertIfNeeded() {
	f, rows := p.file, p.text.plan()
	respell := rows.rewrites()
	if f.wide && f.packed == "" {
		p.Decode = f.decoded
	}
	if p.Encoded = f.encoding != nil && p.Decode == nil; !respell && !p.Encoded {
		return
	}
	delete(p.Headers, "compress_type")
	p.Whole = f.packed != "" || rows.uncut
	if rows.uncut && respell {
		delete(p.Headers, "strip_outer_array")
		p.Headers["read_json_by_line"] = "true"
	}
	p.Convert = p.converter(p.text, respell)
}

func (p *Plan) converter(t text, respell bool) func(w io.Writer, r io.Reader, first bool) error {
	return func(w io.Writer, r io.Reader, first bool) error {
		return p.file.read(r, p.Encoded, func(r io.Reader) error {
			if respell {
				return t.convert(w, r, first)
			}
			_, err := io.Copy(w, r)
			return err
		})
	}
}

// read shows some bytes of the file to use, without the compression that was left to the server. With decode they are in UTF-8.
func (f *File) read(r io.Reader, decode bool, use func(io.Reader) error) error {
	if f.packed != "" {
		u, err := load.Decompress(f.packed, r, 1<<62)
		if err != nil {
			return err
		}
		defer u.Close()
		r = u
	}
	if decode && f.encoding != nil {
		r = f.decoded(r)
	}
	return use(r)
}

// survey shows each value to its field: those of the sample, and then those of the whole
// file if it can be read twice and its spellings or, with all, its types are in question.
func (f *File) survey(ctx context.Context, t text, all bool) error {
	see := func(line int, values []item) bool {
		for _, v := range values {
			v.field.see(line, v)
		}
		return ctx.Err() == nil
	}
	rows, again := t.plan(), f.rereadable()
	walk := func(r io.Reader) error { return t.walk(r, see) }
	if !all || !again {
		if err := f.scan(ctx, false, walk); err != nil || !again || !slices.ContainsFunc(rows.fields, (*field).doubtful) {
			return err
		}
		for _, x := range rows.fields {
			x.evidence = evidence{}
		}
	}
	return f.scan(ctx, true, walk)
}

// rereadable reports whether there is more than the sample, and that can be read before the load.
func (f *File) rereadable() bool { return !f.whole && !f.source.Once() }

// scan has the text read: all of it, or the sample.
func (f *File) scan(ctx context.Context, all bool, read func(io.Reader) error) error {
	if !all {
		// The sample may end within a value; the server tells of other damage.
		_ = read(bytes.NewReader(f.lines()))
		return ctx.Err()
	}
	source, err := f.source.Open(ctx)
	if err != nil {
		return err
	}
	defer source.Close()
	return errors.Join(f.read(source, true, read), ctx.Err())
}

// lines is the sample without a last line that may be cut short.
func (f *File) lines() []byte {
	if i := bytes.LastIndexAny(f.sample, "\r\n"); !f.whole && i >= 0 {
		return f.sample[:i+1]
	}
	return f.sample
}

// Rows are the first n rows as they are sent, under the names of their columns. NULL is nil.
// What the server would say of the sample is added to the warnings.
func (p *Plan) Rows(ctx context.Context, n int) (names []string, rows [][]*string, _ error) {
	if p.file.format() == "parquet" {
		return p.file.parquetRows(ctx, n)
	}
	if p.text == nil {
		return nil, nil, nil
	}
	plan := p.text.plan()
	places := map[*field]int{}
	for _, x := range plan.fields {
		if x.column != "" {
			places[x], names = len(names), append(names, x.column)
		}
	}
	if plan.partly {
		p.Warnings = append(p.Warnings, plan.omitted.warnings...)
	}
	if plan.flaw != "" {
		p.Warnings = append(p.Warnings, plan.flaw+": the server will refuse such rows")
	}
	told := map[*field]bool{}
	err := p.file.scan(ctx, false, func(r io.Reader) error {
		return p.text.walk(r, func(line int, values []item) bool {
			row := make([]*string, len(names))
			for _, v := range values {
				i, shown := places[v.field]
				if !shown || v.null {
					continue
				}
				row[i] = new(v.sent())
				switch x := v.field; {
				case told[x]:
				case !v.json && !x.kind.takes(*row[i]):
					told[x] = true
					p.Warnings = append(p.Warnings, fmt.Sprintf("column %s cannot hold %s, which makes a bad row", x.column, witness{line, v.text}))
				case x.kind == integer && rounds(0, *row[i]):
					told[x] = true
					p.Warnings = append(p.Warnings, fmt.Sprintf("column %s has whole numbers, so %s is rounded", x.column, witness{line, v.text}))
				}
			}
			if len(rows) < n {
				rows = append(rows, row)
			}
			return true
		})
	})
	return names, rows, err
}
