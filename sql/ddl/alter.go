package ddl

import (
	"slices"
	"strconv"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/token"
)

// AlterTable is an ALTER TABLE of the definition, or CREATE INDEX, or DROP INDEX.
type AlterTable struct {
	Name TableName
	// NewName is set if the table is renamed.
	NewName TableName
	// Distribution is set if the rows are dealt into new buckets.
	Distribution *Distribution
	// Timeout bounds a job; 0 is the default.
	Timeout time.Duration
	// SpellsKeys is set by the caller for migration tools.
	SpellsKeys bool
	changes    []change
}

// CancelAlter is CANCEL ALTER TABLE COLUMN FROM table [(job, ...)].
type CancelAlter struct {
	Name TableName
	Jobs []int64
}

// jobs reads [(job, ...)].
func (p *parser) jobs() []int64 {
	if !p.IsSign('(') {
		return nil
	}
	return listOf(p, p.integer)
}

// change is one clause of ALTER TABLE.
type change func(*builder) error

// RenameTables is RENAME TABLE From[0] TO To[0], ...
type RenameTables struct {
	From, To []TableName
	// Materialized is set for ALTER MATERIALIZED VIEW ... RENAME.
	Materialized bool
}

func (p *parser) renameTables() Statement {
	if p.AcceptOne("TABLE", "TABLES") == "" {
		p.refuse("RENAME", "TABLE")
	}
	s := &RenameTables{}
	for more := true; more; more = p.AcceptSign(',') {
		s.From = append(s.From, p.table())
		p.Expect("TO")
		s.To = append(s.To, p.table())
	}
	return s
}

// alterDefinition reads the clauses of ALTER TABLE, in Doris' or MySQL's spelling.
func (p *parser) alterDefinition(name TableName) Statement {
	s := &AlterTable{Name: name}
	// Table options need no comma between them.
	for more := true; more; more = p.AcceptSign(',') || p.IsWord("COLLATE", "DEFAULT", "CHARSET", "COMMENT", "AUTO_INCREMENT") {
		if c := p.alterClause(s); c != nil {
			s.changes = append(s.changes, c)
		}
		if p.IsWord("TO", "IN", "FROM") {
			p.unsupported("ROLLUP")
		}
		for _, kv := range p.optionalProperties() {
			if kv.Key == "series_key" {
				s.changes = append(s.changes, func(b *builder) error { return b.setSeriesKey(kv.Value) })
				continue
			}
			if kv.Key != "timeout" {
				p.unsupported("property " + token.Shown([]byte(kv.Key)) + " of a schema change")
			}
			seconds, err := strconv.ParseInt(kv.Value, 10, 32)
			if err != nil || seconds < 1 {
				p.badProperty("Invalid timeout format: %s is not a positive number of seconds", token.Shown([]byte(kv.Value)))
			}
			s.Timeout = time.Duration(seconds) * time.Second
		}
	}
	return s
}

// alterHint reads ALGORITHM or LOCK. No change locks the table.
func (p *parser) alterHint() bool {
	if p.AcceptOne("ALGORITHM", "LOCK") == "" {
		return false
	}
	p.AcceptSign('=')
	p.Name()
	return true
}

func (p *parser) alterClause(s *AlterTable) change {
	if p.Accept("ADD", "PARTITION") || p.Accept("DROP", "PARTITION") {
		p.unsupported("changing partitions and columns in one statement")
	}
	ahead := *p
	if verb := ahead.AcceptOne("ADD", "DROP", "MODIFY", "RENAME"); verb != "" {
		if object := ahead.AcceptOne("PARTITION", "TEMPORARY", "ROLLUP", "DISTRIBUTION"); object != "" {
			p.unsupported("ALTER TABLE " + verb + " " + object)
		}
	}
	var lost []string
	switch {
	case p.Accept("ADD"):
		return p.alterAdd()
	case p.Accept("DROP"):
		return p.alterDrop()
	case p.Accept("COMMENT"), p.acceptBeforeString("MODIFY", "COMMENT"):
		p.AcceptSign('=')
		text := p.Str()
		return func(b *builder) error { b.t.Comment = text; return nil }
	case p.IsWord("MODIFY", "CHANGE"):
		return p.alterModify()
	case p.Accept("ALTER"):
		return p.alterDefault()
	case p.Accept("RENAME"):
		return p.alterRename(s)
	case p.Accept("ORDER", "BY"):
		names := p.names()
		return func(b *builder) error { return b.reorder(names) }
	case p.Accept("AUTO_INCREMENT"):
		p.AcceptSign('=')
		start := p.integer()
		return func(b *builder) error { b.t.AutoStart = max(start, 1); return b.checkAutoStart() }
	case p.Accept("ENGINE"):
		p.AcceptSign('=')
		if name := upper([]byte(p.nameOrString())); name != "OLAP" && !slices.Contains(mysqlEngines, name) {
			p.unsupported("ENGINE=" + token.Shown([]byte(name)))
		}
	case p.Accept("DISTRIBUTED"):
		if s.Distribution = p.distribution(); s.Distribution.Buckets == 0 {
			p.Fail(analysis("ALTER TABLE ... DISTRIBUTED BY needs a number of BUCKETS"))
		}
	case p.alterHint():
	case p.Accept("CONVERT", "TO") && p.textOption(&lost), p.ignoredOption(&lost):
		return func(b *builder) error { b.warn(lost...); return nil }
	default:
		p.refuse("ALTER TABLE", "{'ADD', 'DROP', 'MODIFY', 'RENAME', 'SET'}")
	}
	return nil
}

