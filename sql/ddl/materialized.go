package ddl

import (
	"cmp"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
)

// RefreshView is REFRESH MATERIALIZED VIEW, or an ALTER of how Doris refreshes a view. It has nothing to do.
type RefreshView struct{ Name TableName }

// materializedView reads what follows CREATE MATERIALIZED VIEW.
func (p *parser) materializedView() Statement {
	s := &PutView{Dump: p.dump}
	p.viewHead(s, meta.CreateView)
	for !p.IsWord("PROPERTIES", "AS", "SELECT") {
		s.Lost = append(s.Lost, p.asyncClause()+" has no effect: the view is always current, and is stored with its table")
		s.asyncName = s.Name
		s.Comment = cmp.Or(p.optionalComment(), s.Comment)
	}
	properties := p.optionalProperties()
	p.Accept("AS")
	s.Query = p.viewQuery(s)
	properties = append(properties, p.optionalProperties()...) // Doris' synchronous views have them last
	for _, property := range p.dropTuning(prop.OnView, properties, &s.Lost) {
		p.materializedProperty(s, property)
	}
	_, from, err := syntax.ParseMaterialized(s.Query)
	if err == nil && from.DB != "" && s.Name.DB != "" && from.DB != s.Name.DB {
		err = errOtherDatabase
	}
	if ordinary := s.AsOrdinary(err); ordinary != nil {
		return ordinary
	}
	p.Must(err)
	s.Name, s.On = p.viewBeside(s.Name, from.DB), from.Name
	return s
}

var errOtherDatabase = unsupported("a materialized view in another database than its table")

// asyncMark ends the comment of an ordinary view that stands in for an asynchronous one. In the comment, the mark also survives a dump.
const asyncMark = "[asynchronous view]"

// AsOrdinary returns the view that stands in for an asynchronous one, if the refusal says that its query cannot be materialized.
// It is nil for a view with a ttl or a time_zone, whose rows would differ.
func (s *PutView) AsOrdinary(refusal error) *PutView {
	if s.asyncName.Table == "" || s.TTL != nil || s.Zone != "" || !doriserr.Is(refusal, doriserr.Unsupported) {
		return nil
	}
	why, _, _ := strings.Cut(refusal.Error(), ": ")
	return &PutView{
		Name: s.asyncName, Mode: s.Mode, Columns: s.Columns, Comment: strings.TrimSpace(s.Comment + " " + asyncMark), Query: s.Query, Dump: s.Dump,
		Lost: []string{"it is an ordinary view, which stores no rows and runs its query at each read, since " + why},
	}
}

// asyncClause passes over a clause of Doris' asynchronous views, and returns its name.
func (p *parser) asyncClause() string {
	starts := []string{"BUILD", "REFRESH", "DUPLICATE", "KEY", "PARTITION", "DISTRIBUTED"}
	name := p.expectOne("'AS'", starts...)
	p.Accept("KEY")
	for !p.atEnd() && !p.IsWord(starts...) && !p.IsWord("COMMENT", "PROPERTIES", "AS", "SELECT") {
		if p.IsSign('(') {
			p.skipParens()
		} else {
			p.Next()
		}
	}
	return "the clause " + name
}

func (p *parser) materializedProperty(s *PutView, property Property) {
	switch strings.ToLower(property.Key) {
	case prop.TTL:
		s.TTL = new(p.ttl(property))
	case "time_zone":
		s.Zone = property.Value
	default:
		p.Fail(analysis("Unknown property of a materialized view: %s", token.Shown([]byte(property.Key))))
	}
}

// viewOn reads the name of a materialized view, and that of its table if ON follows.
func (p *parser) viewOn() (view TableName, table string) {
	view = p.table()
	if !p.Accept("ON") {
		return view, ""
	}
	on := p.table()
	return p.viewBeside(view, on.DB), on.Table
}

// viewBeside puts a view into the database of its table, if the statement names that.
func (p *parser) viewBeside(view TableName, db string) TableName {
	if db != "" && view.DB != "" && db != view.DB {
		p.Fail(errOtherDatabase)
	}
	return TableName{DB: cmp.Or(db, view.DB), Table: view.Table}
}

// refresh reads what follows REFRESH.
func (p *parser) refresh() Statement {
	if !p.Accept("MATERIALIZED", "VIEW") {
		p.refuseFeature()
		p.unsupported("statement REFRESH")
	}
	s := &RefreshView{Name: p.table()}
	if p.AcceptOne("COMPLETE", "AUTO") == "" {
		p.partitionNames()
	}
	return s
}

// CheckMaterialized refuses a relation, which may be nil, unless it is a materialized view of the table on, or of any if on is empty.
// A view that AsOrdinary has made passes too.
func CheckMaterialized(v *meta.Table, name, on string) error {
	switch {
	case v == nil:
		return doriserr.New(doriserr.UnknownTable, "Materialized view [%s] does not exist", name)
	case v.View != nil && on == "" && strings.HasSuffix(v.Comment, asyncMark):
	case v.Base == nil:
		return doriserr.New(doriserr.WrongObject, "'%s' is not a materialized view", name)
	case on != "" && on != v.Base.Name:
		return doriserr.New(doriserr.WrongObject, "materialized view '%s' is not on table '%s'", name, on)
	}
	return nil
}

// materializedText is the part of CreateViewText that follows the comment.
func materializedText(v *meta.Table) string {
	b := appendQuoted([]byte(` PROPERTIES ("time_zone" = `), v.View.Materialized.Zone, '"')
	if h := v.History(); h != nil {
		b = appendQuoted(append(b, `, "ttl" = `...), cmp.Or(h.TTL, prop.Forever), '"')
	}
	return string(b) + ") AS " + syntax.WithTable(v.View.Query, string(token.AppendName(nil, v.Base.Name)))
}
