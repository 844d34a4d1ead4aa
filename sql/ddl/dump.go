package ddl

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// A dump stops at its first error, and is no statement that its user could reword. So what
// dorisgo lacks and the rows do not need is left out of it, with a warning that names the table.
// Anyone else, who would go on to rely on a trigger or a generated column, is refused.

// LeftOut is a statement of a dump that has no effect.
type LeftOut struct {
	// Warning is empty if nothing is lost.
	Warning string
}

// lack refuses something, or notes in lost what a dump gets instead.
func (p *parser) lack(lost *[]string, what, instead string) {
	if !p.dump {
		p.unsupported(what)
	}
	*lost = append(*lost, what+" is not supported: "+instead)
}

// program reads the creation of a stored program or of a sequence, and is nil for anything else.
func (p *parser) program() Statement {
	kind, end := token.Program(p.Src, p.NoBackslash)
	if kind == "" {
		return nil
	}
	p.Pos = end
	p.Accept("IF", "NOT", "EXISTS")
	what := strings.ToLower(kind) + " '" + p.table().Table + "'"
	if kind == "TRIGGER" {
		for !p.atEnd() && !p.Accept("ON") {
			p.Next()
		}
		what += " of table '" + p.table().Table + "'"
	}
	if !p.dump || !p.skipBody() {
		p.Fail(doriserr.New(doriserr.Unsupported, "CREATE %s is not supported: %s cannot be kept", kind, what))
	}
	return &LeftOut{Warning: what + " is left out: CREATE " + kind + " is not supported"}
}

// skipBody passes over all that follows, and reports false if that has further statements. A body
// that has semicolons ends with END, and perhaps a word.
func (p *parser) skipBody() bool {
	semicolons, inner, sinceEnd := false, false, 2
	for t := p.Next(); t.Kind != token.EOF; t = p.Next() {
		if t.Is(p.Src, ';') {
			semicolons = true
			continue
		}
		inner = semicolons
		sinceEnd++
		if t.IsWord(p.Src, "END") {
			sinceEnd = 0
		}
	}
	return !inner || sinceEnd < 2
}

// aroundPrograms reads what a dump has before and after them, and is nil for anything else.
func (p *parser) aroundPrograms() Statement {
	ahead := *p
	switch {
	case ahead.Accept("DROP") && ahead.AcceptOne(token.Programs...) != "" && ahead.Accept("IF", "EXISTS"):
		ahead.table()
	case p.Accept("DO", "SETVAL"):
		ahead = *p
		ahead.skipParens()
	case p.IsWord("ALTER") && ahead.Accept("ALTER", "DATABASE"):
		ahead.database()
		if ahead.IsWord("SET") {
			return nil
		}
		ahead.databaseCharset()
	default:
		return nil
	}
	*p = ahead
	return &LeftOut{}
}

// named makes an error of a dump's CREATE TABLE name its table.
func (c *CreateTable) named(err error) error {
	if !c.Dump {
		return err
	}
	return doriserr.Wrap(doriserr.KindOf(err), err, "table '%s'", c.Name.Table)
}

// generated reads [GENERATED ALWAYS] AS (expression) [VIRTUAL | STORED | PERSISTENT].
func (p *parser) generated(c *ColumnDef) {
	if !p.dump {
		p.refuseWithAdvice("generated column "+c.Name, "compute it in the header columns of a load, or in a view")
	}
	p.Accept("GENERATED", "ALWAYS")
	p.Expect("AS")
	c.Generated = true
	if p.Accept("ROW", "START") || p.Accept("ROW", "END") { // of a table with SYSTEM VERSIONING
		return
	}
	text := p.expression()
	p.AcceptOne("VIRTUAL", "STORED", "PERSISTENT")
	c.Lost = append(c.Lost, "a generated column becomes an ordinary one, which is NULL unless the dump has its values: UPDATE can set it to "+text)
}

// period reads what follows PERIOD FOR.
func (p *parser) period(s *CreateTable) {
	p.lack(&s.Lost, "PERIOD FOR "+p.Name(), "its columns are ordinary ones")
	p.skipParens()
}

// autoStart reads the table option AUTO_INCREMENT. A dump's BIGINT UNSIGNED may have counted beyond BIGINT.
func (p *parser) autoStart(s *CreateTable) {
	p.AcceptSign('=')
	if n, err := strconv.ParseUint(string(p.Text(p.Peek())), 10, 64); !p.dump || err != nil || n <= math.MaxInt64 {
		s.AutoStart = p.integer()
		return
	}
	p.Next()
	for i := range s.Columns {
		if c := &s.Columns[i]; c.AutoIncrement {
			c.AutoIncrement, c.Lost = false, append(c.Lost, "AUTO_INCREMENT"+lostDefault)
		}
	}
}

// expression passes over one in parentheses, a call or a single token.
func (p *parser) expression() string {
	start := p.Peek().Pos
	if !p.IsSign('(') {
		p.Next()
	}
	if p.IsSign('(') {
		p.skipParens()
	}
	return strings.ToValidUTF8(string(p.Src[start:p.Pos]), "?")
}

