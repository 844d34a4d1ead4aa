package ddl

import (
	"errors"
	"slices"

	"dorisgo/meta"
	"dorisgo/sql/token"
)

// ErrOtherStatement is returned for queries and changes of rows, which other packages
// read (token.Classify).
var ErrOtherStatement = errors.New("statement is a query or a change of rows")

// Parse reads one statement, with or without a semicolon behind it. It returns
// a pointer to one of the statement structs. The error is a *doriserr.Error
// (Parse, or Unsupported with the name of what is missing) or ErrOtherStatement.
func Parse(sql string) (Statement, error) { return ParseMode(sql, false) }

// ParseMode is Parse in a SQL mode: noBackslash is NO_BACKSLASH_ESCAPES.
func ParseMode(sql string, noBackslash bool) (Statement, error) {
	return ParseIn(sql, Settings{NoBackslash: noBackslash})
}

// Settings are what a session's variables say about its statements.
type Settings struct {
	NoBackslash bool
	// Dump spares a session that loads a dump some refusals.
	Dump bool
	// NoUniqueChecks and NoForeignKeyChecks say that unique_checks and foreign_key_checks are off.
	NoUniqueChecks, NoForeignKeyChecks bool
}

// ParseIn is Parse in a session.
func ParseIn(sql string, in Settings) (s Statement, err error) {
	p := &parser{Src: []byte(sql), NoBackslash: in.NoBackslash, dump: in.Dump, session: in}
	if c := token.Classify(p.Src); c != token.Command && c != token.Empty {
		return nil, ErrOtherStatement
	}
	err = token.Try(func() {
		for p.AcceptSign(';') {
		}
		read := p.statement()
		p.end()
		s = read
	})
	return s, err
}

// firstWords maps the first word of a statement to its reader, which is called
// after that word.
var firstWords = map[string]func(*parser) Statement{
	"CREATE":    (*parser).create,
	"DROP":      (*parser).drop,
	"TRUNCATE":  (*parser).truncate,
	"ALTER":     (*parser).alter,
	"RENAME":    (*parser).renameTables,
	"RECOVER":   (*parser).recover,
	"REFRESH":   (*parser).refresh,
	"ANALYZE":   (*parser).analyze,
	"USE":       func(p *parser) Statement { return &Use{Database: p.database()} },
	"SET":       (*parser).set,
	"SHOW":      (*parser).show,
	"DESC":      (*parser).describe,
	"DESCRIBE":  (*parser).describe,
	"EXPLAIN":   (*parser).describe,
	"GRANT":     func(p *parser) Statement { return p.grant(false) },
	"REVOKE":    func(p *parser) Statement { return p.grant(true) },
	"ADMIN":     (*parser).admin,
	"CANCEL":    (*parser).cancel,
	"BACKUP":    func(p *parser) Statement { return p.backup("TO") },
	"RESTORE":   func(p *parser) Statement { return p.backup("FROM") },
	"BUILD":     (*parser).buildIndex,
	"CLEAN":     (*parser).clean,
	"BEGIN":     (*parser).begin,
	"START":     (*parser).start,
	"COMMIT":    (*parser).commit,
	"ROLLBACK":  (*parser).rollback,
	"SAVEPOINT": func(p *parser) Statement { return &Savepoint{Name: p.Name()} },
	"RELEASE":   (*parser).release,
	"KILL":      (*parser).kill,
	"LOAD":      (*parser).loadData,
	"PAUSE":     func(p *parser) Statement { return p.setRoutineState("PAUSE", meta.RoutinePaused) },
	"RESUME":    func(p *parser) Statement { return p.setRoutineState("RESUME", meta.RoutineRunning) },
	"STOP":      func(p *parser) Statement { return p.setRoutineState("STOP", meta.RoutineStopped) },
	"LOCK":      (*parser).lock,
	"UNLOCK":    (*parser).unlock,
	"SWITCH":    func(p *parser) Statement { p.internal(p.Name()); return &NoOp{} },
	"DO":        (*parser).do,
	"SYNC":      func(*parser) Statement { return &NoOp{} },
}

// refusedWords start statements of Doris and MySQL that dorisgo has not.
var refusedWords = []string{
	"CALL", "CHECK", "FLUSH", "IMPORT", "INSTALL",
	"OPTIMIZE", "REPLACE", "UNINSTALL", "UNSET", "WARM",
}

