package ddl

import (
	"slices"
	"strconv"
	"strings"

	"dorisgo/meta"
	"dorisgo/sql/token"
	"dorisgo/value/sets"
)

// createTable reads what follows CREATE TABLE.
func (p *parser) createTable() (read Statement) {
	s := &CreateTable{IfNotExists: p.Accept("IF", "NOT", "EXISTS"), Name: p.table(), Dump: p.dump}
	if err := token.Try(func() { read = p.tableDefinition(s) }); err != nil {
		p.Fail(s.named(err))
	}
	return read
}

// tableDefinition reads what follows the table's name.
func (p *parser) tableDefinition(s *CreateTable) Statement {
	if p.Accept("LIKE") {
		return p.createTableLike(s)
	}
	var names []string
	switch {
	case !p.IsSign('(') || p.atQuery():
	case p.atNames():
		names = p.names()
	default:
		p.tableElements(s)
	}
	for !p.atEnd() {
		if p.Accept("WITH", "SYSTEM", "VERSIONING") {
			p.lack(&s.Lost, "SYSTEM VERSIONING", "the table keeps no history")
			continue
		}
		if p.Accept("AS") || p.atQuery() {
			p.impliedKeys(s)
			return p.createTableAs(s, names)
		}
		p.tableClause(s)
	}
	if names != nil {
		p.Wrong(p.Peek(), "AS SELECT, or a type for each column")
	}
	p.impliedKeys(s)
	s.keyChangeLog()
	return s
}

// tableElements reads the columns and indexes between the parentheses. A comma may
// end them.
func (p *parser) tableElements(s *CreateTable) {
	p.ExpectSign('(')
	for {
		switch {
		case p.Accept("PERIOD", "FOR"):
			p.period(s)
		case p.atIndex():
			s.Indexes = append(s.Indexes, p.index())
		default:
			c := p.columnDef()
			s.Columns, s.Indexes = append(s.Columns, c), append(s.Indexes, c.Indexes...)
		}
		if !p.AcceptSign(',') || p.IsSign(')') {
			break
		}
	}
	p.ExpectSign(')')
}

// tableClause reads one clause after the columns. Their order is free.
func (p *parser) tableClause(s *CreateTable) {
	switch {
	case p.Accept("ENGINE"):
		p.AcceptSign('=')
		s.Engine = upper([]byte(p.nameOrString()))
	case p.Accept("DUPLICATE"):
		p.keys(s, meta.DuplicateKeys)
	case p.Accept("UNIQUE"), p.Accept("PRIMARY"): // here, PRIMARY KEY is StarRocks' name for it
		p.keys(s, meta.UniqueKeys)
	case p.Accept("AGGREGATE"):
		p.keys(s, meta.AggregateKeys)
	case p.Accept("CLUSTER", "BY"), p.Accept("ORDER", "BY"):
		s.Lost = append(s.Lost, lostClusterBy)
		p.list(func() {
			s.tuned = append(s.tuned, p.Name())
			p.Accept("ASC")
		})
	case p.Accept("COMMENT"):
		p.AcceptSign('=')
		s.Comment = p.Str()
	case p.foreignPartitions(s):
	case s.Partition == nil && p.IsWord("PARTITION", "AUTO"):
		s.Partition = p.partitionBy()
	case p.Accept("DISTRIBUTED"):
		s.Distribution = p.distribution()
	case p.Accept("ROLLUP"):
		s.Lost = append(s.Lost, lostRollup)
		p.list(func() { s.tuned = append(s.tuned, p.rollup()...) })
	case p.Accept("PROPERTIES"):
		s.Properties = append(s.Properties, p.properties()...)
	case p.Accept("BROKER"):
		p.unsupported("CREATE TABLE with BROKER")
	case p.Accept("AUTO_INCREMENT"):
		p.autoStart(s)
	case s.Engine == "MRG_MYISAM" && p.Accept("UNION"):
		p.AcceptSign('=')
		p.skipParens()
	case p.AcceptSign(','), p.ignoredOption(&s.Lost):
	default:
		p.Wrong(p.Peek(), "{<EOF>, 'COMMENT', 'DISTRIBUTED', 'DUPLICATE', 'ENGINE', 'PARTITION', 'PROPERTIES', 'UNIQUE'}")
	}
}

