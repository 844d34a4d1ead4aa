package autotable

import (
	"fmt"
	"strings"
	"unicode"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/token"
)

// wordIndex also finds the words within java.lang.NullPointerException and level:error.
const wordIndex = `, INDEX words (%s) USING INVERTED PROPERTIES ('parser' = 'unicode', 'stopwords' = 'none', ` +
	`'char_filter_type' = 'char_replace', 'char_filter_pattern' = '.:')`

const (
	byDay = `DUPLICATE KEY(%s)%s AUTO PARTITION BY RANGE (date_trunc(%s, 'day')) () DISTRIBUTED BY RANDOM`
	byKey = `UNIQUE KEY(%s)%s DISTRIBUTED BY HASH(%s)`
)

const newTable = `CREATE TABLE IF NOT EXISTS %s.%s (%s) %s BUCKETS AUTO ` +
	`PROPERTIES ('group_commit_mode' = 'async_mode', 'group_commit_interval_ms' = 'auto', 'bad_rows_table' = 'true', 'estimate_partition_size' = '1G')`

// quoted and comment are the only ways by which a sender's text gets into a statement.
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

func createDatabase(r *fepb.EnsureTableRequest) string {
	return "CREATE DATABASE IF NOT EXISTS " + quoted(r.Db)
}

// createTable makes a UNIQUE KEY table if the request names no column to partition by.
func createTable(r *fepb.EnsureTableRequest) string {
	var columns, key []string
	for i, c := range r.Columns {
		columns = append(columns, quoted(c.Name)+" "+c.Type+comment(c.Name, c.Sent))
		if i < int(r.KeyColumns) {
			key = append(key, quoted(c.Name))
		}
	}
	definition := strings.Join(columns, ", ")
	if r.Searched != "" {
		definition += fmt.Sprintf(wordIndex, quoted(r.Searched))
	}
	model, by := byDay, quoted(r.Time)
	if r.Time == "" {
		model, by = byKey, key[0]
	}
	return fmt.Sprintf(newTable, quoted(r.Db), quoted(r.Table), definition, fmt.Sprintf(model, strings.Join(key, ", "), comment(r.Table, r.Sent), by))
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