func (p *parser) statement() Statement {
	if p.dump {
		if s := p.aroundPrograms(); s != nil {
			return s
		}
	}
	p.refuseStatement()
	t := p.Next()
	if t.Kind == token.Word {
		word := upper(p.Text(t))
		if read := firstWords[word]; read != nil {
			return read(p)
		}
		if slices.Contains(refusedWords, word) {
			p.refuseFeature()
			p.unsupported("statement " + word)
		}
	}
	p.Wrong(t, "a statement")
	return nil
}

func upper(b []byte) string {
	out := make([]byte, len(b))
	for i, c := range b {
		if 'a' <= c && c <= 'z' {
			c -= 'a' - 'A'
		}
		out[i] = c
	}
	return string(out)
}

// create reads what follows CREATE.
func (p *parser) create() Statement {
	if s := p.coldStatement("CREATE"); s != nil {
		return s
	}
	if s := p.program(); s != nil {
		return s
	}
	switch {
	case p.Accept("TABLE"):
		return p.createTable()
	case p.IsWord("INDEX", "UNIQUE", "FULLTEXT"):
		return p.createIndex()
	case p.Accept("OR", "REPLACE"):
		return p.putView(meta.CreateOrReplaceView)
	case p.isView():
		return p.putView(meta.CreateView)
	case p.Accept("MATERIALIZED", "VIEW"):
		return p.materializedView()
	case p.AcceptOne("DATABASE", "SCHEMA") != "":
		s := &CreateDatabase{IfNotExists: p.Accept("IF", "NOT", "EXISTS"), Name: p.database()}
		p.databaseOptions(s)
		return s
	case p.Accept("USER"):
		return p.createUser()
	case p.Accept("ROUTINE", "LOAD"):
		return p.createRoutineLoad()
	case p.IsWord("REPOSITORY", "READ"):
		return p.createRepository()
	case p.Accept("ROLE"):
		s := &CreateRole{IfNotExists: p.Accept("IF", "NOT", "EXISTS"), Name: p.nameOrString()}
		p.userOptions()
		return s
	}
	p.refuse("CREATE", "a DATABASE, TABLE, VIEW, USER or ROLE")
	return nil
}

// databaseCharset reads [DEFAULT] CHARACTER SET x [DEFAULT] COLLATE y, and returns what is not kept of them.
func (p *parser) databaseCharset() (lost []string) {
	for more := true; more; more = p.textOption(&lost) {
		p.Accept("DEFAULT")
	}
	return lost
}

// drop reads what follows DROP.
func (p *parser) drop() Statement {
	if s := p.coldStatement("DROP"); s != nil {
		return s
	}
	switch {
	case p.Accept("TABLE"):
		s := &DropTable{IfExists: p.Accept("IF", "EXISTS"), Name: p.table()}
		for p.AcceptSign(',') {
			s.More = append(s.More, p.table())
		}
		s.Force = p.AcceptOne("FORCE", "CASCADE", "RESTRICT") == "FORCE"
		return s
	case p.Accept("INDEX"):
		drop := p.dropIndex(false)
		p.Expect("ON")
		return &AlterTable{Name: p.table(), changes: []change{drop}}
	case p.AcceptOne("DATABASE", "SCHEMA") != "":
		s := &DropDatabase{IfExists: p.Accept("IF", "EXISTS"), Name: p.database()}
		s.Force = p.Accept("FORCE")
		return s
	case p.Accept("CATALOG", "RECYCLE", "BIN"):
		return p.eraseRecycled()
	case p.Accept("STATS"):
		return p.statistics()
	case p.Accept("REPOSITORY"):
		return &DropRepository{Name: p.Name()}
	case p.Accept("SNAPSHOT"):
		return p.dropSnapshot()
	case p.Accept("MATERIALIZED", "VIEW"):
		s := &DropView{IfExists: p.Accept("IF", "EXISTS"), Materialized: true}
		s.Name, s.On = p.viewOn()
		s.Force = p.Accept("FORCE")
		return s
	case p.Accept("VIEW"):
		s := &DropView{IfExists: p.Accept("IF", "EXISTS"), Name: p.table()}
		p.AcceptOne("CASCADE", "RESTRICT") // MySQL ignores both
		return s
	case p.Accept("USER"):
		return &DropUser{IfExists: p.Accept("IF", "EXISTS"), User: p.user()}
	case p.Accept("ROLE"):
		return &DropRole{IfExists: p.Accept("IF", "EXISTS"), Name: p.nameOrString()}
	}
	p.refuse("DROP", "a DATABASE, TABLE, VIEW, USER or ROLE")
	return nil
}

