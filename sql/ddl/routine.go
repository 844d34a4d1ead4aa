package ddl

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/routine"
	"dorisgo/sql/token"
)

// PutRoutineLoad is CREATE ROUTINE LOAD, or ALTER ROUTINE LOAD if Table is empty.
type PutRoutineLoad struct {
	DB, Name, Table string
	// Clauses are named after the headers of Stream Load. The keys of the others are in lower case.
	// Source is nil without FROM.
	Clauses, Properties, Source map[string]string
	Comment                     *string
}

// SetRoutineState is PAUSE, RESUME or STOP ROUTINE LOAD. Name is empty for ALL.
type SetRoutineState struct {
	DB, Name string
	State    meta.RoutineState
}

// mostRoutineBytes bounds a job's statement, which the metadata keep.
const mostRoutineBytes = 1 << 20

// createRoutineLoad reads what follows CREATE ROUTINE LOAD.
func (p *parser) createRoutineLoad() Statement {
	name := p.table()
	if !p.Accept("ON") {
		p.unsupported("a routine load without ON, into the tables that its messages name,")
	}
	on := p.table()
	if name.DB == "" {
		name.DB = on.DB
	} else if on.DB != "" && on.DB != name.DB {
		p.Fail(analysis("a job belongs to the database of its table, which is %s and not %s", on.DB, name.DB))
	}
	s := p.routineDefinition(name)
	if s.Source == nil {
		p.Wrong(p.Peek(), "FROM")
	}
	s.Name, s.Table = p.checkBackupName(s.Name), on.Table
	return s
}

// alterRoutineLoad reads what follows ALTER ROUTINE LOAD.
func (p *parser) alterRoutineLoad() Statement {
	p.Expect("FOR")
	name := p.table()
	if p.atEnd() {
		p.Wrong(p.Peek(), "{'PROPERTIES', 'FROM'}")
	}
	return p.routineDefinition(name)
}

func (p *parser) routineDefinition(name TableName) *PutRoutineLoad {
	if len(p.Src) > mostRoutineBytes {
		p.Fail(doriserr.New(doriserr.ExceededLimit, "the statement of a routine load may have %d bytes", mostRoutineBytes))
	}
	if !utf8.Valid(p.Src) {
		p.Fail(analysis(`the statement of a routine load must be valid UTF-8: write other bytes of a separator as '\\xff'`))
	}
	s := &PutRoutineLoad{DB: name.DB, Name: name.Table, Clauses: map[string]string{}}
	for key, value := p.routineClause(); key != ""; key, value = p.routineClause() {
		if _, twice := s.Clauses[key]; twice {
			p.Fail(analysis("the clause %s is given twice", strings.TrimSpace(routineClauseText(key, ""))))
		}
		s.Clauses[key] = value
		p.AcceptSign(',')
	}
	s.Properties = asMap(p.distinctProperties())
	if p.Accept("FROM") {
		if !p.Accept("KAFKA") {
			p.refuse("a routine load FROM", "KAFKA")
		}
		s.Source = asMap(p.distinct(p.properties()))
	}
	if p.Accept("COMMENT") {
		s.Comment = new(p.Str())
	}
	return s
}

func asMap(list []Property) map[string]string {
	m := make(map[string]string, len(list))
	for _, kv := range list {
		m[kv.Key] = kv.Value
	}
	return m
}

// routineClause reads one clause; key is empty if none follows.
func (p *parser) routineClause() (key, value string) {
	switch {
	case p.Accept("WITH"):
		return "merge_type", p.expectOne("{'APPEND', 'MERGE', 'DELETE'}", "APPEND", "MERGE", "DELETE")
	case p.Accept("COLUMNS"):
		if p.IsSign('(') {
			return "columns", strings.Join(listOf(p, p.routineColumn), ", ")
		}
		return "column_separator", p.terminator()
	case p.Accept("PRECEDING", "FILTER"):
		return routine.PrecedingFilter, p.routineExpression()
	case p.Accept("WHERE"):
		return "where", p.routineExpression()
	case p.Accept("DELETE", "ON"):
		return "delete", p.routineExpression()
	case p.Accept("ORDER", "BY"):
		return "function_column.sequence_col", p.Name()
	case p.Accept("TEMPORARY"):
		if !p.IsWord("PARTITION", "PARTITIONS") {
			p.Wrong(p.Peek(), "PARTITION")
		}
		return "temporary_partitions", strings.Join(p.partitionNames(), ",")
	case p.IsWord("PARTITION", "PARTITIONS"):
		return "partitions", strings.Join(p.partitionNames(), ",")
	}
	return "", ""
}

func (p *parser) routineColumn() string {
	name := quotedName(p.Name())
	if !p.AcceptSign('=') {
		return name
	}
	return name + " = " + p.routineExpression()
}

func (p *parser) routineExpression() string {
	return p.fieldExpression("PROPERTIES", "FROM", "WHERE", "PARTITION", "ORDER", "DELETE")
}

// setRoutineState reads what follows PAUSE, RESUME or STOP.
func (p *parser) setRoutineState(verb string, state meta.RoutineState) Statement {
	s := &SetRoutineState{State: state}
	if state != meta.RoutineStopped && p.Accept("ALL", "ROUTINE", "LOAD") {
		return s
	}
	if !p.Accept("ROUTINE", "LOAD") {
		p.refuse(verb, "ROUTINE LOAD")
	}
	p.Expect("FOR")
	name := p.table()
	s.DB, s.Name = name.DB, name.Table
	return s
}

func quoted(text string) string { return string(token.AppendString(nil, []byte(text), false)) }

func quotedName(name string) string { return string(token.AppendName(nil, name)) }

// routineClauseText is the way back from routineClause.
func routineClauseText(key, value string) string {
	switch key {
	case "merge_type":
		return "WITH " + value
	case "columns":
		return "COLUMNS(" + value + ")"
	case "column_separator":
		return "COLUMNS TERMINATED BY " + quoted(value)
	case routine.PrecedingFilter:
		return "PRECEDING FILTER " + value
	case "where":
		return "WHERE " + value
	case "delete":
		return "DELETE ON " + value
	case "function_column.sequence_col":
		return "ORDER BY " + quotedName(value)
	}
	return strings.ToUpper(strings.ReplaceAll(strings.TrimSuffix(key, "s"), "_", " ")) + "(" + nameList(strings.Split(value, ","), ", ") + ")"
}

// String is the statement that creates the job.
func (s *PutRoutineLoad) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "CREATE ROUTINE LOAD %s ON %s", quotedName(s.Name), quotedName(s.Table))
	if merge, ok := s.Clauses["merge_type"]; ok {
		b.WriteString("\n" + routineClauseText("merge_type", merge))
	}
	separator := "\n"
	for _, key := range slices.Sorted(maps.Keys(s.Clauses)) {
		if key != "merge_type" {
			b.WriteString(separator + routineClauseText(key, s.Clauses[key]))
			separator = ",\n"
		}
	}
	list := func(head string, m map[string]string) {
		var lines []string
		for _, key := range slices.Sorted(maps.Keys(m)) {
			lines = append(lines, quoted(key)+" = "+quoted(m[key]))
		}
		fmt.Fprintf(&b, "\n%s (\n%s\n)", head, strings.Join(lines, ",\n"))
	}
	list("PROPERTIES", s.Properties)
	list("FROM KAFKA", s.Source)
	if s.Comment != nil && *s.Comment != "" {
		b.WriteString("\nCOMMENT " + quoted(*s.Comment))
	}
	return token.ForClient(b.String()) + ";"
}
