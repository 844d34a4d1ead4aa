package ddl

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"dorisgo/internal/fulltext"
	"dorisgo/meta"
	"dorisgo/sql/inverted"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// IndexDef is an index or a constraint as written. Its name may be empty.
type IndexDef struct {
	meta.Index
	IfNotExists bool
	// Using is INVERTED, BITMAP or NGRAM_BF, if a meta.SearchIndex names its type.
	Using      string
	Properties []Property
	// Prefix says that some column has a length. Lost is why a dump's index is left out.
	Prefix bool
	Lost   []string
	// Waived says that the statement or its session lets a constraint go unenforced. Dumped says that it comes from a dump.
	Waived, Dumped bool
}

// primaryName is the name of every primary key.
const primaryName = "PRIMARY"

// maxIndexes bounds the indexes and constraints of a table.
const maxIndexes = 1024

// atIndex tells an index or a constraint from a column that is named like its first word:
// INDEX date (day) from index char(3).
func (p *parser) atIndex() bool {
	ahead := *p
	if ahead.Accept("CONSTRAINT") && !ahead.IsWord(constraintWords...) {
		ahead.Next()
	}
	if ahead.Accept("CHECK") {
		return ahead.IsSign('(')
	}
	if ahead.indexKind() == "" {
		return false
	}
	ahead.Accept("IF", "NOT", "EXISTS")
	if !ahead.IsSign('(') && !ahead.IsWord("USING") {
		ahead.Next()
	}
	return ahead.IsWord("USING") || ahead.AcceptSign('(') && !ahead.IsSign('*') && ahead.Peek().Kind != token.Integer && ahead.Peek().Kind != token.String
}

var constraintWords = []string{"PRIMARY", "UNIQUE", "FOREIGN", "CHECK"}

// indexKind reads the words that start an index.
func (p *parser) indexKind() meta.IndexKind {
	switch {
	case p.Accept("PRIMARY", "KEY"):
		return meta.PrimaryKey
	case p.Accept("FOREIGN", "KEY"):
		return meta.ForeignKey
	case p.Accept("KEY"):
		return meta.PlainIndex
	case p.Accept("SPATIAL", "KEY"), p.Accept("SPATIAL", "INDEX"), p.Accept("VECTOR", "KEY"):
		return meta.PlainIndex
	case p.Accept("INDEX"):
		return meta.SearchIndex
	case p.Accept("UNIQUE"):
		p.AcceptOne("KEY", "INDEX")
		return meta.UniqueIndex
	case p.Accept("FULLTEXT"):
		p.AcceptOne("KEY", "INDEX")
		return meta.FulltextIndex
	}
	return ""
}

// index reads what atIndex found.
func (p *parser) index() (d IndexDef) {
	if p.Accept("CONSTRAINT") && !p.IsWord(constraintWords...) {
		d.Name = p.Name()
	}
	if p.Accept("CHECK") {
		start := p.Peek().Pos
		p.skipParens()
		d.Kind, d.Detail = meta.Check, string(p.Src[start:p.Pos])
		p.enforcement(&d)
		return d
	}
	p.indexHead(&d)
	p.indexBody(&d)
	return d
}

// createIndex reads what follows CREATE.
func (p *parser) createIndex() Statement {
	var d IndexDef
	p.indexHead(&d)
	p.Expect("ON")
	name := p.table()
	p.indexBody(&d)
	for p.alterHint() {
	}
	return &AlterTable{Name: name, changes: []change{func(b *builder) error { return b.addIndexes(d) }}}
}

func (p *parser) indexHead(d *IndexDef) {
	d.Kind = p.indexKind()
	d.IfNotExists = p.Accept("IF", "NOT", "EXISTS")
	if !p.IsSign('(') && !p.IsWord("USING") {
		d.Name = cmp.Or(d.Name, p.Name())
	}
	p.indexType(d)
}

func (p *parser) indexType(d *IndexDef) bool {
	switch {
	case !p.Accept("USING"):
		return false
	case p.AcceptOne("BTREE", "HASH") == "":
		if d.Using = p.AcceptOne("INVERTED", "BITMAP", "NGRAM_BF"); d.Using == "" {
			p.refuseFeature()
			p.Wrong(p.Peek(), "{'BITMAP', 'INVERTED', 'NGRAM_BF'}")
		}
	case d.Kind == meta.SearchIndex:
		d.Kind = meta.PlainIndex
	}
	return true
}