// columnDefault reads what follows DEFAULT. That of a dump may be any expression.
func (p *parser) columnDefault(c *ColumnDef) {
	start := p.Pos
	switch err := token.Try(func() { c.Default = p.defaultValue() }); {
	case err == nil:
	case p.dump:
		p.Pos = start
		c.Lost = append(c.Lost, "DEFAULT "+p.expression()+lostDefault)
	default:
		p.Fail(err)
	}
}

const lostDefault = " is left out: an INSERT has to give the value"

// mysqlDefault makes a default of MySQL's one that the column can have.
func (b *builder) mysqlDefault(c *meta.Column) {
	d := c.Default
	if d == nil || !b.t.MySQL {
		return
	}
	if date, ok := value.ExistingDate([]byte(d.Text), c.Type, c.Nullable); ok {
		c.Default = &meta.Default{Kind: meta.DefaultNull}
		if date != nil {
			c.Default = literal(string(date))
		}
		b.lose(c.Name, "DEFAULT '"+d.Text+"' becomes "+cmp.Or(c.Default.Text, "NULL")+": there is no such date")
	}
	switch {
	case b.c == nil || !b.c.Dump || checkDefault(c) == nil:
	case d.Kind == meta.DefaultCurrentTimestamp && c.Type.Kind == value.Date:
		c.Default = &meta.Default{Kind: meta.DefaultCurrentDate}
	default:
		c.Default = nil
		b.lose(c.Name, "its DEFAULT"+lostDefault)
	}
}

// foreignPartitions passes over a dump's PARTITION BY, unless it means the same here.
func (p *parser) foreignPartitions(s *CreateTable) bool {
	ahead := *p
	if !p.dump || !s.isMySQL() || !ahead.Accept("PARTITION", "BY") {
		return false
	}
	kind := ahead.AcceptOne("RANGE", "LIST")
	ahead.Accept("COLUMNS")
	plain := kind != "" && ahead.AcceptSign('(')
	for more := plain; more; more = ahead.AcceptSign(',') {
		ahead.Next()
	}
	plain = plain && ahead.AcceptSign(')')
	for ; !ahead.atEnd(); ahead.Next() {
		switch {
		case ahead.IsWord("DISTRIBUTED"): // a dump of dorisgo
			return false
		case ahead.Accept("PARTITION"):
			plain = plain && plainName(strings.Trim(string(ahead.Text(ahead.Peek())), "`"), maxTableName)
		case kind == "LIST" && ahead.Peek().Kind == token.String, // which MySQL compares by its collation
			ahead.IsWord("SUBPARTITION", "DEFAULT", "COMMENT", "TABLESPACE", "DIRECTORY"):
			plain = false
		}
	}
	if !plain {
		*p, s.Lost = ahead, append(s.Lost, lostPartitions)
	}
	return !plain
}

const lostPartitions = "PARTITION BY is left out: the table has all rows in one partition"

// dropUnfitKey leaves out a dump's PRIMARY KEY if some column of it cannot be a key.
func (b *builder) dropUnfitKey() error {
	key := b.c.primaryKey()
	if !b.c.Dump || key == nil {
		return nil
	}
	drop := func() {
		b.c.Indexes = slices.DeleteFunc(b.c.Indexes, func(d IndexDef) bool { return d.Kind == meta.PrimaryKey })
	}
	if key.Lost != nil {
		b.warn("PRIMARY KEY: " + key.Lost[0])
		drop()
		return nil
	}
	for _, name := range key.Columns {
		switch i := b.t.ColumnByName(name); {
		case i < 0:
		case !canBeKey(&b.t.Columns[i]) || b.c.Columns[i].Generated:
			b.lose(name, "it cannot be a key, so the PRIMARY KEY is left out")
			drop()
			return nil
		case b.t.Columns[i].OnUpdate:
			b.t.Columns[i].OnUpdate = false
			b.lose(name, "ON UPDATE is left out, since the column is a key")
		}
	}
	return nil
}

func canBeKey(c *meta.Column) bool { return keyTypeError(c) == nil }

// dumpSigns are those that a dump's table may have anywhere in its name. None is a quote, or divides a path.
const dumpSigns = " $#.@+&()"

// checkName is CheckTableName, or for a dump a rule that is closer to MySQL's.
func checkName(name string, dump bool) error {
	if !dump {
		return CheckTableName(name)
	}
	plain := strings.Map(func(r rune) rune {
		if strings.ContainsRune(dumpSigns, r) {
			return -1
		}
		return r
	}, name)
	if len(name) > maxTableName || plain == "" || name != strings.TrimSpace(name) || !plainName("_"+plain, maxTableName+1) {
		return analysis("Incorrect table name '%s': it may have %d bytes of letters, digits and the signs -_%s. Rename the table in the dump", name, maxTableName, dumpSigns)
	}
	return nil
}