// refuse names the object of a statement that exists for others only.
func (p *parser) refuse(verb, expecting string) {
	p.refuseFeature()
	if t := p.Peek(); t.Kind == token.Word {
		words := upper(p.Text(p.Next()))
		if verb == "SHOW" && p.Peek().Kind == token.Word && !p.IsWord("FROM", "IN", "FOR", "ON", "LIKE", "WHERE") { // many forms share their first word
			words += " " + upper(p.Text(p.Peek()))
		}
		p.unsupported(verb + " " + token.Shown([]byte(words)))
	}
	p.Wrong(p.Peek(), expecting)
}

func (p *parser) truncate() Statement {
	p.Accept("TABLE")
	s := &TruncateTable{Name: p.table()}
	s.Partitions = p.partitionNames()
	s.Force = p.Accept("FORCE")
	return s
}

// alter reads what follows ALTER.
func (p *parser) alter() Statement {
	if s := p.coldStatement("ALTER"); s != nil {
		return s
	}
	switch {
	case p.Accept("TABLE"):
		return p.alterTable()
	case p.isView():
		return p.putView(meta.AlterView)
	case p.Accept("SYSTEM"):
		return p.alterSystem()
	case p.AcceptOne("DATABASE", "SCHEMA") != "":
		return p.alterDatabase()
	case p.Accept("MATERIALIZED", "VIEW"):
		return p.alterMaterialized()
	case p.Accept("USER"):
		return p.alterUser()
	case p.Accept("ROUTINE", "LOAD"):
		return p.alterRoutineLoad()
	}
	p.refuse("ALTER", "a TABLE, VIEW, SYSTEM or USER")
	return nil
}

func (p *parser) alterTable() Statement {
	s := &AlterTableSet{Name: p.table()}
	if p.Accept("DISABLE", "KEYS") || p.Accept("ENABLE", "KEYS") {
		return &AlterTableKeys{Name: s.Name}
	}
	if st := p.partitionsPolicy(s.Name); st != nil {
		return st
	}
	if st := p.alterPartitions(s.Name); st != nil {
		return st
	}
	if st := p.alterRollups(s.Name); st != nil {
		return st
	}
	if !p.Accept("SET") {
		return p.alterDefinition(s.Name)
	}
	s.Properties = p.properties()
	if len(s.Properties) == 0 {
		p.badProperty("Properties is not set")
	}
	return s
}

// describe reads what follows DESC, DESCRIBE or EXPLAIN.
func (p *parser) describe() Statement {
	level := p.AcceptOne("VERBOSE", "PLAN", "PARSED", "ANALYZE", "ANALYZED", "REWRITTEN", "LOGICAL",
		"OPTIMIZED", "PHYSICAL", "SHAPE", "MEMO", "DISTRIBUTED", "TREE", "GRAPH", "ALL")
	if level != "" {
		p.Accept("PLAN")
	}
	if p.IsSign('(') || p.IsWord("SELECT", "WITH", "INSERT", "UPDATE", "DELETE", "VALUES") {
		return &Explain{Level: level, SQL: p.rest()}
	}
	if level != "" {
		p.Wrong(p.Peek(), "a query")
	}
	start := p.Pos
	if p.Accept("CREATE", "TABLE") {
		p.unsupported("EXPLAIN CREATE TABLE")
	}
	if p.Accept("FORMAT") && p.IsSign('=') {
		p.unsupported("EXPLAIN FORMAT")
	}
	p.Pos = start
	if p.Accept("FUNCTION") && !p.atEnd() {
		return &DescribeFunction{Call: p.rest()}
	}
	p.Pos = start
	s := &Describe{Name: p.table()}
	if !p.atEnd() {
		if s.All = p.Accept("ALL"); !s.All {
			s.Column = p.nameOrString()
		}
	}
	return s
}
