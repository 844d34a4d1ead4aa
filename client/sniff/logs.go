package sniff

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"dorisgo/client/streamload"
	"dorisgo/load/csv"
	"dorisgo/value/jsonscan"
)

// linesFormat is what the header format says for one row of each line. It is not sent.
const linesFormat = "lines"

// logColumn has the lines in a table that is made for logs.
var logColumn = streamload.Column{Name: "message", Type: "STRING"}

// logIndex finds the words of any language, also those of java.lang.Error and level:error, and those of colored lines.
const logIndex = `INDEX words (message) USING INVERTED PROPERTIES ("parser" = "unicode", "stopwords" = "none", ` +
	`"char_filter_type" = "char_replace", "char_filter_pattern" = ".:", "ansi_escapes" = "ignore")`

const levels = `(TRACE|DEBUG|INFO|NOTICE|WARN|WARNING|ERROR|SEVERE|CRITICAL|FATAL)`

var (
	// logName matches app.log, app.log.1, app.log-20240309.gz, access_log and syslog.
	logName = regexp.MustCompile(`(?i)([._](log|out|err)|^(syslog|messages|dmesg))([._-][\d._-]+)?(\.(gz|bz2|lz4|zst))?$`)
	// sheetName matches the names of files whose writer meant a table.
	sheetName = regexp.MustCompile(`(?i)\.(csv|tsv|tab|psv)(\.(gz|bz2|lz4|zst))?$`)
	// stamp is a time at the start of a line, as ISO 8601, syslog, glog and the kernel write it.
	stamp = regexp.MustCompile(`^(<\d+>(1 )?)?(\[ *\d+\.\d+|\[?(\d{1,4}[-/.]\w{2,3}[-/.]\d{2,4}[T :_]|(\w{3},? )?\w{3} +\d\d?,? (\d{4} )?|[IWEF]\d{4} )?` +
		`\d\d?:\d\d:\d\d(\.\d+|,\d{3}\b)?( ?[AP]M)?( \d{4})?( ?(Z|UTC|[A-Z]{2,3}T|[+-]\d\d:?\d\d)\b)?)`)
	// afterStamp is text, where a table would have a separator.
	afterStamp = regexp.MustCompile(`^(\]|:? +[^,;\t]*\pL)`)
	// unstamped are the lines of web servers, those that begin with a level or a terminal's colour, logfmt's, and the heads of stack traces.
	unstamped = regexp.MustCompile(`^[^,;\t"]* \[\d\d/\w{3}/\d{4}:\d\d:|^\[?` + levels + `[]: ]|^(?i:` + levels + `): |^[\w.]+=("[^"]*"|[^\s,;]*) [\w.]+=|` +
		`^\x1b\[[\d;]*m|^(Exception in thread "|Caused by: |panic: |([a-z]\w*\.)+\w*(Exception|Error)(: |$))`)
	level = regexp.MustCompile(`\b` + levels + `\b`)
	// tagged are requests, and the lines that begin with a tag, as logcat's and Compose's do. A table may have them too.
	tagged = regexp.MustCompile(`^(GET|HEAD|POST|PUT|PATCH|DELETE) /\S* |^\[\pL[\w.:/-]*\] \S|^[VDIWEF]/[\w.-]+ *(\( *\d+\))?: |^[\w.-]+[_-]\d+ +\| [^|]*$`)
	// commaInPath is a request with its status, which a cut at the comma would make a number such as 2 200.
	commaInPath = regexp.MustCompile(`^[A-Z]+ /\S*,\S* \d{3}\b`)
	// event finds what programs report of their work, before any separator.
	event = regexp.MustCompile(`(?i)^[^,;|\t"]*\b((start|stopp|load|listen|(dis|re)?connect|initiali[sz]|open|clos|runn|wait|fail|finish|complet|sav|compil|process|receiv|retry)(ing|ed)|done|ready)\b`)
)

