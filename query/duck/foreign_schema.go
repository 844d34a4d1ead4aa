package duck

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	lru "github.com/hashicorp/golang-lru/v2"

	"dorisgo/block"
	"dorisgo/doriserr"
)

// The engine's type for a column is not always what the file means, so the file's own schema is
// held against it.

// recentSchemas spares a sender's next file the two queries for its columns, which take longer than a thousand rows.
var recentSchemas, _ = lru.New[[sha256.Size]byte, []foreignColumn](64) // the size is positive

// maxRecentSchema bounds an entry of recentSchemas, by its bytes in the footer.
const maxRecentSchema = 64 << 10

// schemaKey is a hash of what decides the columns of a file: its schema, its writer and GeoParquet's entry. It is not
// whole if the footer is damaged, or one of these too long.
func schemaKey(path string) (key [sha256.Size]byte, whole bool) {
	file, err := os.Open(path)
	if err != nil {
		return key, false
	}
	defer file.Close()
	const schema, entries, writer = 2, 5, 6
	hash := sha256.New()
	r := footerOf(file)
	for id, kind := r.field(0); kind != compactStop; id, kind = r.field(id) {
		if id != schema && id != entries && id != writer {
			r.skip(kind, 0)
			continue
		}
		// Other entries may differ from file to file, as those of pandas do.
		if field := r.raw(kind, maxRecentSchema); id != entries || bytes.Contains(field, []byte("\x03geo")) {
			hash.Write(field)
		}
	}
	return [sha256.Size]byte(hash.Sum(nil)), !r.failed
}

// element is a node of a Parquet schema.
type element struct {
	name                         string
	physical, converted, logical string
	// engine is the type that the engine reads it as.
	engine           string
	children         int
	precision, scale int
}

// IsAllNull reports whether a column has Parquet's type for one without values.
func (f *ForeignFile) IsAllNull(column int) bool {
	return f.cols[column].elements[0].logical == "NullType()"
}

// maxPrecision is the number of digits of the engine's widest decimal.
const maxPrecision = 38

// misread says why the engine would give wrong values; empty if it gives the right ones.
func (e element) misread() string {
	decimal := e.converted == "DECIMAL" || strings.HasPrefix(e.logical, "DecimalType")
	// The engine prints the width as a character: a blank is 32, and @ is 64.
	unsigned := e.logical == "IntType(bitWidth= , isSigned=0)" || e.logical == "IntType(bitWidth=@, isSigned=0)"
	switch {
	case decimal && e.precision > maxPrecision:
		return fmt.Sprintf("DECIMAL(%d,%d) has a precision of more than %d digits: write it as a narrower decimal or as a string", e.precision, e.scale, maxPrecision)
	case e.logical == "BsonType()":
		return "BSON is not supported: write it as JSON"
	case decimal && !strings.HasPrefix(e.engine, "DECIMAL"):
		return "DECIMAL" + lacksConverted
	case e.logical == "DateType()" && e.engine != "DATE":
		return "DATE" + lacksConverted
	case unsigned && !strings.HasPrefix(e.engine, "U"):
		return "unsigned INT" + lacksConverted
	}
	return ""
}

const lacksConverted = " lacks the converted type that Parquet asks for beside the logical one: write the file with another program"

// oldInstant reports whether it is a moment in UTC that the engine takes for a local time.
func (e element) oldInstant() bool {
	return e.engine == "TIMESTAMP" && e.logical == "" && (e.physical == "INT96" || strings.HasPrefix(e.converted, "TIMESTAMP"))
}

// readSchema gives each column its elements.
func (f *ForeignFile) readSchema(ctx context.Context) error {
	sql := `SELECT name, coalesce(type, ''), coalesce(converted_type, ''), coalesce(logical_type, ''), coalesce(duckdb_type, ''),
		CAST(coalesce(num_children, 0) AS BIGINT), CAST(coalesce(precision, 0) AS BIGINT), CAST(coalesce(scale, 0) AS BIGINT)
		FROM parquet_schema(` + quoteString(f.path) + `) WHERE column_id > 0 ORDER BY column_id`
	// Elements come depth first; missing is how many the present column still has.
	at, missing := -1, 0
	err := f.each(ctx, sql, func(b *block.Block, i int) {
		text, number := func(c int) string { return string(b.Col(c).Raw(i)) }, func(c int) int { return int(b.Col(c).Int64(i)) }
		e := element{text(0), text(1), text(2), text(3), text(4), number(5), number(6), number(7)}
		if missing == 0 {
			at, missing = at+1, 1
		}
		if missing += max(e.children, 0) - 1; at < len(f.cols) {
			f.cols[at].elements = append(f.cols[at].elements, e)
		}
	})
	if err == nil && at != len(f.cols)-1 {
		err = doriserr.New(doriserr.DataQuality, "cannot read %s as Parquet: its schema is damaged", f.what)
	}
	return err
}

// each visits the rows of a query about the file.
func (f *ForeignFile) each(ctx context.Context, sql string, visit func(b *block.Block, row int)) error {
	for b, err := range f.db.Blocks(ctx, &Query{SQL: sql}) {
		if err != nil {
			return f.wrong(err)
		}
		for i := range b.Rows() {
			visit(b, i)
		}
	}
	return nil
}

// check refuses a column that would not arrive as it was written.
func (f *ForeignFile) check(c foreignColumn) error {
	for i, e := range c.elements {
		if why := e.misread(); why != "" {
			if i > 0 {
				why = "its member " + e.name + ": " + why
			}
			return doriserr.New(doriserr.DataQuality, "cannot read column %s of %s: %s", c.name, f.what, why)
		}
	}
	return nil
}

// memberType matches the timestamps in a type, with what follows them, and quoted
// names in order to pass them by. Other names are followed by a blank.
var memberType = regexp.MustCompile(`"(?:[^"]|"")*"|\bTIMESTAMP(?:\w+| WITH TIME ZONE)?(?:[,)\[]|$)`)

// withInstants is SQL for a nested column whose old instants have their zone, which is the
// engine's, UTC. Its type has the members in the order of the elements.
func (c foreignColumn) withInstants() string {
	if !slices.ContainsFunc(c.elements, element.oldInstant) {
		return quoteIdent(c.name)
	}
	times := slices.DeleteFunc(slices.Clone(c.elements), func(e element) bool { return e.children > 0 || !strings.HasPrefix(e.engine, "TIMESTAMP") })
	typ := memberType.ReplaceAllStringFunc(c.typ, func(s string) string {
		if rest, ok := strings.CutPrefix(s, "TIMESTAMP"); ok && len(times) > 0 {
			if times[0].oldInstant() {
				s = "TIMESTAMPTZ" + rest
			}
			times = times[1:]
		}
		return s
	})
	return "CAST(" + quoteIdent(c.name) + " AS " + typ + ")"
}
