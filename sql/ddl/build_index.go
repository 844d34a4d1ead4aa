package ddl

// BuildIndex is BUILD INDEX name ON table [PARTITIONS (p, ...)].
type BuildIndex struct {
	Name       TableName
	Index      string
	Partitions []string
}

// CancelBuildIndex is CANCEL BUILD INDEX ON table [(job, ...)].
type CancelBuildIndex struct {
	Name TableName
	Jobs []int64
}

// buildIndex reads what follows BUILD.
func (p *parser) buildIndex() Statement {
	p.Expect("INDEX")
	s := &BuildIndex{Index: p.Name()}
	p.Expect("ON")
	s.Name = p.table()
	s.Partitions = p.partitionNames()
	return s
}
