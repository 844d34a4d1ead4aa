package ddl

import (
	"strings"

	"dorisgo/sql/token"
)

// ReplaceTable is ALTER TABLE ... REPLACE WITH TABLE.
type ReplaceTable struct {
	Name TableName
	// With is a table of the same database.
	With        string
	Swap, Force bool
}

// ReplacePartitions is ALTER TABLE ... REPLACE PARTITION ... WITH TEMPORARY PARTITION.
type ReplacePartitions struct {
	Name                  TableName
	Partitions, Temporary []string
	// StrictRange and TemporaryNames are the properties strict_range and use_temp_partition_name.
	StrictRange, TemporaryNames bool
}

// replace reads what follows ALTER TABLE name REPLACE.
func (p *parser) replace(name TableName) Statement {
	if p.Accept("WITH") {
		p.Expect("TABLE")
		s := &ReplaceTable{Name: name, With: p.Name(), Swap: true}
		if p.IsSign('.') {
			p.Fail(analysis("REPLACE WITH TABLE takes a table of the same database: name it without the database"))
		}
		p.flags(map[string]*bool{"swap": &s.Swap})
		s.Force = p.Accept("FORCE")
		return s
	}
	s := &ReplacePartitions{Name: name, StrictRange: true}
	if s.Partitions = p.partitionNames(); s.Partitions == nil {
		p.Wrong(p.Peek(), "{'PARTITION', 'WITH'}")
	}
	p.Expect("WITH", "TEMPORARY")
	if s.Temporary = p.partitionNames(); s.Temporary == nil {
		p.Wrong(p.Peek(), "'PARTITION'")
	}
	p.Accept("FORCE") // what is replaced is always erased
	p.flags(map[string]*bool{"strict_range": &s.StrictRange, "use_temp_partition_name": &s.TemporaryNames})
	return s
}

// flags reads optional PROPERTIES that are true or false.
func (p *parser) flags(known map[string]*bool) {
	for _, kv := range p.optionalProperties() {
		switch flag, text := known[strings.ToLower(kv.Key)], strings.ToLower(kv.Value); {
		case flag == nil:
			p.badProperty("Unknown property: %s", token.Shown([]byte(kv.Key)))
		case text != "true" && text != "false":
			p.badProperty("Property %s must be true or false, not %s", kv.Key, token.Shown([]byte(kv.Value)))
		default:
			*flag = text == "true"
		}
	}
}
