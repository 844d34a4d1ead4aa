package ddl

import (
	"strings"

	"dorisgo/sql/token"
)

// user reads 'name'[@'host'] or name@host.
func (p *parser) user() UserName {
	u := UserName{Name: p.nameOrString(), Host: "%"}
	switch t := p.Peek(); {
	case t.Kind == token.UserVar:
		p.Next()
		u.Host = token.Name(p.Text(t)[1:])
	case t.Is(p.Src, '@'):
		p.Next()
		// @(domain) and @ 'host' with a blank.
		if p.IsSign('(') {
			p.unsupported("a domain as host of a user")
		}
		t = p.Next()
		if t.Kind != token.String && t.Kind != token.Word && t.Kind != token.Quoted && !t.Is(p.Src, '%') {
			p.Wrong(t, "host")
		}
		u.Host = token.Name(p.Text(t))
	}
	return u
}

// userOrMe reads a user, nil for CURRENT_USER and USER().
func (p *parser) userOrMe() *UserName {
	start := p.Pos
	if word := p.AcceptOne("CURRENT_USER", "USER"); word != "" {
		called := p.AcceptSign('(')
		if called {
			p.ExpectSign(')')
		}
		if called || word == "CURRENT_USER" {
			return nil
		}
		p.Pos = start
	}
	u := p.user()
	return &u
}

// createUser reads what follows CREATE USER.
func (p *parser) createUser() Statement {
	s := &CreateUser{IfNotExists: p.Accept("IF", "NOT", "EXISTS"), User: p.user()}
	if p.Accept("IDENTIFIED") {
		s.Password = new(p.identified())
	}
	if p.Accept("DEFAULT", "ROLE") {
		s.Roles = eachOf(p, p.nameOrString)
	}
	s.Options = p.userOptions()
	return s
}

// identified reads what follows IDENTIFIED: BY [PASSWORD] 'text'.
func (p *parser) identified() Password {
	if p.Accept("WITH") {
		p.nameOrString()
		if !p.IsWord("BY") {
			p.Expect("AS")
			return Password{Text: p.Str(), Hashed: true}
		}
	}
	p.Expect("BY")
	hashed := p.Accept("PASSWORD")
	return Password{Text: p.Str(), Hashed: hashed}
}

// alterUser reads what follows ALTER USER.
func (p *parser) alterUser() Statement {
	s := &AlterUser{IfExists: p.Accept("IF", "EXISTS"), User: p.userOrMe()}
	if p.Accept("IDENTIFIED") {
		s.Password = new(p.identified())
	}
	s.Options = p.userOptions()
	if s.Options == nil && s.Password == nil {
		p.refuse("ALTER USER ...", "IDENTIFIED")
	}
	return s
}

// setPassword reads what follows SET PASSWORD.
func (p *parser) setPassword() Statement {
	s := &AlterUser{Password: &Password{}}
	if p.Accept("FOR") {
		s.User = p.userOrMe()
	}
	p.ExpectSign('=')
	if p.Accept("PASSWORD") {
		p.ExpectSign('(')
		s.Password.Text = p.Str()
		p.ExpectSign(')')
		return s
	}
	// Without PASSWORD() Doris takes the hashed form; a plain text is one that
	// has not its shape.
	s.Password.Text = p.Str()
	s.Password.Hashed = isHash(s.Password.Text)
	return s
}

// isHash reports whether s is * and 40 hexadecimal digits.
func isHash(s string) bool {
	return len(s) == 41 && s[0] == '*' && strings.Trim(s[1:], "0123456789abcdefABCDEF") == ""
}

// grant reads what follows GRANT or REVOKE: privileges, or roles if there is no ON.
func (p *parser) grant(revoke bool) Statement {
	start := p.Pos
	s := &Grant{Revoke: revoke, Privileges: eachOf(p, p.privilege)}
	if !p.Accept("ON") {
		if s.Privileges[0] == "ALL" {
			p.Wrong(p.Peek(), "ON")
		}
		p.Pos = start
		r := &GrantRoles{Revoke: revoke, Roles: eachOf(p, p.nameOrString)}
		p.grantee(revoke)
		r.User = p.user()
		return r
	}
	s.Resource = len(s.Privileges) == 1 && s.Privileges[0] == "USAGE_PRIV" && p.Accept("RESOURCE")
	if !s.Resource {
		s.On = p.scope()
	} else if !p.AcceptSign('*') {
		p.nameOrString()
	}
	p.grantee(revoke)
	if s.Role = p.Accept("ROLE"); s.Role {
		s.User = UserName{Name: p.nameOrString()}
	} else {
		s.User = p.user()
	}
	if !revoke && p.Accept("WITH", "GRANT", "OPTION") {
		s.Privileges = append(s.Privileges, "GRANT OPTION")
	}
	return s
}

func (p *parser) grantee(revoke bool) {
	if revoke {
		p.Expect("FROM")
	} else {
		p.Expect("TO")
	}
}

// privilege reads the words of one privilege.
func (p *parser) privilege() string {
	words := []string{strings.ToUpper(p.nameOrString())}
	for p.Peek().Kind == token.Word && !p.IsWord("ON", "TO", "FROM") {
		words = append(words, strings.ToUpper(p.Name()))
	}
	if p.IsSign('(') {
		p.unsupported("GRANT on columns")
	}
	if words[0] == "ALL" {
		return "ALL" // PRIVILEGES
	}
	return strings.Join(words, " ")
}

// scope reads what ON names: *.*, db, db.* or db.t, also with the catalog.
func (p *parser) scope() TableName {
	if w := p.AcceptOne("RESOURCE", "WORKLOAD", "CLUSTER", "COMPUTE", "STORAGE", "STAGE"); w != "" {
		p.unsupported("GRANT ON " + w)
	}
	var parts []string
	for {
		if p.AcceptSign('*') {
			parts = append(parts, "")
		} else {
			// MySQL takes a pattern for the database, where clients escape the underscore.
			parts = append(parts, strings.ReplaceAll(p.nameOrString(), `\_`, "_"))
		}
		if !p.AcceptSign('.') {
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
		p.Fail(analysis("Privilege object name should be db, db.tbl or ctl.db.tbl"))
	}
	return TableName{DB: parts[0], Table: parts[1]}
}
