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
func (p *parser) isView() bool { return p.isWord("VIEW", "ALGORITHM", "DEFINER", "SQL") }

// putView reads what follows CREATE [OR REPLACE] or ALTER.
func (p *parser) putView(mode meta.ViewMode) Statement {
	s := &PutView{Dump: p.dump}
	p.viewOptions(s)
	p.refuseFeature()
	p.expect("VIEW")
	p.viewHead(s, mode)
	p.expect("AS")
	s.Query = p.viewQuery(s)
	return s
}

// viewHead reads the name, the columns and the comment.
func (p *parser) viewHead(s *PutView, mode meta.ViewMode) {
	if p.accept("IF", "NOT", "EXISTS") {
		if mode != meta.CreateView {
			p.fail(analysis("IF NOT EXISTS cannot be combined with OR REPLACE or ALTER"))
		}
		mode = meta.CreateViewIfNotExists
	}
	s.Name, s.Mode = p.table(), mode
	if p.acceptSign('(') {
		for more := true; more; more = p.acceptSign(',') {
			s.Columns = append(s.Columns, meta.Column{Name: p.name(), Comment: p.optionalComment()})
		}
		p.expectSign(')')
	}
	s.Comment = p.optionalComment()
}

// viewOptions reads what MySQL's dumps put in front of VIEW. The definer is always the
// user who sends the statement.
func (p *parser) viewOptions(s *PutView) {
	if p.accept("ALGORITHM") {
		p.expectSign('=')
		if p.acceptOne("UNDEFINED", "MERGE", "TEMPTABLE") == "" {
			p.wrong(p.peek(), "{'MERGE', 'TEMPTABLE', 'UNDEFINED'}")
		}
	}
	if p.accept("DEFINER") {
		p.expectSign('=')
		p.userOrMe()
	}
	if p.accept("SQL", "SECURITY", "INVOKER") {
		p.lack(&s.Lost, "SQL SECURITY INVOKER", "whoever may read the view needs no privilege on its tables")
	}
	p.accept("SQL", "SECURITY", "DEFINER")
}

func (p *parser) optionalComment() string {
	if p.accept("COMMENT") {
		return p.str()
	}
	return ""
}

// viewQuery reads a query as text that means the same in every session. Comments go,
// because dumps wrap the whole definition in one.
func (p *parser) viewQuery(s *PutView) string {
	if token.Classify(p.lex.Src[p.lex.Pos:]) != token.Query || p.atEnd() {
		p.wrong(p.peek(), "a query")
	}
	var text []byte
	for end := p.peek().Pos; !p.atEnd() && !p.atProperties(); end = p.lex.Pos {
		if p.accept("WITH", "CHECK", "OPTION") || p.accept("WITH", "CASCADED", "CHECK", "OPTION") || p.accept("WITH", "LOCAL", "CHECK", "OPTION") {
			p.lack(&s.Lost, "WITH CHECK OPTION", "no view can be written to")
			break
		}
		t := p.next()
		gap, word := p.lex.Src[end:t.Pos], p.text(t)
		if len(bytes.TrimSpace(gap)) > 0 {
			gap = []byte(" ")
			if bytes.HasSuffix(text, []byte("--")) { // a blank would make a comment of the two signs
				text = append(text[:len(text)-1], " -"...)
			}
		}
		switch {
		case t.Kind == token.Unterminated:
			p.wrong(t, "<EOF>")
		case t.Kind == token.UserVar, t.Kind == token.Param:
			p.fail(analysis("View's SELECT contains a variable or parameter: %s", token.Shown(word)))
		case t.Kind == token.String && p.lex.NoBackslash:
			word = token.AppendString(nil, token.Unquote(nil, word, true), false)
		}
		text = append(append(text, gap...), word...)
	}
	return string(text)
}

// atProperties reports whether a PROPERTIES clause comes next, which ends the view's query. A column or an
// alias may also be called "properties", so the word counts only if "(" and a string follow it.
func (p *parser) atProperties() bool {
	ahead := p.lex
	return ahead.Next().IsWord(ahead.Src, "PROPERTIES") && ahead.Next().Is(ahead.Src, '(') && ahead.Next().Kind == token.String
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
	b := token.AppendName([]byte(verb), v.Name)
	if !slices.EqualFunc(v.Columns, v.View.Outputs, func(c meta.Column, name string) bool { return c.Name == name && c.Comment == "" }) {
		b = append(b, " ("...)
		for i, c := range v.Columns {
			b = appendComment(appendListed(b, i, c.Name), c.Comment)
		}
		b = append(b, ')')
	}
	return token.ForClient(string(appendComment(b, v.Comment)) + rest)
}

func appendComment(b []byte, comment string) []byte {
	if comment == "" {
		return b
	}
	return appendQuoted(append(b, " COMMENT "...), comment, '\'')
}
