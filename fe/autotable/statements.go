package autotable

import (
	"fmt"
	"strings"
	"unicode"

	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/token"
)

// wordIndex also finds the words within java.lang.NullPointerException and level:error.
const wordIndex = `, INDEX words (%s) USING INVERTED PROPERTIES ('parser' = 'unicode', 'stopwords' = 'none', ` +
	`'char_filter_type' = 'char_replace', 'char_filter_pattern' = '.:'%s)`

// ignoreEscapes finds the words of colored lines, whose text is stored as it was sent.
const ignoreEscapes = `, 'ansi_escapes' = 'ignore'`

// idIndex has the parser of a column without an index, so it changes no answer of MATCH.
const idIndex = `, INDEX ids (%s) USING INVERTED PROPERTIES ('parser' = 'english')`

const byDay = ` AUTO PARTITION BY RANGE (date_trunc(%s, 'day')) ()`

// hashedInterval is the group commit interval of a table in which each commit writes to every bucket, in milliseconds.
const hashedInterval = "1000"

// utcDays is for the hashed tables, which are Prometheus'. Labels are stored for each day in UTC, so only in that
// zone does a partition of series match the partition of samples with the same name.
const utcDays = `, 'partition.time_zone' = 'UTC'`

const newTable = `CREATE TABLE IF NOT EXISTS %s.%s (%s) %s BUCKETS AUTO ` +
	`PROPERTIES ('group_commit_mode' = 'async_mode', 'group_commit_interval_ms' = '%s', 'bad_rows_table' = 'true', 'estimate_partition_size' = '1G'%s)`

// quoted, comment and seriesKey are the only ways by which a sender's text gets into a statement.
func quoted(name string) string { return string(token.AppendName(nil, name)) }

// comment shows the sender's name where SQL's differs. It has nothing that needs an escape.
func comment(name, sent string) string {
	if sent == "" || sent == name {
		return ""
	}
	return " COMMENT '" + strings.Map(func(r rune) rune {
		if r == '\'' || r == '\\' || !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, sent) + "'"
}

// createTable returns the statement for a new table. db is nil if it is new.
func createTable(r *fepb.EnsureTableRequest, db *meta.Database, level uint32) string {
	var columns, key []string
	for i, c := range r.Columns {
		typ := c.Type
		if strings.HasPrefix(typ, "DATETIME") {
			typ += " WITH LOCAL TIME ZONE"
		}
		columns = append(columns, quoted(c.Name)+" "+typ+comment(c.Name, c.Sent))
		if i < int(r.KeyColumns) {
			key = append(key, quoted(c.Name))
		}
	}
	definition := strings.Join(columns, ", ")
	if r.Searched != "" {
		definition += fmt.Sprintf(wordIndex, quoted(r.Searched), ignoreEscapes)
	}
	if r.Indexed != "" {
		definition += fmt.Sprintf(idIndex, quoted(r.Indexed))
	}
	properties := ""
	if r.Series {
		properties = ", " + seriesKey(append(tagsOf(r.Columns), r.Time))
	}
	if r.Points && level >= meta.RetryLevel {
		properties += ", 'merge_points' = 'true'"
	}
	if r.Searched != "" {
		properties += ", 'split_variants' = 'true'"
	}
	if r.Time != "" && db != nil && db.TTL != "" {
		properties += ", 'ttl' = '" + db.TTL + "'"
	}
	if r.Time != "" && db != nil && db.StoragePolicy != "" {
		properties += ", 'storage_policy' = '" + db.StoragePolicy + "'"
	}
	model, partitions, buckets, interval := "DUPLICATE", "", "RANDOM", "auto"
	if r.Time != "" {
		partitions = fmt.Sprintf(byDay, quoted(r.Time))
	}
	if r.Time == "" || r.Unique {
		model, buckets = "UNIQUE", "HASH("+key[0]+")"
	} else if r.Hashed != "" {
		buckets, interval = "HASH("+quoted(r.Hashed)+")", hashedInterval
		properties += utcDays
	}
	layout := fmt.Sprintf("%s KEY(%s)%s%s DISTRIBUTED BY %s", model, strings.Join(key, ", "), comment(r.Table, r.Sent), partitions, buckets)
	return fmt.Sprintf(newTable, quoted(r.Db), quoted(r.Table), definition, layout, interval, properties)
}

func addColumns(r *fepb.EnsureTableRequest, model meta.KeysType, columns []*fepb.WantedColumn) string {
	clauses := make([]string, len(columns))
	for i, c := range columns {
		// The rows that the table has get NULL.
		clauses[i] = "ADD COLUMN IF NOT EXISTS " + quoted(c.Name) + " " + strings.TrimSuffix(c.Type, " NOT NULL")
		if model == meta.AggregateKeys {
			clauses[i] += " REPLACE_IF_NOT_NULL"
		}
		clauses[i] += comment(c.Name, c.Sent)
	}
	return fmt.Sprintf("ALTER TABLE %s.%s %s", quoted(r.Db), quoted(r.Table), strings.Join(clauses, ", "))
}

// tagsOf leaves out names with a backslash, whose meaning in a string depends on the global sql_mode.
func tagsOf(columns []*fepb.WantedColumn) (names []string) {
	for _, c := range columns {
		if c.Tag && !strings.Contains(c.Name, `\`) {
			names = append(names, c.Name)
		}
	}
	return names
}

func seriesKey(names []string) string {
	return "'series_key' = " + string(token.AppendString(nil, []byte(prop.JoinNames(names)), false))
}
