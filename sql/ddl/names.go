package ddl

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// The longest names in bytes.
const (
	maxTableName  = 64
	maxColumnName = 256
)

// nameRule describes CheckTableName's rule in error texts.
const nameRule = `^[\p{L}_][\p{L}\p{N}\-_]*$`

// CheckDatabaseName refuses names that no database may have: it starts with a
// letter of any script or an underscore; letters, digits, - and _ follow.
func CheckDatabaseName(name string) error { return checkPlainName("Database", name) }

// CheckTableName refuses names that no table may have, by the rule of
// databases.
func CheckTableName(name string) error { return checkPlainName("Table", name) }

// CheckRoleName refuses names that no role may have, by the rule of databases.
func CheckRoleName(name string) error { return checkPlainName("Role", name) }

func checkPlainName(object, name string) error {
	if !plainName(name, maxTableName) {
		return analysis("Incorrect %s name '%s'. %s name regex is '%s'", strings.ToLower(object), name, object, nameRule)
	}
	return nil
}

func plainName(name string, limit int) bool {
	if name == "" || len(name) > limit || !utf8.ValidString(name) {
		return false
	}
	for i, r := range name {
		switch {
		case unicode.IsLetter(r), r == '_':
		case i > 0 && (unicode.IsNumber(r) || unicode.IsMark(r) || r == '-'):
		default:
			return false
		}
	}
	return true
}

// CheckNewColumnName refuses names that no statement may give a column of a table.
func CheckNewColumnName(name string) error {
	if err := checkColumnName(name); err != nil {
		return err
	}
	if strings.HasPrefix(strings.ToUpper(name), "__DORIS_") {
		return analysis("Disable to create table column with name start with __DORIS_: %s", name)
	}
	if strings.EqualFold(name, "__duckdb_field_id") { // DuckDB's own key among the field ids of a file
		return analysis("The column name %s is reserved: choose another one", name)
	}
	return nil
}

// checkColumnName allows every printable character but back quotes.
func checkColumnName(name string) error {
	ok := name != "" && len(name) <= maxColumnName && utf8.ValidString(name)
	for _, r := range name {
		ok = ok && r != '`' && (unicode.IsPrint(r) || r == '\t')
	}
	if !ok {
		return analysis("Incorrect column name '%s'", name)
	}
	return nil
}