func isLogLine(line string) bool {
	if at := stamp.FindStringIndex(line); at != nil {
		return afterStamp.MatchString(line[at[1]:])
	}
	return unstamped.MatchString(line)
}

// lineBytes is how much of a line shows its kind.
const lineBytes = 500

// firstLines are the starts of the sample's first lines that have text.
func (f *File) firstLines() (lines []string) {
	d, _ := f.lineDialect() // whatever is laid out tells of a wrong header
	for _, r := range d.records(f.lines(), atoi(f.o.Headers["skip_lines"]), topRows) {
		lines = append(lines, r.raw[:min(len(r.raw), lineBytes)])
	}
	return lines
}

// isLog reports whether the text is lines rather than a table, by its name and its sample.
// The table that it goes into has no say: a file is read alike before and after that is made.
func (f *File) isLog() bool {
	name := filepath.Base(f.source.Name)
	named := logName.MatchString(name)
	// Stack traces are indented.
	all := slices.DeleteFunc(f.firstLines(), func(line string) bool { return line[0] == '#' || strings.Trim(line, "=-*") == "" })
	lines := slices.DeleteFunc(slices.Clone(all), func(line string) bool { return jsonscan.IsSpace(line[0]) })
	most := func(test func(string) bool) bool { return 2*count(lines, test) > len(lines) }
	if objects := count(lines, func(line string) bool { return strings.HasPrefix(line, `{"`) }); f.looksLikeJSON(&table{}) {
		return named && objects > 0 && slices.ContainsFunc(lines, func(line string) bool { return !strings.ContainsAny(line[:1], "{}[]/`") || isLogLine(line) })
	}
	stamped, levelled, tags := most(isLogLine), most(level.MatchString), most(tagged.MatchString)
	phrase := func(line string) bool { return strings.Contains(line, " ") || strings.HasSuffix(line, "...") }
	eventful := most(phrase) && (event.MatchString(lines[0]) || most(event.MatchString))
	wordy := len(lines) > 0 && 2*count(all, func(line string) bool { return len(strings.Fields(line)) > 2 && line[0] != '"' }) >= len(all)
	if !named && !stamped && (sheetName.MatchString(name) || !wordy && !levelled && !eventful && !tags) {
		return false
	}
	g := f.glance()
	switch {
	case named:
		return !g.headed || !g.even
	case g.headed:
		return false
	case stamped, tags && (!g.even || !g.typed || most(commaInPath.MatchString)), levelled && (!g.even || wordy && !g.typed && level.MatchString(lines[0])), eventful && (g.width < 2 && !g.listed || g.spaced):
		return true
	case g.width < 2:
		return strings.Contains(strings.TrimSpace(lines[0]), " ") && !isUsualName(lines[0]) && !g.listed
	}
	return !g.typed && !g.listed && (!g.even || g.spaced)
}

// glance is what a sample looks like as a table of its most regular dialect.
type glance struct {
	// width is 0 if there is no such dialect.
	width int
	// even says that all rows have that width, and typed that a column has numbers or dates.
	even, typed bool
	// headed says that a line differs from the rows as a header does, listed that the first is a
	// list of single words, and spaced that a blank follows each separator, as in a sentence.
	headed, listed, spaced bool
}

