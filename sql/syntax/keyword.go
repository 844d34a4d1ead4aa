package syntax

import "strings"

// reserved are the words that name a column, a table or an alias only in backquotes or after a
// dot. To add one breaks the statements and stored views that use it: new keywords are told from
// names by what follows them, as QUALIFY and EXCEPT are.
var reserved = setOf(`ADD ALL ALTER ANALYZE AND AS ASC BETWEEN BINARY BOTH BY CALL CASE CAST CHANGE CHARACTER CHECK
	COLLATE COLUMN CONDITION CONSTRAINT CONTINUE CONVERT CREATE CROSS CURDATE CURRENT_DATE CURRENT_TIME
	CURRENT_TIMESTAMP CURRENT_USER CURTIME DATABASE DATABASES DECLARE DEFAULT DELETE DESC DESCRIBE DISTINCT
	DISTINCTROW DIV DROP ELSE ELSEIF ESCAPE EXISTS EXIT EXPLAIN EXTRACT FALSE FOR FORCE FOREIGN FROM FULLTEXT
	GENERATED GROUP HAVING HIGH_PRIORITY IF IGNORE IN INDEX INNER INOUT INSERT INTERVAL INTO IS JOIN JSON_TABLE
	KEY KILL LATERAL LEADING LEFT LIKE LIMIT LINEAR LOCALTIME LOCALTIMESTAMP LOCK LOW_PRIORITY MATCH MAXVALUE
	MOD NATURAL NOT NOW NULL OF ON OR ORDER OUT OUTER OUTFILE OVER PARTITION PRIMARY RANGE READ RECURSIVE REGEXP
	RELEASE RENAME REPLACE RIGHT RLIKE ROW ROWS SCHEMA SCHEMAS SELECT SEPARATOR SET SHOW SIGNAL SPATIAL
	SQL_BIG_RESULT SQL_CACHE SQL_CALC_FOUND_ROWS SQL_NO_CACHE SQL_SMALL_RESULT SQLEXCEPTION SQLSTATE SQLWARNING
	STORED STRAIGHT_JOIN SUBSTR SUBSTRING SYSDATE TABLE THEN TO TRAILING TRUE UNDO UNION UNIQUE UNLOCK UPDATE
	USE USING UTC_DATE UTC_TIME UTC_TIMESTAMP VALUES VIRTUAL WHEN WHERE WINDOW WITH WRITE XOR`)

// structural are the reserved words that show an operand to be missing.
var structural = setOf(`AND AS BETWEEN BY ELSE FROM GROUP HAVING IN INTO IS JOIN LIKE LIMIT NOT ON OR ORDER SELECT SET
	THEN UNION USING WHEN WHERE XOR`)

// reservedFuncs are reserved words that name a function.
var reservedFuncs = setOf(`DATABASE EXTRACT IF INSERT LEFT MOD REGEXP REPLACE RIGHT SCHEMA SUBSTR SUBSTRING`)

// niladicFuncs need no parentheses. Those that give a time may have its precision in them.
var niladicFuncs = setOf(`CURDATE CURRENT_DATE CURRENT_TIME CURRENT_TIMESTAMP CURRENT_USER CURTIME LOCALTIME
	LOCALTIMESTAMP NOW SYSDATE UTC_DATE UTC_TIME UTC_TIMESTAMP`)

// selectOptions may follow SELECT and mean nothing here.
var selectOptions = setOf(`ALL HIGH_PRIORITY SQL_BIG_RESULT SQL_BUFFER_RESULT SQL_CACHE SQL_NO_CACHE SQL_SMALL_RESULT STRAIGHT_JOIN`)

var units = setOf(`YEAR QUARTER MONTH WEEK DAY HOUR MINUTE SECOND MICROSECOND YEAR_MONTH DAY_HOUR DAY_MINUTE DAY_SECOND
	DAY_MICROSECOND HOUR_MINUTE HOUR_SECOND HOUR_MICROSECOND MINUTE_SECOND MINUTE_MICROSECOND SECOND_MICROSECOND`)

// introducers name the character set of the literal behind them, and are ignored.
var introducers = setOf(`_ARMSCII8 _ASCII _BIG5 _BINARY _CP1250 _CP1251 _CP1256 _CP1257 _CP850 _CP852 _CP866 _CP932
	_DEC8 _EUCJPMS _EUCKR _GB18030 _GB2312 _GBK _GEOSTD8 _GREEK _HEBREW _HP8 _KEYBCS2 _KOI8R _KOI8U _LATIN1
	_LATIN2 _LATIN5 _LATIN7 _MACCE _MACROMAN _SJIS _SWE7 _TIS620 _UCS2 _UJIS _UTF16 _UTF16LE _UTF32 _UTF8
	_UTF8MB3 _UTF8MB4`)

func setOf(words string) map[string]bool { return byWord(map[string]bool{words: true}) }

// byWord gives each word of a key the key's value.
func byWord[V any](groups map[string]V) map[string]V {
	m := map[string]V{}
	for words, v := range groups {
		for w := range strings.FieldsSeq(words) {
			m[w] = v
		}
	}
	return m
}

// lookup finds a word in any case among keys in upper case, without allocating.
func lookup[V any](m map[string]V, word string) (v V) {
	var upper [24]byte
	if len(word) > len(upper) {
		return v
	}
	for i := range len(word) {
		if upper[i] = word[i]; 'a' <= word[i] && word[i] <= 'z' {
			upper[i] -= 'a' - 'A'
		}
	}
	return m[string(upper[:len(word)])]
}
