package ddl

import (
	"strconv"
	"strings"

	"dorisgo/meta"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// IndexDef is an INDEX clause of CREATE TABLE. It is checked, so that definitions written for
// Doris load, but no index is built or stored.
type IndexDef struct {
	Name    string
	Columns []string
	// Using is INVERTED, BITMAP or NGRAM_BF.
	Using      string
	Properties []Property
}

// index reads an INDEX clause; a column may be called index as well.
func (p *parser) index() (d IndexDef, ok bool) {
	if !p.atIndex() {
		return d, false
	}
	p.expect("INDEX")
	p.accept("IF", "NOT", "EXISTS")
	return p.indexDef(p.name()), true
}

// CreateIndex is CREATE INDEX, which like an INDEX clause is only checked.
type CreateIndex struct {
	Name  TableName
	Index IndexDef
}

func (p *parser) createIndex() *CreateIndex {
	p.accept("IF", "NOT", "EXISTS")
	name := p.name()
	p.expect("ON")
	return &CreateIndex{Name: p.table(), Index: p.indexDef(name)}
}

// Check checks the index against its table.
func (c *CreateIndex) Check(t *meta.Table) error {
	b := builder{c: &CreateTable{Indexes: []IndexDef{c.Index}}, t: t}
	return b.indexes()
}

// indexDef reads an index from its columns on.
func (p *parser) indexDef(name string) IndexDef {
	d := IndexDef{Name: name, Columns: p.names(), Using: "INVERTED"}
	if p.accept("USING") {
		if d.Using = p.acceptOne("INVERTED", "BITMAP", "NGRAM_BF"); d.Using == "" {
			p.wrong(p.peek(), "{'BITMAP', 'INVERTED', 'NGRAM_BF'}")
		}
	}
	d.Properties = p.optionalProperties()
	p.optionalComment()
	return d
}

// atIndex tells INDEX date (day) from the column index char(3).
func (p *parser) atIndex() bool {
	ahead := *p
	if !ahead.accept("INDEX") {
		return false
	}
	ahead.accept("IF", "NOT", "EXISTS")
	ahead.next()
	return ahead.acceptSign('(') && ahead.peek().Kind != token.Integer && !ahead.isSign('*')
}

// indexes checks the INDEX clauses.
func (b *builder) indexes() error {
	seen := map[string]bool{}
	for _, d := range b.c.Indexes {
		switch {
		case d.Name == "" || len(d.Name) > maxTableName:
			return analysis("the name of index '%s' must have 1 to %d bytes", token.Shown([]byte(d.Name)), maxTableName)
		case seen[strings.ToLower(d.Name)]:
			return analysis("Duplicate index name '%s'", d.Name)
		case len(d.Columns) != 1:
			return analysis("index '%s' has %d columns: write an index for each", d.Name, len(d.Columns))
		case b.index(d.Columns[0]) < 0:
			return analysis("column '%s' of index '%s' does not exist", d.Columns[0], d.Name)
		}
		seen[strings.ToLower(d.Name)] = true
		if err := d.check(b.t.Columns[b.index(d.Columns[0])].Type); err != nil {
			return err
		}
	}
	return nil
}

// ngramRanges are the bounds of the properties of NGRAM_BF.
var ngramRanges = map[string][2]int{"gram_size": {1, 255}, "bf_size": {64, 65535}}

// check checks an index against its column's type. It lets the properties of INVERTED pass:
// each release of Doris adds some.
func (d *IndexDef) check(t value.Type) error {
	ngram := d.Using == "NGRAM_BF"
	if t.Kind == value.JSON || ngram && !t.IsVar() {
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