// acceptBeforeString reads the words if a string follows them.
func (p *parser) acceptBeforeString(words ...string) bool {
	ahead := *p
	return ahead.Accept(words...) && ahead.Peek().Kind == token.String && p.Accept(words...)
}

// position is FIRST or AFTER a column; the zero value is neither.
type position struct {
	first bool
	after string
}

func (p *parser) position() position {
	if p.Accept("AFTER") {
		return position{after: p.Name()}
	}
	return position{first: p.Accept("FIRST")}
}

func (p *parser) alterAdd() change {
	if p.atIndex() {
		d := p.index()
		return func(b *builder) error { return b.addIndexes(d) }
	}
	p.Accept("COLUMN")
	ifNotExists := p.Accept("IF", "NOT", "EXISTS")
	var defs []ColumnDef
	var at position
	if p.IsSign('(') {
		defs = listOf(p, p.columnDef)
	} else {
		defs, at = []ColumnDef{p.columnDef()}, p.position()
	}
	return func(b *builder) error {
		for i := range defs {
			if ifNotExists && b.t.ColumnByName(defs[i].Name) >= 0 {
				continue
			}
			if err := b.addColumn(&defs[i], at); err != nil {
				return err
			}
		}
		return nil
	}
}

var errPrimaryKey error = doriserr.New(doriserr.Unsupported, "changing the PRIMARY KEY is not supported: declare it in CREATE TABLE")

func (p *parser) alterDrop() change {
	switch {
	case p.Accept("PRIMARY", "KEY"):
		p.Fail(errPrimaryKey)
	case p.AcceptOne("INDEX", "KEY") != "":
		return p.dropIndex(false)
	case p.Accept("FOREIGN", "KEY"), p.AcceptOne("CHECK", "CONSTRAINT") != "":
		return p.dropIndex(true)
	}
	p.Accept("COLUMN")
	ifExists, name := p.Accept("IF", "EXISTS"), p.Name()
	p.AcceptOne("CASCADE", "RESTRICT")
	return func(b *builder) error {
		if ifExists && b.t.ColumnByName(name) < 0 {
			return nil
		}
		return b.dropColumn(name)
	}
}

func (p *parser) dropIndex(constraint bool) change {
	ifExists, name := p.Accept("IF", "EXISTS"), p.Name()
	return func(b *builder) error {
		i := b.findIndex(name, constraint)
		if i < 0 { // UNIQUE is a constraint too
			i = b.findIndex(name, false)
		}
		switch {
		case i < 0 && ifExists:
		case i < 0:
			return analysis("index %s does not exist", name)
		case b.t.Indexes[i].Kind == meta.PrimaryKey:
			return errPrimaryKey
		default:
			b.t.Indexes = slices.Delete(b.t.Indexes, i, i+1)
		}
		return nil
	}
}

// alterModify reads MODIFY, or CHANGE, which also renames.
func (p *parser) alterModify() change {
	renames := p.AcceptOne("MODIFY", "CHANGE") == "CHANGE"
	p.Accept("COLUMN")
	start := p.Pos
	name := p.Name()
	if p.acceptBeforeString("COMMENT") {
		text := p.Str()
		return editColumn(name, func(c *meta.Column) { c.Comment = text })
	}
	if !renames {
		p.Pos = start
	}
	d, at := p.columnDef(), p.position()
	return func(b *builder) error {
		if renames {
			if err := b.renameColumn(name, d.Name); err != nil {
				return err
			}
		}
		return b.modifyColumn(&d, at)
	}
}

// alterDefault reads [COLUMN] name {SET DEFAULT value | DROP DEFAULT}.
func (p *parser) alterDefault() change {
	p.Accept("COLUMN")
	name := p.Name()
	var d *meta.Default
	if !p.Accept("DROP", "DEFAULT") {
		p.Expect("SET", "DEFAULT")
		d = p.defaultValue()
	}
	return editColumn(name, func(c *meta.Column) { c.Default = rounded(d, c.Type) })
}

func (p *parser) alterRename(s *AlterTable) change {
	object := p.AcceptOne("COLUMN", "INDEX", "KEY")
	if object == "" {
		p.AcceptOne("TO", "AS")
		s.NewName = p.table()
		return func(b *builder) error { b.t.Name = s.NewName.Table; return CheckTableName(b.t.Name) }
	}
	from := p.Name()
	p.Accept("TO")
	to := p.Name()
	if object == "COLUMN" {
		return func(b *builder) error { return b.renameColumn(from, to) }
	}
	return func(b *builder) error { return b.renameIndex(from, to) }
}