func (f *File) glance() (g glance) {
	candidates, _ := f.dialects() // as in firstLines
	sample, skip := f.lines(), atoi(f.o.Headers["skip_lines"])
	for _, d := range candidates {
		if first := d.records(sample, skip, 1); len(first) > 0 && first[0].filled() > 1 && !first[0].hasValue() {
			g.listed = g.listed || !slices.ContainsFunc(first[0].cells, func(c cell) bool { return len(strings.Fields(c.text)) > 1 && !isUsualName(c.text) })
		}
	}
	best := mostRegular(sample, skip, candidates)
	if best == nil {
		return g
	}
	s := &sheet{dialect: best[0]}
	records := s.records(sample, skip, topRows)
	p := newProfile(records)
	g.width, g.typed = len(p.columns), slices.ContainsFunc(p.columns, func(c column) bool { return c.kind != anyText })
	if header := s.guessHeader(sample, skip); header != nil && !isLogLine(header.raw) {
		v := p.judge(header)
		if g.headed = v.sure && v.words+v.misfits > 0 || g.listed; g.headed {
			records = s.records(sample, header.last, topRows)
		}
	}
	g.even = !slices.ContainsFunc(records, func(r record) bool { return len(r.cells) != g.width })
	g.spaced = !slices.ContainsFunc(records, func(r record) bool { return strings.Count(r.raw, s.separator) != strings.Count(r.raw, s.separator+" ") })
	return g
}

// lineColumn is the column that takes the lines of a log, nil if the table has no place for them.
func (f *File) lineColumn(t *table) *column {
	switch i := slices.IndexFunc(t.sources, func(c column) bool { return c.name == logColumn.Name }); {
	case t.fresh && !t.named:
		return &column{name: logColumn.Name}
	case len(t.sources) == 1 && (t.fresh || t.sources[0].kind == anyText):
		return &t.sources[0]
	case i >= 0 && !t.named && (f.o.NewTable || f.format() == linesFormat):
		return &t.sources[i]
	}
	return nil
}

// takesLines reports whether a file is a log that nothing describes otherwise, for a table with a place for it.
func (f *File) takesLines(t *table) bool {
	c := f.lineColumn(t)
	if _, quoted := f.o.Headers["enclose"]; c == nil || quoted || f.isDescribed() || !f.isLog() {
		return false
	}
	lines := f.firstLines()
	return f.o.NewTable || len(lines) == 0 || !strings.EqualFold(strings.Trim(lines[0], `" `), c.name)
}

// errNoLineColumn says how a log goes into a table with several columns.
func errNoLineColumn(t *table) error {
	name, stamps := "", ""
	for _, c := range t.sources {
		if c.kind == anyText && (name == "" || strings.EqualFold(c.name, logColumn.Name) || strings.EqualFold(c.name, "msg")) {
			name = c.name
		}
		if c.kind == moment && stamps == "" {
			stamps = ", " + Quoted(c.name) + " = now()"
		}
	}
	if name == "" {
		return fmt.Errorf("this is a log, and the table has no column for its lines: --create makes a new table for it")
	}
	return fmt.Errorf("this is a log, whose lines go into one column: name it as in -H 'columns: %s%s', or make a new table with --create", Quoted(name), stamps)
}

// lineSheet has a record of one cell for each line, and no fields yet.
func (f *File) lineSheet() (*sheet, error) {
	d, err := f.lineDialect()
	s := &sheet{dialect: d, heads: atoi(f.o.Headers["skip_lines"]), width: 1}
	s.rows = plan{headers: f.headers(), described: true, bare: true, partly: true}
	delete(s.rows.headers, "format")
	delete(s.rows.headers, "enclose")
	s.rows.find("a log, one row for each line")
	return s, err
}

// layLines makes a row of each line.
func (f *File) layLines(t *table) (text, error) {
	s, err := f.lineSheet()
	if err != nil {
		return nil, err
	}
	p := &s.rows
	c := f.lineColumn(t)
	switch {
	case c == nil && t.sources == nil:
		c = &column{name: logColumn.Name}
	case c == nil:
		return nil, errNoLineColumn(t)
	case len(t.sources) > 1:
		p.headers["columns"] = strings.TrimSuffix(Quoted(c.name)+","+p.headers["columns"], ",")
	}
	p.fields = []*field{{name: c.name, column: c.name}}
	p.headers["column_separator"] = fmt.Sprintf(`\x%x`, csv.NoSeparator)
	if s.eol == "\r" {
		p.headers["line_delimiter"] = `\r`
	}
	return s, nil
}
