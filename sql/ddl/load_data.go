package ddl

import (
	"slices"
	"strconv"
	"strings"

	"dorisgo/sql/token"
)

// LoadData is LOAD DATA LOCAL INFILE.
type LoadData struct {
	Name TableName
	File string
	// Replace is the word REPLACE.
	Replace bool
	// Settings has the clauses and properties, by the names under which be/streamload parses them.
	Settings map[string]string
}

// loadProperties are the settings that PROPERTIES may set.
var loadProperties = []string{"enclose", "escape", "exec_mem_limit", "max_filter_ratio", "partial_columns", "strict_mode", "timeout", "timezone", "trim_double_quotes"}

// loadData reads what follows LOAD.
func (p *parser) loadData() Statement {
	if !p.Accept("DATA") {
		p.refuse("LOAD", "DATA")
	}
	if p.IsWord("INFILE") {
		p.refuseWithAdvice("LOAD DATA from a file on the server", "use LOAD DATA LOCAL INFILE")
	}
	p.Expect("LOCAL", "INFILE")
	s := &LoadData{File: p.Str(), Settings: map[string]string{}}
	s.Replace = p.Accept("REPLACE")
	if p.IsWord("IGNORE") {
		p.unsupported("LOAD DATA with IGNORE")
	}
	p.Expect("INTO", "TABLE")
	s.Name = p.table()
	if p.AcceptOne("PARTITION", "PARTITIONS") != "" {
		s.Settings["partitions"] = strings.Join(p.names(), ",")
	} else if p.Accept("TEMPORARY", "PARTITION") || p.Accept("TEMPORARY", "PARTITIONS") {
		s.Settings["temporary_partitions"] = strings.Join(p.names(), ",")
	}
	if p.Accept("CHARACTER", "SET") {
		if name := p.nameOrString(); !strings.HasPrefix(strings.ToLower(name), "utf8") {
			p.unsupported("LOAD DATA in CHARACTER SET " + name)
		}
	}
	p.fileFormat(s.Settings)
	if columns := slices.Concat(p.loadFields(), p.loadAssignments()); len(columns) > 0 {
		s.Settings["columns"] = strings.Join(columns, ", ")
	}
	for _, prop := range p.optionalProperties() {
		key := strings.ToLower(prop.Key)
		if !slices.Contains(loadProperties, key) {
			p.badProperty("unknown property %s: LOAD DATA takes %s", prop.Key, strings.Join(loadProperties, ", "))
		}
		s.Settings[key] = prop.Value
	}
	return s
}

// fileFormat reads the clauses FIELDS, LINES and IGNORE.
func (p *parser) fileFormat(settings map[string]string) {
	for more := p.AcceptOne("FIELDS", "COLUMNS") != ""; more; more = p.IsWord("TERMINATED", "OPTIONALLY", "ENCLOSED", "ESCAPED") {
		switch {
		case p.Accept("OPTIONALLY", "ENCLOSED", "BY"), p.Accept("ENCLOSED", "BY"):
			settings["enclose"] = p.Str()
		case p.Accept("ESCAPED", "BY"):
			settings["escape"] = p.Str()
		default:
			settings["column_separator"] = p.terminator()
		}
	}
	if p.Accept("LINES") {
		if p.IsWord("STARTING") {
			p.unsupported("LINES STARTING BY")
		}
		settings["line_delimiter"] = p.terminator()
	}
	if p.Accept("IGNORE") {
		settings["skip_lines"] = strconv.FormatInt(p.integer(), 10)
		if !p.Accept("ROWS") {
			p.Expect("LINES")
		}
	}
}

func (p *parser) terminator() string {
	p.Expect("TERMINATED", "BY")
	text := p.Str()
	if text == "" {
		p.unsupported("TERMINATED BY ''")
	}
	return text
}

// loadFields reads the names of a file's fields. A variable such as @x is a field that
// no column takes.
func (p *parser) loadFields() (fields []string) {
	if !p.AcceptSign('(') {
		return nil
	}
	for more := true; more; more = p.AcceptSign(',') {
		if p.Peek().Kind != token.UserVar {
			fields = append(fields, quotedName(p.Name()))
			continue
		}
		name := p.variablesAsFields(p.Text(p.Next()))
		if i := slices.Index(fields, name); i >= 0 { // as in (@skip, a, @skip): the last one counts
			fields[i] = "`@ " + strconv.Itoa(i) + "`"
		}
		fields = append(fields, name)
	}
	p.ExpectSign(')')
	return fields
}

// loadAssignments reads SET a = expr, ..., which Doris has in parentheses and MySQL without.
func (p *parser) loadAssignments() (list []string) {
	if !p.Accept("SET") {
		return nil
	}
	enclosed := p.AcceptSign('(')
	for more := true; more; more = p.AcceptSign(',') {
		name := quotedName(p.Name())
		p.ExpectSign('=')
		list = append(list, name+" = "+p.fieldExpression("PROPERTIES"))
	}
	if enclosed {
		p.ExpectSign(')')
	}
	return list
}

// fieldExpression reads an expression of a load, which ends before any of the words.
func (p *parser) fieldExpression(stops ...string) string {
	expr := p.Expression(stops...)
	if len(expr) == 0 {
		p.Wrong(p.Peek(), "expression")
	}
	return p.variablesAsFields(expr)
}

// variablesAsFields writes an expression as the setting "columns" takes it: @x is `@x`,
// comments are gone, and strings do not depend on the SQL mode.
func (p *parser) variablesAsFields(expr []byte) string {
	var out []byte
	l := token.Lexer{Src: expr, NoBackslash: p.NoBackslash}
	for t, end := l.Next(), 0; t.Kind != token.EOF; t, end = l.Next(), t.End {
		if t.Pos > end {
			out = append(out, ' ')
		}
		switch text := expr[t.Pos:t.End]; t.Kind {
		case token.UserVar:
			out = token.AppendName(out, string(text))
		case token.String:
			out = token.AppendString(out, token.Unquote(nil, text, l.NoBackslash), false)
		default:
			out = append(out, text...)
		}
	}
	return string(out)
}
