package ddl

import (
	"errors"

	"dorisgo/doriserr"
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
	p := &parser{lex: token.Lexer{Src: []byte(sql), NoBackslash: in.NoBackslash}, dump: in.Dump, session: in}
	if c := token.Classify(p.lex.Src); c != token.Command && c != token.Empty {
		return nil, ErrOtherStatement
	}
	defer func() {
		switch e := recover().(type) {
		case nil:
		case syntaxPanic:
			s, err = nil, e.err
		default:
			panic(e)
		}
	}()
	for p.acceptSign(';') {
	}
	s = p.statement()
	p.end()
	return s, nil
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
	"SAVEPOINT": func(p *parser) Statement { return &Savepoint{Name: p.name()} },
	"RELEASE":   (*parser).release,
	"KILL":      (*parser).kill,
	"LOAD":      (*parser).loadData,
	"PAUSE":     func(p *parser) Statement { return p.setRoutineState("PAUSE", meta.RoutinePaused) },
	"RESUME":    func(p *parser) Statement { return p.setRoutineState("RESUME", meta.RoutineRunning) },
	"STOP":      func(p *parser) Statement { return p.setRoutineState("STOP", meta.RoutineStopped) },
	"LOCK":      (*parser).lock,
	"UNLOCK":    (*parser).unlock,
	"SWITCH":    func(p *parser) Statement { p.internal(p.name()); return &Switch{} },
	"DO":        (*parser).do,
	"SYNC":      func(*parser) Statement { return &Sync{} },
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
	t := p.next()
	if t.Kind == token.Word {
		word := upper(p.text(t))
		if read := firstWords[word]; read != nil {
			return read(p)
		}
		for _, w := range refusedWords {
			if w == word {
				p.refuseFeature()
				p.unsupported("statement " + w)
			}
		}
	}
	p.wrong(t, "a statement")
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
	case p.accept("TABLE"):
		return p.createTable()
	case p.isWord("INDEX", "UNIQUE", "FULLTEXT"):
		return p.createIndex()
	case p.accept("OR", "REPLACE"):
		return p.putView(meta.CreateOrReplaceView)
	case p.isView():
		return p.putView(meta.CreateView)
	case p.accept("MATERIALIZED", "VIEW"):
		return p.materializedView()
	case p.acceptOne("DATABASE", "SCHEMA") != "":
		s := &CreateDatabase{IfNotExists: p.accept("IF", "NOT", "EXISTS"), Name: p.database()}
		p.databaseOptions(s)
		return s
	case p.accept("USER"):
		return p.createUser()
	case p.accept("ROUTINE", "LOAD"):
		return p.createRoutineLoad()
	case p.isWord("REPOSITORY", "READ"):
		return p.createRepository()
	case p.accept("ROLE"):
		s := &CreateRole{IfNotExists: p.accept("IF", "NOT", "EXISTS"), Name: p.nameOrString()}
		p.userOptions()
		return s
	}
	p.refuse("CREATE", "a DATABASE, TABLE, VIEW, USER or ROLE")
	return nil
}

// databaseCharset reads [DEFAULT] CHARACTER SET x [DEFAULT] COLLATE y, and returns what is not kept of them.
func (p *parser) databaseCharset() (lost []string) {
	for more := true; more; more = p.textOption(&lost) {
		p.accept("DEFAULT")
	}
	return lost
}

// drop reads what follows DROP.
func (p *parser) drop() Statement {
	if s := p.coldStatement("DROP"); s != nil {
		return s
	}
	switch {
	case p.accept("TABLE"):
		s := &DropTable{IfExists: p.accept("IF", "EXISTS"), Name: p.table()}
		for p.acceptSign(',') {
			s.More = append(s.More, p.table())
		}
		s.Force = p.acceptOne("FORCE", "CASCADE", "RESTRICT") == "FORCE"
		return s
	case p.accept("INDEX"):
		drop := p.dropIndex(false)
		p.expect("ON")
		return &AlterTable{Name: p.table(), changes: []change{drop}}
	case p.acceptOne("DATABASE", "SCHEMA") != "":
		s := &DropDatabase{IfExists: p.accept("IF", "EXISTS"), Name: p.database()}
		s.Force = p.accept("FORCE")
		return s
	case p.accept("CATALOG", "RECYCLE", "BIN"):
		return p.eraseRecycled()
	case p.accept("STATS"):
		return p.statistics()
	case p.accept("REPOSITORY"):
		return &DropRepository{Name: p.name()}
	case p.accept("SNAPSHOT"):
		return p.dropSnapshot()
	case p.accept("MATERIALIZED", "VIEW"):
		s := &DropView{IfExists: p.accept("IF", "EXISTS"), Materialized: true}
		s.Name, s.On = p.viewOn()
		s.Force = p.accept("FORCE")
		return s
	case p.accept("VIEW"):
		s := &DropView{IfExists: p.accept("IF", "EXISTS"), Name: p.table()}
		p.acceptOne("CASCADE", "RESTRICT") // MySQL ignores both
		return s
	case p.accept("USER"):
		return &DropUser{IfExists: p.accept("IF", "EXISTS"), User: p.user()}
	case p.accept("ROLE"):
		return &DropRole{IfExists: p.accept("IF", "EXISTS"), Name: p.nameOrString()}
	}
	p.refuse("DROP", "a DATABASE, TABLE, VIEW, USER or ROLE")
	return nil
}

