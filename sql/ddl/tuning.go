package ddl

import (
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/token"
)

// Tuning is a statement that changes only how fast Doris is, such as ANALYZE or ADD ROLLUP. It gives the warnings in Lost.
type Tuning struct {
	// Name has no Table for a database.
	Name TableName
	Lost []string
	// kind is the statement whose privilege it needs.
	kind                string
	columns, partitions []string
}

const (
	lostRollup     = "ROLLUP has no effect: queries read the table. A materialized view can speed up their aggregates"
	lostClusterBy  = "CLUSTER BY and ORDER BY have no effect: rows are sorted by the table's key"
	lostStatistics = "ANALYZE and DROP STATS have no effect: queries are planned by the statistics in the files"
)

// Check refuses the names that the table lacks.
func (s *Tuning) Check(t *meta.Table) error {
	for _, name := range s.partitions {
		if t.PartitionByName(name) == nil {
			return analysis("table %s has no partition '%s'", t.Name, name)
		}
	}
	return (&builder{t: t}).hasColumns(s.columns)
}

func (b *builder) hasColumns(names []string) error {
	for _, name := range names {
		if b.t.ColumnByName(name) < 0 {
			return doriserr.New(doriserr.UnknownColumn, "Unknown column '%s' in '%s'", name, b.t.Name)
		}
	}
	return nil
}

// analyze reads what follows ANALYZE.
func (p *parser) analyze() Statement {
	var s *Tuning
	if p.Accept("DATABASE") {
		s = &Tuning{Name: TableName{DB: p.database()}, Lost: []string{lostStatistics}, kind: "USE"}
	} else {
		p.Expect("TABLE")
		s = p.statistics()
	}
	for p.Accept("WITH") {
		switch {
		case p.Accept("SAMPLE", "ROWS"), p.Accept("SAMPLE", "PERCENT"), p.AcceptOne("BUCKETS", "PERIOD", "CRON") != "":
			p.propertyValue()
		case p.AcceptOne("SYNC", "INCREMENTAL", "FULL", "SQL", "HISTOGRAM") == "":
			p.Wrong(p.Peek(), "{'SAMPLE', 'SYNC'}")
		}
	}
	p.optionalProperties()
	return s
}

// statistics reads the table of ANALYZE or DROP STATS, with its partitions and columns.
func (p *parser) statistics() *Tuning {
	s := &Tuning{Name: p.table(), partitions: p.partitionNames(), Lost: []string{lostStatistics}, kind: "SELECT"}
	if p.IsSign('(') {
		s.columns = p.names()
	}
	return s
}

// rollup reads the definition of one, and returns its columns.
func (p *parser) rollup() []string {
	p.Name()
	columns := p.names()
	if p.Accept("DUPLICATE", "KEY") {
		columns = append(columns, p.names()...)
	}
	if p.Accept("FROM") {
		p.Name()
	}
	p.optionalProperties()
	return columns
}

// alterRollups reads the rest of an ALTER TABLE about rollups, or returns nil.
func (p *parser) alterRollups(table TableName) Statement {
	s := &Tuning{Name: table, Lost: []string{lostRollup}, kind: "ALTER TABLE"}
	switch {
	case p.Accept("ADD", "ROLLUP"):
		for more := true; more; more = p.AcceptSign(',') {
			p.Accept("ADD", "ROLLUP")
			s.columns = append(s.columns, p.rollup()...)
		}
	case p.Accept("DROP", "ROLLUP"):
		for more := true; more; more = p.AcceptSign(',') {
			p.Accept("DROP", "ROLLUP")
			p.Name()
			p.optionalProperties()
		}
	case p.Accept("RENAME", "ROLLUP"):
		p.Name()
		p.Name()
	default:
		return nil
	}
	return s
}

// dropTuning is prop.DropTuning with its warnings added to lost.
func (p *parser) dropTuning(on prop.Object, props []Property, lost *[]string) []Property {
	kept, err := prop.DropTuning(on, props, func(text string) { *lost = append(*lost, text) })
	p.Must(err)
	return kept
}

// variantProperties reads the angle brackets of a VARIANT. A template of paths is refused, since it converts their values.
func (p *parser) variantProperties(c *ColumnDef) {
	p.ExpectSign('<')
	if !p.Accept("PROPERTIES") {
		p.refuseWithAdvice("VARIANT with a schema template", "leave the template out and CAST the paths in queries, or give them columns of their own")
	}
	if kept := p.dropTuning(prop.OnVariant, p.properties(), &c.Lost); kept != nil {
		p.Fail(analysis("Unknown property of a VARIANT: %s", token.Shown([]byte(kept[0].Key))))
	}
	p.ExpectSign('>')
}
