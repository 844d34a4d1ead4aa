package ddl

import (
	"strings"

	"dorisgo/meta"
	"dorisgo/sql/partition"
	"dorisgo/sql/token"
)

// PartitionBy is the clause of that name as written.
type PartitionBy struct {
	Kind    meta.PartitionKind
	Columns []string
	Auto    bool
	// Unit is that of date_trunc.
	Unit meta.TimeUnit
	Defs []PartitionDef
}

// PartitionDef defines a partition by Values, by Upper, or by both ends; or a Series of them.
type PartitionDef struct {
	Name         string
	IfNotExists  bool
	Lower, Upper []partition.Literal
	Values       [][]partition.Literal
	Series       bool
	Step         int
	Unit         meta.TimeUnit
	Properties   []Property
}

// AddPartitions is ALTER TABLE ... ADD [TEMPORARY] PARTITION.
type AddPartitions struct {
	Name         TableName
	Temporary    bool
	Defs         []PartitionDef
	Distribution *Distribution
}

// DropPartitions is ALTER TABLE ... DROP [TEMPORARY] PARTITION.
type DropPartitions struct {
	Name            TableName
	Temporary       bool
	Partitions      []string
	IfExists, Force bool
}

// Recover is RECOVER of a partition, else of a table, else of a database: whichever has a name.
type Recover struct {
	Name      TableName
	Partition string
	ID        int64
	As        string
}

// EraseRecycled is DROP CATALOG RECYCLE BIN.
type EraseRecycled struct {
	Kind string // dbid, tableid or partitionid
	ID   int64
}

func (p *parser) partitionBy() *PartitionBy {
	by := &PartitionBy{Auto: p.Accept("AUTO")}
	p.Expect("PARTITION", "BY")
	if by.Kind = meta.PartitionKind(p.AcceptOne("RANGE", "LIST")); by.Kind == "" {
		p.refuse("PARTITION BY", "{'LIST', 'RANGE'}")
	}
	p.Accept("COLUMNS")
	p.list(func() {
		name := p.Name()
		if p.AcceptSign('(') {
			if !strings.EqualFold(name, "date_trunc") {
				p.unsupported("a function other than date_trunc in PARTITION BY")
			}
			name = p.Name()
			p.ExpectSign(',')
			by.Auto, by.Unit = true, p.timeUnit()
			p.ExpectSign(')')
		}
		by.Columns = append(by.Columns, name)
	})
	if p.IsSign('(') && !p.atQuery() {
		by.Defs = p.partitionDefs()
	}
	return by
}

func (p *parser) timeUnit() meta.TimeUnit {
	t := p.Peek()
	unit, ok := meta.ParseTimeUnit(p.nameOrString())
	if !ok {
		p.Wrong(t, "{'HOUR', 'DAY', 'WEEK', 'MONTH', 'QUARTER', 'YEAR'}")
	}
	return unit
}

func (p *parser) partitionDefs() (defs []PartitionDef) {
	p.list(func() {
		if p.Accept("PARTITION") {
			defs = append(defs, p.partitionDef())
		} else if !p.IsSign(')') {
			defs = append(defs, p.series())
		}
	})
	return defs
}

// partitionDef reads what follows PARTITION.
func (p *parser) partitionDef() PartitionDef {
	d := PartitionDef{IfNotExists: p.Accept("IF", "NOT", "EXISTS"), Name: p.Name()}
	if p.IsSign(',') || p.IsSign(')') || p.atEnd() {
		p.unsupported("a default partition, one without VALUES,")
	}
	switch p.Expect("VALUES"); {
	case p.Accept("LESS", "THAN"):
		d.Upper = p.tuple()
	case p.Accept("IN"):
		d.Values = listOf(p, p.tuple)
	default:
		p.ExpectSign('[')
		d.Lower = p.tuple()
		p.ExpectSign(',')
		d.Upper = p.tuple()
		p.ExpectSign(')')
	}
	if p.Accept("ENGINE") { // MySQL repeats the table's
		p.AcceptSign('=')
		p.Name()
	}
	if p.IsSign('(') {
		d.Properties = p.properties()
	}
	return d
}

func (p *parser) series() PartitionDef {
	p.Expect("FROM")
	d := PartitionDef{Series: true, Lower: p.tuple()}
	p.Expect("TO")
	d.Upper = p.tuple()
	p.Expect("INTERVAL")
	if d.Step = p.small(); p.Peek().Kind == token.Word && !p.IsWord("DISTRIBUTED", "PROPERTIES") {
		d.Unit = p.timeUnit()
	}
	return d
}

// tuple reads one value, or several in parentheses.
func (p *parser) tuple() []partition.Literal {
	if !p.IsSign('(') {
		return []partition.Literal{p.partitionValue()}
	}
	return listOf(p, p.partitionValue)
}