// refuse names the object of a statement that exists for others only.
func (p *parser) refuse(verb, expecting string) {
	p.refuseFeature()
	if t := p.peek(); t.Kind == token.Word {
		words := upper(p.text(p.next()))
		if verb == "SHOW" && p.peek().Kind == token.Word && !p.isWord("FROM", "IN", "FOR", "ON", "LIKE", "WHERE") { // many forms share their first word
			words += " " + upper(p.text(p.peek()))
		}
		p.unsupported(verb + " " + token.Shown([]byte(words)))
	}
	p.wrong(p.peek(), expecting)
}

func (p *parser) truncate() Statement {
	p.accept("TABLE")
	s := &TruncateTable{Name: p.table()}
	s.Partitions = p.partitionNames()
	s.Force = p.accept("FORCE")
	return s
}

// alter reads what follows ALTER.
func (p *parser) alter() Statement {
	if s := p.coldStatement("ALTER"); s != nil {
		return s
	}
	switch {
	case p.accept("TABLE"):
		return p.alterTable()
	case p.isView():
		return p.putView(meta.AlterView)
	case p.accept("SYSTEM"):
		return p.alterSystem()
	case p.acceptOne("DATABASE", "SCHEMA") != "":
		return p.alterDatabase()
	case p.accept("MATERIALIZED", "VIEW"):
		return p.alterMaterialized()
	case p.accept("USER"):
		return p.alterUser()
	case p.accept("ROUTINE", "LOAD"):
		return p.alterRoutineLoad()
	}
	p.refuse("ALTER", "a TABLE, VIEW, SYSTEM or USER")
	return nil
}

func (p *parser) alterTable() Statement {
	s := &AlterTableSet{Name: p.table()}
	if p.accept("DISABLE", "KEYS") || p.accept("ENABLE", "KEYS") {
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
	if !p.accept("SET") {
		return p.alterDefinition(s.Name)
	}
	s.Properties = p.properties()
	if len(s.Properties) == 0 {
		p.fail(doriserr.New(doriserr.BadProperty, "Properties is not set"))
	}
	return s
}

// describe reads what follows DESC, DESCRIBE or EXPLAIN.
func (p *parser) describe() Statement {
	level := p.acceptOne("VERBOSE", "PLAN", "PARSED", "ANALYZE", "ANALYZED", "REWRITTEN", "LOGICAL",
		"OPTIMIZED", "PHYSICAL", "SHAPE", "MEMO", "DISTRIBUTED", "TREE", "GRAPH", "ALL")
	if level != "" {
		p.accept("PLAN")
	}
	if p.isSign('(') || p.isWord("SELECT", "WITH", "INSERT", "UPDATE", "DELETE", "VALUES") {
		return &Explain{Level: level, SQL: p.rest()}
	}
	if level != "" {
		p.wrong(p.peek(), "a query")
	}
	start := p.lex.Pos
	if p.accept("CREATE", "TABLE") {
		p.unsupported("EXPLAIN CREATE TABLE")
	}
	if p.accept("FORMAT") && p.isSign('=') {
		p.unsupported("EXPLAIN FORMAT")
	}
	p.lex.Pos = start
	if p.accept("FUNCTION") && !p.atEnd() {
		return &DescribeFunction{Call: p.rest()}
	}
	p.lex.Pos = start
	s := &Describe{Name: p.table()}
	if !p.atEnd() {
		if s.All = p.accept("ALL"); !s.All {
			s.Column = p.nameOrString()
		}
	}
	return s
}
