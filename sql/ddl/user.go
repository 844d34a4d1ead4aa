package ddl

import (
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// user reads 'name'[@'host'] or name@host.
func (p *parser) user() UserName {
	u := UserName{Name: p.nameOrString(), Host: "%"}
	switch t := p.peek(); {
	case t.Kind == token.UserVar:
		p.next()
		u.Host = token.Name(p.text(t)[1:])
	case t.Is(p.lex.Src, '@'):
		p.next()
		// @(domain) and @ 'host' with a blank.
		if p.isSign('(') {
			p.unsupported("a domain as host of a user")
		}
		t = p.next()
		if t.Kind != token.String && t.Kind != token.Word && t.Kind != token.Quoted && !t.Is(p.lex.Src, '%') {
			p.wrong(t, "host")
		}
		u.Host = token.Name(p.text(t))
	}
	return u
}

// userOrMe reads a user, nil for CURRENT_USER and USER().
func (p *parser) userOrMe() *UserName {
	start := p.lex.Pos
	if word := p.acceptOne("CURRENT_USER", "USER"); word != "" {
		called := p.acceptSign('(')
		if called {
			p.expectSign(')')
		}
		if called || word == "CURRENT_USER" {
			return nil
		}
		p.lex.Pos = start
	}
	u := p.user()
	return &u
}

// createUser reads what follows CREATE USER.
func (p *parser) createUser() Statement {
	s := &CreateUser{IfNotExists: p.accept("IF", "NOT", "EXISTS"), User: p.user()}
	if p.accept("IDENTIFIED") {
		pw := p.identified()
		s.Password = &pw
	}
	if p.accept("DEFAULT", "ROLE") {
		s.Roles = p.roles()
	}
	s.Options = p.userOptions()
	return s
}

// identified reads what follows IDENTIFIED: BY [PASSWORD] 'text'.
func (p *parser) identified() Password {
	if p.accept("WITH") {
		p.nameOrString()
		if !p.isWord("BY") {
			p.expect("AS")
			return Password{Text: p.str(), Hashed: true}
		}
	}
	p.expect("BY")
	hashed := p.accept("PASSWORD")
	return Password{Text: p.str(), Hashed: hashed}
}

// alterUser reads what follows ALTER USER.
func (p *parser) alterUser() Statement {
	s := &AlterUser{IfExists: p.accept("IF", "EXISTS"), User: p.userOrMe()}
	if p.accept("IDENTIFIED") {
		s.Password = new(p.identified())
	}
	s.Options = p.userOptions()
	switch {
	case s.Options != nil:
	case s.Password != nil:
		return &SetPassword{User: s.User, IfExists: s.IfExists, Password: *s.Password}
	default:
		p.refuse("ALTER USER ...", "IDENTIFIED")
	}
	return s
}

// setPassword reads what follows SET PASSWORD.
func (p *parser) setPassword() Statement {
	s := &SetPassword{}
	if p.accept("FOR") {
		s.User = p.userOrMe()
	}
	p.expectSign('=')
	if p.accept("PASSWORD") {
		p.expectSign('(')
		s.Password.Text = p.str()
		p.expectSign(')')
		return s
	}
	// Without PASSWORD() Doris takes the hashed form; a plain text is one that
	// has not its shape.
	s.Password.Text = p.str()
	s.Password.Hashed = isHash(s.Password.Text)
	return s
}

// isHash reports whether s is * and 40 hexadecimal digits.
func isHash(s string) bool {
	return len(s) == 41 && s[0] == '*' && strings.Trim(s[1:], "0123456789abcdefABCDEF") == ""
}

// roles reads a list of role names.
func (p *parser) roles() []string {
	out := []string{p.nameOrString()}
	for p.acceptSign(',') {
		out = append(out, p.nameOrString())
	}
	return out
}

// grant reads what follows GRANT or REVOKE: privileges, or roles if there is no ON.
func (p *parser) grant(revoke bool) Statement {
	start := p.lex.Pos
	s := &Grant{Revoke: revoke, Privileges: []string{p.privilege()}}
	for p.acceptSign(',') {
		s.Privileges = append(s.Privileges, p.privilege())
	}
	if !p.accept("ON") {
		if s.Privileges[0] == "ALL" {
			p.wrong(p.peek(), "ON")
		}
		p.lex.Pos = start
		r := &GrantRoles{Revoke: revoke, Roles: p.roles()}
		p.grantee(revoke)
		r.User = p.user()
		return r
	}
	s.Resource = len(s.Privileges) == 1 && s.Privileges[0] == "USAGE_PRIV" && p.accept("RESOURCE")
	if !s.Resource {
		s.On = p.scope()
	} else if !p.acceptSign('*') {
		p.nameOrString()
	}
	p.grantee(revoke)
	if s.Role = p.accept("ROLE"); s.Role {
		s.User = UserName{Name: p.nameOrString()}
	} else {
		s.User = p.user()
	}
	if !revoke && p.accept("WITH", "GRANT", "OPTION") {
		s.Privileges = append(s.Privileges, "GRANT OPTION")
	}
	return s
}

func (p *parser) grantee(revoke bool) {
	if revoke {
		p.expect("FROM")
	} else {
		p.expect("TO")
	}
}

// privilege reads the words of one privilege.
func (p *parser) privilege() string {
	words := []string{strings.ToUpper(p.nameOrString())}
	for p.peek().Kind == token.Word && !p.isWord("ON", "TO", "FROM") {
		words = append(words, strings.ToUpper(p.name()))
	}
	if p.isSign('(') {
		p.unsupported("GRANT on columns")
	}
	if words[0] == "ALL" {
		return "ALL" // PRIVILEGES
	}
	return strings.Join(words, " ")
}

// scope reads what ON names: *.*, db, db.* or db.t, also with the catalog.
func (p *parser) scope() TableName {
	if w := p.acceptOne("RESOURCE", "WORKLOAD", "CLUSTER", "COMPUTE", "STORAGE", "STAGE"); w != "" {
		p.unsupported("GRANT ON " + w)
	}
	var parts []string
	for {
		if p.acceptSign('*') {
			parts = append(parts, "")
		} else {
			// MySQL takes a pattern for the database, where clients escape the underscore.
			parts = append(parts, strings.ReplaceAll(p.nameOrString(), `\_`, "_"))
		}
		if !p.acceptSign('.') {
			break
		}
	}
	switch len(parts) {
	case 1:
		return TableName{DB: parts[0]}
	case 3:
		if parts[0] != "" {
			p.internal(parts[0])
		}
		parts = parts[1:]
	}
	if len(parts) != 2 || parts[0] == "" && parts[1] != "" {
		p.fail(doriserr.New(doriserr.Analysis, "Privilege object name should be db, db.tbl or ctl.db.tbl"))
	}
	return TableName{DB: parts[0], Table: parts[1]}
}