func (p *parser) partitionValue() partition.Literal {
	switch {
	case p.Accept("MAXVALUE"):
		return partition.Literal{Max: true}
	case p.Accept("NULL"):
		return partition.Literal{Null: true}
	}
	t := p.Peek()
	if t.Kind == token.Word && !p.IsWord("TRUE", "FALSE") {
		p.Wrong(t, "{'MAXVALUE', 'NULL', number, string}")
	}
	return partition.Literal{Text: p.bareDefault().Text}
}

// alterPartitions reads the rest of an ALTER TABLE about partitions, or returns nil.
func (p *parser) alterPartitions(name TableName) Statement {
	ahead := *p
	add := &AddPartitions{Name: name, Temporary: ahead.AcceptOne("ADD", "DROP") != "" && ahead.IsWord("TEMPORARY")}
	switch {
	case p.Accept("REPLACE"):
		return p.replace(name)
	case p.acceptClause("DROP", add.Temporary, "PARTITION"):
		return p.dropPartitions(name, add.Temporary)
	case p.Accept("TRUNCATE", "PARTITION"):
		s := &TruncateTable{Name: name}
		for more := !p.Accept("ALL"); more; more = p.AcceptSign(',') {
			s.Partitions = append(s.Partitions, p.Name())
		}
		return s
	case p.acceptClause("ADD", add.Temporary, "PARTITIONS"):
		add.Defs = []PartitionDef{p.series()}
	case !p.acceptClause("ADD", add.Temporary, "PARTITION"):
		return nil
	case p.IsSign('('):
		add.Defs = p.partitionDefs()
	default:
		add.Defs = []PartitionDef{p.partitionDef()}
	}
	if add.Defs == nil {
		p.Fail(analysis("ADD PARTITION needs a partition"))
	}
	if p.Accept("DISTRIBUTED") {
		add.Distribution = p.distribution()
	}
	add.Defs[0].Properties = append(add.Defs[0].Properties, p.optionalProperties()...)
	for p.AcceptSign(',') {
		if !p.acceptClause("ADD", add.Temporary, "PARTITION") {
			p.unsupported("ADD PARTITION with other changes in one statement")
		}
		d := p.partitionDef()
		if d.IfNotExists != add.Defs[0].IfNotExists || add.Distribution != nil || p.IsWord("DISTRIBUTED") {
			p.unsupported("IF NOT EXISTS or DISTRIBUTED BY for only some of the partitions")
		}
		add.Defs = append(add.Defs, d)
	}
	return add
}

// acceptClause reads a verb and its object, with or without TEMPORARY between them.
func (p *parser) acceptClause(verb string, temporary bool, object string) bool {
	if temporary {
		return p.Accept(verb, "TEMPORARY", object)
	}
	return p.Accept(verb, object)
}

// dropPartitions reads MySQL's list of names, or Doris' list of clauses.
func (p *parser) dropPartitions(name TableName, temporary bool) Statement {
	s := &DropPartitions{Name: name, Temporary: temporary, IfExists: p.Accept("IF", "EXISTS"), Partitions: []string{p.Name()}, Force: p.Accept("FORCE")}
	for p.AcceptSign(',') {
		if p.acceptClause("DROP", !temporary, "PARTITION") {
			p.unsupported("dropping temporary and other partitions in one statement")
		}
		differs := p.acceptClause("DROP", temporary, "PARTITION") && p.Accept("IF", "EXISTS") != s.IfExists
		if s.Partitions = append(s.Partitions, p.Name()); differs || p.Accept("FORCE") != s.Force {
			p.unsupported("IF EXISTS or FORCE for only some of the partitions")
		}
	}
	return s
}

func (p *parser) recover() Statement {
	s := &Recover{}
	object := p.AcceptOne("DATABASE", "TABLE", "PARTITION")
	t, name := p.Peek(), ""
	switch object {
	case "DATABASE":
		name = p.database()
		s.Name.DB = name
	case "TABLE":
		s.Name = p.table()
		name = s.Name.Table
	case "PARTITION":
		name = p.Name()
		s.Partition = name
	}
	if name == "" {
		p.Wrong(t, "a DATABASE, TABLE or PARTITION with its name")
	}
	if p.Peek().Kind == token.Integer {
		s.ID = p.integer()
	}
	if p.Accept("AS") {
		s.As = p.Name()
	}
	if s.Partition != "" {
		p.Expect("FROM")
		s.Name = p.table()
	}
	return s
}

// eraseRecycled reads WHERE 'DbId' = id.
func (p *parser) eraseRecycled() Statement {
	p.Expect("WHERE")
	t := p.Peek()
	kind := strings.ToLower(p.nameOrString())
	if kind != "dbid" && kind != "tableid" && kind != "partitionid" {
		p.Wrong(t, "{'DbId', 'PartitionId', 'TableId'}")
	}
	p.ExpectSign('=')
	return &EraseRecycled{Kind: kind, ID: p.integer()}
}
