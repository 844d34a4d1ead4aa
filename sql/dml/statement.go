// Package dml cuts UPDATE, DELETE and ON DUPLICATE KEY UPDATE into their clauses.
// Expressions stay text: they become part of a SELECT, so package translate alone decides
// what they mean. Each text has balanced parentheses, and backslash escapes in its strings.
package dml

import (
	"cmp"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// Statement is an UPDATE or a DELETE.
type Statement struct {
	Delete bool
	// With is the WITH clause in front, if any.
	With string
	// DB is empty for the session's database. Alias is Table unless the statement gives one.
	DB, Table, Alias string
	Partitions       []string
	// Joins continues a FROM clause that starts with the table.
	Joins string
	Set   []Assignment
	// Where, Order and Limit lack their keywords.
	Where, Order, Limit string
	// Subquery says that there is a SELECT somewhere in the statement.
	Subquery bool
}

// Assignment is column = expression.
type Assignment struct{ Column, Expr string }

// Verb is UPDATE or DELETE.
func (s *Statement) Verb() string {
	if s.Delete {
		return "DELETE"
	}
	return "UPDATE"
}

// Parse reads an UPDATE or a DELETE. noBackslash is SQL mode NO_BACKSLASH_ESCAPES.
func Parse(sql []byte, noBackslash bool) (*Statement, error) {
	p, s := newParser(sql, 0, noBackslash), &Statement{}
	for p.acceptSign(';') {
	}
	if p.is("WITH") {
		s.With = p.text(false, "UPDATE", "DELETE")
	}
	if s.Delete = p.accept("DELETE"); s.Delete {
		p.delete(s)
	} else {
		p.update(s)
	}
	if p.accept("WHERE") {
		s.Where = p.text(true, clauses...)
	}
	if p.accept("ORDER") {
		p.expect("BY")
		s.Order = p.text(false, clauses...)
	}
	if p.accept("LIMIT") {
		if p.tok.Kind != token.Integer {
			p.wrong("integer")
		}
		s.Limit = string(p.next())
	}
	s.Subquery = p.subquery
	return s, p.end()
}

// clauses end an expression or a list of tables. Those of SELECT are here to be refused.
var clauses = []string{"SET", "FROM", "WHERE", "ORDER", "LIMIT", "GROUP", "HAVING", "QUALIFY", "UNION", "EXCEPT", "INTERSECT", "INTO", "RETURNING", "SELECT"}

var joins = []string{"JOIN", "INNER", "CROSS", "LEFT", "RIGHT", "FULL", "NATURAL", "STRAIGHT_JOIN"}

func (p *parser) update(s *Statement) {
	p.expect("UPDATE")
	p.modifiers(s)
	p.table(s)
	p.expect("SET")
	s.Set = p.assignments(s.Alias)
	if p.accept("FROM") {
		s.Joins += ", " + p.text(false, clauses...)
	}
}

func (p *parser) delete(s *Statement) {
	p.modifiers(s)
	var targets []string
	for more := !p.is("FROM"); more; more = p.acceptSign(',') {
		path := p.path()
		targets = append(targets, path[len(path)-1])
	}
	p.expect("FROM")
	p.table(s)
	for _, name := range targets {
		p.onlyTarget(name, s.Alias)
	}
	if targets == nil && s.Joins != "" {
		p.fail(doriserr.New(doriserr.Unsupported, "DELETE FROM takes one table: name the others after USING"))
	}
	if p.accept("USING") {
		s.Joins += ", " + p.text(false, clauses...)
	}
}

func (p *parser) modifiers(s *Statement) {
	p.accept("LOW_PRIORITY")
	if p.is("IGNORE") {
		p.fail(doriserr.New(doriserr.Unsupported, "%s IGNORE is not supported", s.Verb()))
	}
}

// table reads the table to change and what is joined to it.
func (p *parser) table(s *Statement) {
	path := p.path()
	if len(path) == 3 && path[0] != "internal" {
		p.fail(doriserr.New(doriserr.Unsupported, "catalog %s is not supported, the only catalog is internal", path[0]))
	}
	if s.Table = path[len(path)-1]; len(path) > 1 {
		s.DB = path[len(path)-2]
	}
	p.partitions(s)
	if p.accept("AS") || p.isName() && !p.is(clauses...) && !p.is(joins...) && !p.is("USING") {
		s.Alias = p.name()
		p.partitions(s)
	}
	s.Alias = cmp.Or(s.Alias, s.Table)
	if p.isSign(',') || p.is(joins...) {
		s.Joins = " " + p.text(false, clauses...)
	}
}

func (p *parser) partitions(s *Statement) {
	switch {
	case s.Partitions != nil || !p.accept("PARTITION", "PARTITIONS"):
	case p.isSign('('):
		s.Partitions = p.names()
	default:
		s.Partitions = []string{p.name()}
	}
}

func (p *parser) assignments(table string) (list []Assignment) {
	for more := true; more; more = p.acceptSign(',') {
		path := p.path()
		if len(path) > 1 {
			p.onlyTarget(path[len(path)-2], table)
		}
		p.expectSign('=')
		list = append(list, Assignment{path[len(path)-1], p.text(true, clauses...)})
	}
	return list
}

func (p *parser) onlyTarget(name, table string) {
	if name != table {
		p.fail(doriserr.New(doriserr.Unsupported, "cannot change '%s': a statement changes only the first table that it names, '%s'", name, table))
	}
}

// CutLock removes FOR UPDATE, FOR SHARE or LOCK IN SHARE MODE from the end of a query.
func CutLock(sql []byte) (query []byte, locking bool) {
	for p := newParser(sql, 0, false); p.tok.Kind != token.EOF; {
		at := p.tok.Pos
		if !p.is("FOR", "LOCK") {
			p.next()
		} else if p.accept("FOR") && p.accept("UPDATE", "SHARE") || p.accept("LOCK") && p.accept("IN") && p.accept("SHARE") && p.accept("MODE") {
			if p.accept("NOWAIT"); p.end() == nil {
				return sql[:at], true
			}
		}
	}
	return sql, false
}