func (p *parser) keys(s *CreateTable, k meta.KeysType) {
	if s.Keys != 0 {
		p.Wrong(p.Peek(), "one key clause only")
	}
	p.Expect("KEY")
	s.Keys, s.KeyColumns = k, p.names()
}

// distribution reads what follows DISTRIBUTED.
func (p *parser) distribution() *Distribution {
	d := &Distribution{}
	p.Expect("BY")
	if p.expectOne("{'HASH', 'RANDOM'}", "HASH", "RANDOM") == "HASH" {
		d.Columns = p.names()
	}
	if p.Accept("BUCKETS") && !p.Accept("AUTO") {
		t := p.Peek()
		if d.Buckets = p.small(); d.Buckets == 0 {
			p.Wrong(t, "a number of buckets greater than zero or AUTO")
		}
	}
	return d
}

// columnDef reads one column.
func (p *parser) columnDef() ColumnDef {
	c := ColumnDef{Name: p.Name()}
	p.columnType(&c)
	c.Nullable = !c.namesSet()
	for p.columnOption(&c) {
	}
	return c
}

// columnType reads a type and its parameters.
func (p *parser) columnType(c *ColumnDef) {
	switch {
	case p.Accept("DOUBLE", "PRECISION"):
		c.TypeName = "double"
	case p.Accept("CHARACTER", "VARYING"):
		c.TypeName = "varchar"
	case p.Accept("SERIAL"):
		c.TypeName, c.Unsigned = "bigint", true
		c.AutoIncrement, c.Serial = true, true
	default:
		p.Accept("NATIONAL")
		c.TypeName = p.Name()
	}
	if name := strings.ToLower(c.TypeName); name == "enum" || name == "set" {
		c.Members = listOf(p, p.Str)
		return
	}
	if p.IsSign('<') {
		p.nestedType(c)
		return
	}
	if !p.AcceptSign('(') {
		return
	}
	// VARCHAR(*) is the longest one.
	if !p.AcceptSign('*') {
		c.TypeParams = eachOf(p, p.small)
	}
	p.ExpectSign(')')
}

// nestedType reads the angle brackets of a type, whose grammar is that of package value.
func (p *parser) nestedType(c *ColumnDef) {
	if strings.EqualFold(c.TypeName, "variant") {
		p.variantProperties(c)
		return
	}
	if !slices.Contains([]string{"array", "map", "struct"}, strings.ToLower(c.TypeName)) {
		p.unsupported("type " + c.TypeName)
	}
	text := []byte(c.TypeName)
	for depth, more := 0, true; more; more = depth > 0 {
		switch t := p.Next(); {
		case t.Kind == token.EOF, t.Kind == token.Unterminated:
			p.Wrong(t, "'>'")
		case t.IsWord(p.Src, "COMMENT") && p.Peek().Kind == token.String:
			p.Next()
			if !slices.Contains(c.Lost, lostFieldComments) {
				c.Lost = append(c.Lost, lostFieldComments)
			}
		default:
			if t.Is(p.Src, '<') {
				depth++
			} else if t.Is(p.Src, '>') {
				depth--
			}
			text = append(append(text, ' '), p.Text(t)...)
		}
	}
	c.Nested = string(text)
}

const lostFieldComments = "the comments of fields are not kept"

var aggregateWords = []string{
	"SUM", "MIN", "MAX", "REPLACE", "REPLACE_IF_NOT_NULL", "HLL_UNION",
	"BITMAP_UNION", "QUANTILE_UNION", "GENERIC",
}

