package ddl

import "dorisgo/sql/token"

// Show is any SHOW statement. Kind says which; the other fields are set as far
// as the form has them.
type Show struct {
	Kind ShowKind
	// Full is SHOW FULL.
	Full bool
	// All asks for the routine loads that have ended too.
	All bool
	// Scope is GlobalScope or SessionScope for VARIABLES and STATUS.
	Scope SetScope
	// DB is what FROM or IN names; Table is set for forms on a table, whose
	// database is Table.DB, or the second FROM's.
	DB    string
	Table TableName
	// Partitions are those of a PARTITION clause, nil without one.
	Partitions []string
	// Temporary says that the statement is about temporary partitions.
	Temporary bool
	// Materialized says that it is about a materialized view, whose table Name may name.
	Materialized bool
	// Name is the object of forms such as SHOW CREATE DATABASE; the path of
	// SHOW PROC; the id of SHOW TABLET.
	Name string
	// IfNotExists asks SHOW CREATE DATABASE for a statement with those words.
	IfNotExists bool
	// Backends are those of SHOW TRASH ON.
	Backends []string
	// User is that of SHOW GRANTS FOR; nil for the session's own.
	User *UserName
	// Like is the pattern of LIKE, nil without one.
	Like *string
	// Where is nil without a WHERE clause.
	Where *Filter
	// OrderBy and Limit apply to the rows; Limit is -1 without one.
	OrderBy []Order
	Limit   int64
	Offset  int64
}

// Order is one column of ORDER BY.
type Order struct {
	Column string
	Desc   bool
}

// show reads what follows SHOW.
func (p *parser) show() Statement {
	s := &Show{}
	start := p.Pos
	for _, f := range showForms {
		p.Pos = start
		if p.acceptForm(f, s) {
			p.showObject(f.object, s)
			p.showTail(s)
			return s
		}
	}
	p.Pos = start
	p.refuse("SHOW", "what to show")
	return nil
}

// acceptForm reads the words of a form, with FULL and a scope where they fit.
func (p *parser) acceptForm(f showForm, s *Show) bool {
	*s = Show{Kind: f.kind, Scope: SessionScope, Limit: -1}
	switch f.kind {
	case ShowTables, ShowViews, ShowColumns, ShowProcesslist, ShowTriggers:
		s.Full = p.Accept("FULL")
	case ShowVariables, ShowStatus:
		if p.AcceptOne("GLOBAL", "SESSION", "LOCAL") == "GLOBAL" {
			s.Scope = GlobalScope
		}
	}
	for _, w := range f.words {
		if t := p.Next(); !token.EqualFold(p.Text(t), w) {
			return false
		}
	}
	switch f.kind {
	case ShowCreateView:
		s.Materialized = f.words[1] == "MATERIALIZED"
	case ShowPartitions:
		s.Temporary = f.words[0] == "TEMPORARY"
	case ShowRoutineLoad, ShowCreateRoutine:
		s.All = f.words[0] == "ALL"
	}
	return true
}

// showObject reads what the form is about.
func (p *parser) showObject(o showObject, s *Show) {
	switch o {
	case onCatalog:
		if p.AcceptOne("FROM", "IN") != "" {
			p.internal(p.Name())
		}
	case onDatabase:
		s.DB = p.fromDatabase()
	case onTable, onPartitions:
		p.expectOne("{'FROM', 'IN'}", "FROM", "IN")
		p.tableFrom(s)
		if o == onPartitions {
			s.Temporary = p.Accept("TEMPORARY")
			if s.Partitions = p.partitionNames(); s.Temporary && s.Partitions == nil {
				p.Wrong(p.Peek(), "'PARTITION'")
			}
		}
	case onMaybeTable:
		if p.AcceptOne("FROM", "IN") != "" {
			p.tableFrom(s)
		}
	case onBackends:
		s.Backends = p.backendList()
	case namedTable:
		if s.Materialized {
			s.Table, s.Name = p.viewOn()
		} else {
			s.Table = p.table()
		}
	case namedDatabase:
		s.IfNotExists = p.Accept("IF", "NOT", "EXISTS")
		s.Name = p.database()
	case namedRepo:
		s.Name = p.Name()
	case namedID:
		s.Name = p.node()
	case namedPath:
		s.Name = p.Str()
	case maybePath:
		if p.Peek().Kind == token.String {
			s.Name = p.Str()
		}
	case forJob:
		if p.Accept("FOR") {
			job := p.table()
			s.DB, s.Name = job.DB, job.Table
		} else {
			p.showObject(onDatabase, s)
		}
	case forPolicy:
		if p.Accept("FOR") {
			s.Name = p.Name()
		}
	case forUser:
		if p.Accept("FOR") {
			s.User = p.userOrMe()
		}
	}
}

// tableFrom reads a table and a second FROM with its database.
func (p *parser) tableFrom(s *Show) {
	s.Table = p.table()
	if p.AcceptOne("FROM", "IN") != "" {
		s.Table.DB = p.database()
	}
	s.DB = s.Table.DB
}

// partitionNames reads a PARTITION clause: one name, or several in parentheses.
func (p *parser) partitionNames() []string {
	if p.IsWord("TEMPORARY") {
		p.unsupported("a temporary partition in this place")
	}
	if p.AcceptOne("PARTITION", "PARTITIONS") == "" {
		return nil
	}
	if p.IsSign('(') {
		return p.names()
	}
	return []string{p.Name()}
}

// showTail reads LIKE or WHERE, ORDER BY and LIMIT.
func (p *parser) showTail(s *Show) {
	switch {
	case p.Accept("LIKE"):
		s.Like = new(p.Str())
	case p.Accept("WHERE"):
		s.Where = p.filter()
	}
	if p.Accept("ORDER") {
		p.Expect("BY")
		s.OrderBy = eachOf(p, func() Order { return Order{Column: p.Name(), Desc: p.AcceptOne("ASC", "DESC") == "DESC"} })
	}
	if p.Accept("LIMIT") {
		s.Limit = p.integer()
		switch {
		case p.AcceptSign(','):
			s.Offset, s.Limit = s.Limit, p.integer()
		case p.Accept("OFFSET"):
			s.Offset = p.integer()
		}
	}
}
