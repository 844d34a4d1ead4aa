package ddl

import (
	"slices"
	"strings"

	"dorisgo/meta"
)

var mysqlEngines = []string{"INNODB", "MYISAM", "ARIA", "MEMORY", "CSV", "ARCHIVE", "ROCKSDB", "TOKUDB"}

// tuningOptions are the table options that only concern MySQL's storage engines.
var tuningOptions = []string{
	"ROW_FORMAT", "KEY_BLOCK_SIZE", "PACK_KEYS", "MAX_ROWS", "MIN_ROWS", "AVG_ROW_LENGTH", "CHECKSUM", "DELAY_KEY_WRITE",
	"STATS_PERSISTENT", "STATS_AUTO_RECALC", "STATS_SAMPLE_PAGES", "PAGE_CHECKSUM", "TRANSACTIONAL", "COMPRESSION", "TABLESPACE",
	"PAGE_COMPRESSED", "PAGE_COMPRESSION_LEVEL", "ENCRYPTED", "ENCRYPTION", "ENCRYPTION_KEY_ID", "AUTOEXTEND_SIZE", "INSERT_METHOD",
}

// textOption reads CHARACTER SET or COLLATE, and adds to lost what is not kept of it.
func (p *parser) textOption(lost *[]string) bool {
	collate := p.Accept("COLLATE")
	if !collate && !p.Accept("CHARACTER", "SET") && !p.Accept("CHARSET") {
		return false
	}
	p.AcceptSign('=')
	switch name := strings.ToLower(p.nameOrString()); {
	case collate && name != "binary" && !strings.HasSuffix(name, "_bin"):
		*lost = append(*lost, "COLLATE "+name+" is ignored: texts are compared byte by byte")
	case !collate && !strings.HasPrefix(name, "utf8"):
		*lost = append(*lost, "CHARACTER SET "+name+" is ignored: texts are UTF-8")
	}
	return true
}

// ignoredOption reads a table option that has no effect, and adds a warning to lost.
func (p *parser) ignoredOption(lost *[]string) bool {
	// MariaDB has some of them in back quotes.
	if name := strings.ToUpper(strings.Trim(string(p.Text(p.Peek())), "`")); slices.Contains(tuningOptions, name) {
		p.Next()
		p.AcceptSign('=')
		*lost = append(*lost, "table option "+name+"="+p.propertyValue()+" is ignored")
		return true
	}
	p.Accept("DEFAULT")
	return p.textOption(lost)
}

// primaryKey is the PRIMARY KEY clause, nil without one.
func (c *CreateTable) primaryKey() *IndexDef {
	if i := slices.IndexFunc(c.Indexes, func(d IndexDef) bool { return d.Kind == meta.PrimaryKey }); i >= 0 {
		return &c.Indexes[i]
	}
	return nil
}

// impliedKeys adds the keys that MySQL's short spellings stand for: KEY after a column, and the type SERIAL.
// With one of Doris' clauses, KEY only marks a key column.
func (p *parser) impliedKeys(c *CreateTable) {
	var marked []string
	doris := c.Keys != 0 || c.Distribution != nil || c.Engine == "OLAP"
	for _, d := range c.Columns {
		doris = doris || d.Aggregate != ""
		if d.Key {
			marked = append(marked, d.Name)
		}
	}
	if len(marked) == 1 && !doris && c.primaryKey() == nil {
		c.Indexes = append(c.Indexes, IndexDef{Index: meta.Index{Kind: meta.PrimaryKey, Columns: marked}})
	}
	for _, d := range c.Columns {
		own := IndexDef{Index: meta.Index{Kind: meta.UniqueIndex, Columns: []string{d.Name}}}
		if key := c.primaryKey(); d.Serial && (key == nil || !slices.EqualFunc(key.Columns, own.Columns, strings.EqualFold)) {
			p.waive(&own)
			c.Indexes = append(c.Indexes, own)
		}
	}
}

// isMySQL reports whether the table is in MySQL's spelling. A dump may name any engine, or none.
func (c *CreateTable) isMySQL() bool {
	return c.primaryKey() != nil || slices.Contains(mysqlEngines, c.Engine) || c.Dump && c.Engine != "OLAP" && c.Keys == 0 && c.Distribution == nil
}

// AllProperties are the properties as written, and those that MySQL's spelling implies.
func (c *CreateTable) AllProperties() []Property {
	props := slices.Clip(c.Properties)
	imply := func(key, value string, others ...string) {
		given := func(p Property) bool {
			return strings.EqualFold(p.Key, key) || slices.Contains(others, strings.ToLower(p.Key))
		}
		if !slices.ContainsFunc(c.Properties, given) {
			props = append(props, Property{Key: key, Value: value})
		}
	}
	if c.primaryKey() != nil {
		imply("store_row_column", "true", "row_store_columns", "orientation")
		// Whoever names merge-on-write expects it. SHOW CREATE TABLE always does, so a copy of a table keeps its rule.
		imply("on_duplicate_key", "error", "enable_unique_key_merge_on_write")
	}
	return props
}

// primaryKeys makes a PRIMARY KEY the key of a UNIQUE KEY table. Its columns stay where they are.
func (b *builder) primaryKeys(d *IndexDef) error {
	if b.c.Keys != 0 {
		return analysis("the table has a PRIMARY KEY and a key clause: leave one of them out")
	}
	b.t.Keys = meta.UniqueKeys
	var order []int
	for _, name := range d.Columns {
		i := b.t.ColumnByName(name)
		if i < 0 {
			return analysis("Key column[%s] doesn't exist.", name)
		}
		c := &b.t.Columns[i]
		c.Key, c.Nullable, order = true, false, append(order, i)
		if c.Type.IsVar() {
			b.lose(c.Name, "keys that differ in case or trailing spaces are different keys")
		}
		if err := checkDefault(c); err != nil {
			return err
		}
	}
	if d.Prefix {
		b.warn("PRIMARY KEY: its columns count as a whole, not by their prefixes")
	}
	if !slices.IsSorted(order) {
		b.warn("PRIMARY KEY: rows are sorted by its columns in the table's order, not in the key's")
	}
	return nil
}

// autoIncrement checks that at most one column counts, and finds its first id.
func (b *builder) autoIncrement() error {
	for i, d := range b.c.Columns {
		if !d.AutoIncrement {
			continue
		}
		if i != b.t.AutoColumn() {
			return analysis("there can be at most one auto increment column in OlapTable.")
		}
		b.t.AutoStart = max(b.c.AutoStart, 1)
		if d.AutoStart != nil && (*d.AutoStart > 0 || !b.t.MySQL) {
			b.t.AutoStart = *d.AutoStart
		}
		if b.t.AutoReserved = b.t.AutoStart - 1; b.t.AutoReserved == b.t.MaxAutoID() { // the copy of a table that has used all ids
			b.t.AutoStart--
		}
	}
	return b.checkAutoStart()
}

func (b *builder) checkAutoStart() error {
	if limit := b.t.MaxAutoID(); limit > 0 && b.t.AutoStart > limit {
		return analysis("AUTO_INCREMENT cannot start at %d: its column ends at %d", b.t.AutoStart, limit)
	}
	return nil
}