// columnOption reads one of the clauses of a column; false if none comes next.
func (p *parser) columnOption(c *ColumnDef) bool {
	switch {
	case p.Accept("NOT"):
		p.Expect("NULL")
		c.Nullable = false
	case p.Accept("NULL"):
		c.Nullable = true
	case p.Accept("KEY"):
		c.Key = true
	case c.namesSet() && p.Accept("DEFAULT", strings.ToUpper(c.TypeName)+"_EMPTY"):
		c.Default = literal(sets.Empty)
	case p.Accept("DEFAULT"):
		p.columnDefault(c)
	case p.Accept("COMMENT"):
		c.Comment = p.Str()
	case p.Accept("AUTO_INCREMENT"):
		if c.AutoIncrement = true; p.AcceptSign('(') {
			c.AutoStart = new(p.integer())
			p.ExpectSign(')')
		}
	case p.Accept("ON", "UPDATE"):
		if t := p.Peek(); p.defaultValue().Kind != meta.DefaultCurrentTimestamp {
			p.Wrong(t, "CURRENT_TIMESTAMP")
		}
		c.OnUpdate = true
	case p.Accept("WITH", "LOCAL", "TIME", "ZONE"):
		c.LocalZone = true
	case p.Accept("UNSIGNED"):
		c.Unsigned = true
	case p.Accept("ZEROFILL"):
		c.Unsigned, c.Lost = true, append(c.Lost, "ZEROFILL is ignored")
	case p.AcceptOne("SIGNED", "BINARY") != "", p.textOption(&c.Lost), p.columnIndex(c):
	case p.IsWord("GENERATED", "AS"):
		p.generated(c)
	case p.Accept("INVISIBLE"):
		c.Lost = append(c.Lost, "INVISIBLE is ignored")
	case p.Accept("WITHOUT", "SYSTEM", "VERSIONING"):
	case p.AcceptOne("COLUMN_FORMAT", "STORAGE") != "":
		p.Name()
	default:
		agg := p.AcceptOne(aggregateWords...)
		if agg == "" {
			return false
		}
		c.Aggregate = agg
	}
	return true
}

// defaultValue reads what follows DEFAULT.
func (p *parser) defaultValue() *meta.Default {
	if !p.AcceptSign('(') {
		return p.bareDefault()
	}
	d := p.bareDefault()
	p.ExpectSign(')')
	return d
}

func (p *parser) bareDefault() *meta.Default {
	t := p.Next()
	switch t.Kind {
	case token.String:
		return literal(string(token.Unquote(nil, p.Text(t), p.NoBackslash)))
	case token.Integer, token.Number:
		return literal(string(p.Text(t)))
	case token.Punct:
		if t.Is(p.Src, '[') && p.AcceptSign(']') {
			return literal("[]")
		}
		if t.Is(p.Src, '-') && p.Peek().IsNumber() {
			return literal("-" + string(p.Text(p.Next())))
		}
	case token.Word:
		switch w := upper(p.Text(t)); w {
		case "NULL":
			return &meta.Default{Kind: meta.DefaultNull}
		case "TRUE":
			return literal("1")
		case "FALSE":
			return literal("0")
		case "_UTF8MB4", "_UTF8MB3", "_UTF8", "_LATIN1", "_ASCII":
			return literal(p.Str())
		case "B":
			if p.Peek().Kind != token.String {
				break
			}
			if n, err := strconv.ParseUint(p.Str(), 2, 64); err == nil {
				return literal(strconv.FormatUint(n, 10))
			}
		case "CURRENT_TIMESTAMP", "NOW", "LOCALTIME", "LOCALTIMESTAMP":
			return &meta.Default{Kind: meta.DefaultCurrentTimestamp, Scale: p.optionalScale()}
		case "CURRENT_DATE", "CURDATE":
			p.optionalScale()
			return &meta.Default{Kind: meta.DefaultCurrentDate}
		case "PI", "E", "BITMAP_EMPTY", "HLL_EMPTY":
			p.unsupported("DEFAULT " + w)
		}
	}
	p.Wrong(t, "{'CURRENT_DATE', 'CURRENT_TIMESTAMP', 'NULL', number, string}")
	return nil
}

func literal(text string) *meta.Default {
	return &meta.Default{Kind: meta.DefaultLiteral, Text: text}
}

// optionalScale reads (p), () or nothing.
func (p *parser) optionalScale() uint8 {
	if !p.AcceptSign('(') || p.AcceptSign(')') {
		return 0
	}
	t := p.Peek()
	n := p.small()
	if n > 6 {
		p.Wrong(t, "a precision from 0 to 6")
	}
	p.ExpectSign(')')
	return uint8(n)
}