// indexBody reads an index from its columns on.
func (p *parser) indexBody(d *IndexDef) {
	p.list(func() {
		if p.IsSign('(') {
			p.lack(&d.Lost, "an index on an expression", "it is left out")
		} else {
			d.Columns = append(d.Columns, p.Name())
		}
		if p.IsSign('(') {
			if d.Prefix = true; d.Kind == meta.PrimaryKey && !p.dump {
				p.unsupported("a PRIMARY KEY on the prefix of a column")
			}
			p.skipParens()
		}
		if p.Accept("WITHOUT", "OVERLAPS") {
			p.lack(&d.Lost, "a key WITHOUT OVERLAPS", "it is left out")
		}
		p.AcceptOne("ASC", "DESC")
	})
	if d.Kind == meta.ForeignKey {
		d.References = p.reference()
	}
	for {
		switch {
		case p.indexType(d), p.AcceptOne("VISIBLE", "INVISIBLE", "IGNORED") != "":
		case p.Accept("KEY_BLOCK_SIZE"):
			p.AcceptSign('=')
			p.integer()
		case p.Accept("PROPERTIES"):
			d.Properties = p.properties()
		case p.Accept("COMMENT"):
			d.Waived = p.nameOrString() == notEnforced || d.Waived
		case p.Accept("WITH", "PARSER"):
			p.nameOrString()
		default:
			p.enforcement(d)
			return
		}
	}
}

func (p *parser) reference() *meta.Reference {
	p.Expect("REFERENCES")
	name := p.table()
	r := &meta.Reference{DB: name.DB, Table: name.Table, Columns: p.names()}
	for {
		switch {
		case p.Accept("MATCH"):
			p.Name()
		case p.Accept("ON", "DELETE"):
			r.OnDelete = p.referenceAction()
		case p.Accept("ON", "UPDATE"):
			r.OnUpdate = p.referenceAction()
		default:
			return r
		}
	}
}

func (p *parser) referenceAction() string {
	return p.expectOne("{'CASCADE', 'NO', 'RESTRICT', 'SET'}", "CASCADE", "RESTRICT", "NO ACTION", "SET NULL", "SET DEFAULT")
}

// columnIndex reads a key or a constraint among the clauses of a column.
func (p *parser) columnIndex(c *ColumnDef) bool {
	d := IndexDef{Index: meta.Index{Columns: []string{c.Name}}}
	switch {
	case p.IsWord("CONSTRAINT", "CHECK") && p.atIndex():
		d = p.index()
	case p.IsWord("REFERENCES"):
		d.Kind, d.References = meta.ForeignKey, p.reference()
		p.enforcement(&d)
	case p.IsWord("PRIMARY", "UNIQUE"):
		d.Kind = p.indexKind()
		p.enforcement(&d)
	}
	if d.Kind != "" {
		c.Indexes = append(c.Indexes, d)
	}
	return d.Kind != ""
}

// findIndex is the position of an index, or -1. As in MySQL, a constraint may have the name of an index.
func (b *builder) findIndex(name string, constraint bool) int {
	return slices.IndexFunc(b.t.Indexes, func(x meta.Index) bool {
		return x.Kind.IsConstraint() == constraint && strings.EqualFold(x.Name, name)
	})
}

// indexName names an index as MySQL does.
func (b *builder) indexName(d *IndexDef) string {
	if d.Kind == meta.PrimaryKey {
		return primaryName
	}
	for n := 1; d.Name == ""; n++ {
		stem, suffix := b.t.Name, "_"+strconv.Itoa(n)
		switch {
		case d.Kind == meta.ForeignKey:
			suffix = "_ibfk" + suffix
		case d.Kind == meta.Check:
			suffix = "_chk" + suffix
		case n == 1:
			stem, suffix = d.Columns[0], ""
		default:
			stem = d.Columns[0]
		}
		name := string(value.TruncateUTF8([]byte(stem), maxTableName-len(suffix))) + suffix
		if b.findIndex(name, d.Kind.IsConstraint()) < 0 {
			return name
		}
	}
	return d.Name
}

func checkIndexName(name string) error {
	if name == "" || len(name) > maxTableName || !utf8.ValidString(name) {
		return analysis("the name of index '%s' must have 1 to %d bytes", token.Shown([]byte(name)), maxTableName)
	}
	return nil
}

