package ddl

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"dorisgo/meta"
	"dorisgo/sql/token"
)

// PutView is CREATE [MATERIALIZED] VIEW or ALTER VIEW.
type PutView struct {
	Name TableName
	Mode meta.ViewMode
	// Columns are the names and comments of the column list, nil without one.
	Columns []meta.Column
	Comment string
	// Query is the SELECT without its comments.
	Query string
	// Dump says that it is a statement of one, and Lost what the view does not get of it.
	Dump bool
	Lost []string
	// On is the table of a materialized view, and empty for any other. Zone is its property time_zone.
	On, Zone string
	// TTL is that of its meta.History, nil if it is to have none.
	TTL *string
	// asyncName is the name as written, if the statement has a clause of Doris' asynchronous views.
	asyncName TableName
}

// DropView is DROP [MATERIALIZED] VIEW.
type DropView struct {
	Name     TableName
	IfExists bool
	// Materialized spares any other view. On, unless it is empty, names its table.
	Materialized bool
	On           string
	// Force allows erasing its history.
	Force bool
}

// isView reports whether a view follows CREATE or ALTER.
func (p *parser) isView() bool { return p.IsWord("VIEW", "ALGORITHM", "DEFINER", "SQL") }

// putView reads what follows CREATE [OR REPLACE] or ALTER.
func (p *parser) putView(mode meta.ViewMode) Statement {
	s := &PutView{Dump: p.dump}
	p.viewOptions(s)
	p.refuseFeature()
	p.Expect("VIEW")
	p.viewHead(s, mode)
	p.Expect("AS")
	s.Query = p.viewQuery(s)
	return s
}

// viewHead reads the name, the columns and the comment.
func (p *parser) viewHead(s *PutView, mode meta.ViewMode) {
	if p.Accept("IF", "NOT", "EXISTS") {
		if mode != meta.CreateView {
			p.Fail(analysis("IF NOT EXISTS cannot be combined with OR REPLACE or ALTER"))
		}
		mode = meta.CreateViewIfNotExists
	}
	s.Name, s.Mode = p.table(), mode
	if p.IsSign('(') {
		s.Columns = listOf(p, func() meta.Column { return meta.Column{Name: p.Name(), Comment: p.optionalComment()} })
	}
	s.Comment = p.optionalComment()
}

// viewOptions reads what MySQL's dumps put in front of VIEW. The definer is always the
// user who sends the statement.
func (p *parser) viewOptions(s *PutView) {
	if p.Accept("ALGORITHM") {
		p.ExpectSign('=')
		p.expectOne("{'MERGE', 'TEMPTABLE', 'UNDEFINED'}", "UNDEFINED", "MERGE", "TEMPTABLE")
	}
	if p.Accept("DEFINER") {
		p.ExpectSign('=')
		p.userOrMe()
	}
	if p.Accept("SQL", "SECURITY", "INVOKER") {
		p.lack(&s.Lost, "SQL SECURITY INVOKER", "whoever may read the view needs no privilege on its tables")
	}
	p.Accept("SQL", "SECURITY", "DEFINER")
}

func (p *parser) optionalComment() string {
	if p.Accept("COMMENT") {
		return p.Str()
	}
	return ""
}

// viewQuery reads a query as text that means the same in every session. Comments go,
// because dumps wrap the whole definition in one.
func (p *parser) viewQuery(s *PutView) string {
	if token.Classify(p.Src[p.Pos:]) != token.Query || p.atEnd() {
		p.Wrong(p.Peek(), "a query")
	}
	var text []byte
	for end := p.Peek().Pos; !p.atEnd() && !p.atProperties(); end = p.Pos {
		if p.Accept("WITH", "CHECK", "OPTION") || p.Accept("WITH", "CASCADED", "CHECK", "OPTION") || p.Accept("WITH", "LOCAL", "CHECK", "OPTION") {
			p.lack(&s.Lost, "WITH CHECK OPTION", "no view can be written to")
			break
		}
		t := p.Next()
		gap, word := p.Src[end:t.Pos], p.Text(t)
		if len(bytes.TrimSpace(gap)) > 0 {
			gap = []byte(" ")
			if bytes.HasSuffix(text, []byte("--")) { // a blank would make a comment of the two signs
				text = append(text[:len(text)-1], " -"...)
			}
		}
		switch {
		case t.Kind == token.Unterminated:
			p.Wrong(t, "<EOF>")
		case t.Kind == token.UserVar, t.Kind == token.Param:
			p.Fail(analysis("View's SELECT contains a variable or parameter: %s", token.Shown(word)))
		case t.Kind == token.String && p.NoBackslash:
			word = token.AppendString(nil, token.Unquote(nil, word, true), false)
		}
		text = append(append(text, gap...), word...)
	}
	return string(text)
}

// atProperties reports whether a PROPERTIES clause comes next, which ends the view's query. A column or an
// alias may also be called "properties", so the word counts only if "(" and a string follow it.
func (p *parser) atProperties() bool {
	ahead := *p
	return ahead.Accept("PROPERTIES") && ahead.AcceptSign('(') && ahead.Peek().Kind == token.String
}

// Build checks the statement against the columns of its query and makes the view.
func (s *PutView) Build(def *meta.View, columns []meta.Column) (*meta.Table, error) {
	if err := checkName(s.Name.Table, s.Dump); err != nil {
		return nil, err
	}
	if s.Columns != nil && len(s.Columns) != len(columns) {
		return nil, analysis("View's SELECT and view's field list have different column counts: %d and %d", len(columns), len(s.Columns))
	}
	v := &meta.Table{Name: s.Name.Table, Comment: s.Comment, View: def}
	seen := map[string]bool{}
	for i, c := range columns {
		if s.Columns != nil {
			c.Name, c.Comment = s.Columns[i].Name, s.Columns[i].Comment
		}
		if err := checkColumnName(c.Name); err != nil {
			if s.Columns != nil || def.Outputs[i] != "" {
				return nil, err
			}
			c.Name = "Name_exp_" + strconv.Itoa(i+1) // as MySQL calls an expression whose text will not do
		}
		if seen[strings.ToLower(c.Name)] {
			return nil, analysis("Duplicate column name '%s': give the view a column list, or the column an alias", c.Name)
		}
		if !utf8.ValidString(c.Comment) || !utf8.ValidString(s.Comment) {
			return nil, analysis("a comment of view '%s' is not valid UTF-8", v.Name)
		}
		seen[strings.ToLower(c.Name)] = true
		v.Columns = append(v.Columns, c)
	}
	return v, nil
}

// CreateViewText is the statement that SHOW CREATE VIEW shows. It has no semicolon, which
// would end the comment that dumps wrap it in.
func CreateViewText(v *meta.Table) string {
	verb, rest := "CREATE VIEW ", " AS "+v.View.Query
	if v.Base != nil {
		verb, rest = "CREATE MATERIALIZED VIEW ", materializedText(v)
	}
	head := verb + quotedName(v.Name)
	if !slices.EqualFunc(v.Columns, v.View.Outputs, func(c meta.Column, name string) bool { return c.Name == name && c.Comment == "" }) {
		list := make([]string, len(v.Columns))
		for i, c := range v.Columns {
			list[i] = quotedName(c.Name) + commentClause(c.Comment)
		}
		head += " (" + strings.Join(list, ", ") + ")"
	}
	return token.ForClient(head + commentClause(v.Comment) + rest)
}

func commentClause(comment string) string {
	if comment == "" {
		return ""
	}
	return " COMMENT " + string(appendQuoted(nil, comment, '\''))
}
