package ddl

import "dorisgo/sql/token"

// begin reads what follows BEGIN.
func (p *parser) begin() Statement {
	p.AcceptOne("WORK", "TRANSACTION")
	s := &Begin{}
	if p.Accept("WITH", "LABEL") && !p.atEnd() {
		s.Label = p.nameOrString()
	}
	return s
}

// start reads START TRANSACTION and its characteristics.
func (p *parser) start() Statement {
	p.Expect("TRANSACTION")
	s := &Begin{}
	for !p.atEnd() {
		switch {
		case p.Accept("WITH", "CONSISTENT", "SNAPSHOT"):
		case p.IsWord("READ"):
			s.Access = append(s.Access, p.characteristic(NextScope))
		default:
			p.Wrong(p.Peek(), "<EOF>")
		}
		p.AcceptSign(',')
	}
	return s
}

func (p *parser) commit() Statement {
	p.transactionEnd()
	return &Commit{}
}

func (p *parser) rollback() Statement {
	p.transactionEnd()
	if p.Accept("TO") {
		p.Accept("SAVEPOINT")
		return &Savepoint{Name: p.Name(), Back: true}
	}
	return &Rollback{}
}

// release reads what follows RELEASE.
func (p *parser) release() Statement {
	p.Expect("SAVEPOINT")
	return &Savepoint{Name: p.Name(), Forget: true}
}

// transactionEnd reads [WORK] [AND [NO] CHAIN] [[NO] RELEASE].
func (p *parser) transactionEnd() {
	p.Accept("WORK")
	if p.Accept("AND") && !p.Accept("NO", "CHAIN") {
		p.unsupported("AND CHAIN")
	}
	if !p.Accept("NO", "RELEASE") && p.IsWord("RELEASE") {
		p.unsupported("RELEASE")
	}
}

// kill reads what follows KILL.
func (p *parser) kill() Statement {
	s := &Kill{Query: p.Accept("QUERY")}
	if !s.Query {
		p.Accept("CONNECTION")
	}
	if p.Peek().Kind == token.String {
		p.refuseWithAdvice("KILL by a query id", "give the connection's Id in SHOW PROCESSLIST, without quotes")
	}
	s.ID = p.integer()
	return s
}

// lock reads LOCK TABLES t [AS a] READ|WRITE, ...
func (p *parser) lock() Statement {
	p.expectOne("TABLES", "TABLES", "TABLE")
	p.each(func() {
		p.table()
		if p.Accept("AS") {
			p.Name()
		}
		p.Accept("LOW_PRIORITY")
		if p.expectOne("{'READ', 'WRITE'}", "READ", "WRITE") == "WRITE" && !p.dump { // a dump locks only for speed
			p.refuseWithAdvice("LOCK TABLES ... WRITE", "use a transaction with SELECT ... FOR UPDATE, or GET_LOCK")
		}
		p.Accept("LOCAL")
	})
	return &LockTables{}
}

func (p *parser) unlock() Statement {
	p.expectOne("TABLES", "TABLES", "TABLE")
	return &NoOp{}
}

// clean reads what follows CLEAN.
func (p *parser) clean() Statement {
	if !p.Accept("LABEL") {
		p.refuse("CLEAN", "LABEL")
	}
	s := &CleanLabel{}
	if !p.IsWord("FROM", "IN") && !p.atEnd() {
		s.Label = p.nameOrString()
	}
	s.DB = p.fromDatabase()
	return s
}