// addIndexes checks indexes and records them.
func (b *builder) addIndexes(defs ...IndexDef) error {
	for _, d := range defs {
		if d.Lost != nil {
			b.warn("index '" + d.Name + "': " + d.Lost[0])
			continue
		}
		if b.c != nil && b.c.Dump && len(d.Name) > maxTableName { // MySQL counts characters
			b.warn("index '" + d.Name + "' gets a shorter name")
			d.Name = ""
		}
		d.Name = b.indexName(&d)
		exists := b.findIndex(d.Name, d.Kind.IsConstraint()) >= 0
		switch {
		case exists && d.IfNotExists:
			continue
		case exists && d.Kind == meta.PrimaryKey:
			return analysis("Multiple primary key defined")
		case exists:
			return analysis("Duplicate index name '%s'", d.Name)
		case d.Kind == meta.PrimaryKey && b.c == nil:
			return errPrimaryKey
		case len(b.t.Indexes) == maxIndexes:
			return analysis("a table may have at most %d indexes and constraints", maxIndexes)
		case d.References != nil && len(d.References.Columns) != len(d.Columns):
			return analysis("foreign key '%s' has %d columns and references %d", d.Name, len(d.Columns), len(d.References.Columns))
		}
		if err := cmp.Or(checkIndexName(d.Name), b.resolveIndex(&d)); err != nil {
			return err
		}
		if err := b.checkEnforced(&d); err != nil {
			return err
		}
		b.t.Indexes = append(b.t.Indexes, d.Index)
		b.warnIndex(&d)
	}
	return nil
}

// resolveIndex spells the columns of an index as the table does, and decides whether an
// INDEX is Doris' or MySQL's.
func (b *builder) resolveIndex(d *IndexDef) error {
	d.Columns = slices.Clone(d.Columns)
	for i, name := range d.Columns {
		at := b.t.ColumnByName(name)
		if at < 0 {
			return analysis("column '%s' of index '%s' does not exist", name, d.Name)
		}
		if d.Columns[i] = b.t.Columns[at].Name; slices.Contains(d.Columns[:i], d.Columns[i]) {
			return analysis("Duplicate column name '%s' in index '%s'", name, d.Name)
		}
	}
	switch {
	case d.Kind == meta.PrimaryKey:
		d.Detail = meta.Enforced
		return nil
	case d.Kind == meta.PlainIndex && d.Using == "INVERTED" && len(d.Columns) == 1 && d.Properties == nil:
		d.Detail = d.Using
		return nil
	case d.Kind != meta.SearchIndex:
		return nil
	case d.Using == "" && (b.t.MySQL || len(d.Columns) > 1):
		d.Kind = meta.PlainIndex
		return nil
	case len(d.Columns) != 1:
		return analysis("index '%s' has %d columns: write an index for each", d.Name, len(d.Columns))
	}
	if b.spellsKeys && d.Using == "" && d.Properties == nil { // SQLAlchemy would miss an INDEX, and try to create it again
		d.Kind = meta.PlainIndex
	}
	d.Using = cmp.Or(d.Using, "INVERTED")
	if d.Detail = d.Using; len(d.Properties) > 0 {
		d.Detail += " PROPERTIES(" + string(appendProperties(nil, d.Properties, ", ")) + ")"
	}
	return d.check(b.t.Columns[b.t.ColumnByName(d.Columns[0])].Type)
}

func (b *builder) warnIndex(d *IndexDef) {
	switch d.Kind {
	case meta.PrimaryKey, meta.UniqueIndex, meta.ForeignKey, meta.Check:
	default:
		if why := inverted.WhyNotBuilt(b.t, &d.Index); why != "" {
			b.warn(why)
		}
		if inverted.Is(&d.Index) {
			if doubt := inverted.Doubt(inverted.Properties(&d.Index)); doubt != "" {
				b.warn("index '" + d.Name + "': " + doubt)
			}
			a, _ := inverted.Analyzer(&d.Index) // WhyNotBuilt has told of an error
			if used := inverted.On(b.t, d.Columns[0]); a.Parser != fulltext.None && used.Detail != d.Detail {
				b.warn("index '" + d.Name + "': MATCH takes its words from index '" + used.Name + "' of the same column")
			}
		}
	}
}

// ngramRanges are the bounds of the properties of NGRAM_BF.
var ngramRanges = map[string][2]int{"gram_size": {1, 255}, "bf_size": {64, 65535}}

// check checks an index against its column's type. It lets the properties of INVERTED pass:
// each release of Doris adds some.
func (d *IndexDef) check(t value.Type) error {
	ngram := d.Using == "NGRAM_BF"
	if t.Kind == value.JSON || t.Kind == value.Map || t.Kind == value.Struct || t.IsSet() || ngram && (!t.IsVar() || t.IsNested() || t.IsJSON()) {
		return analysis("%s index '%s' cannot be on column '%s' of type %s", d.Using, d.Name, d.Columns[0], t)
	}
	for _, p := range d.Properties {
		n, err := strconv.Atoi(p.Value)
		if r, known := ngramRanges[p.Key]; ngram && known && (err != nil || n < r[0] || n > r[1]) {
			return analysis("%s of index '%s' must be a whole number from %d to %d", p.Key, d.Name, r[0], r[1])
		}
	}
	return nil
}
