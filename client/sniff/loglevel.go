package sniff

import (
	"cmp"
	"regexp"
	"strings"
)

const levelWords = `(` + levels + `|ERR|WRN|INF|DBG|FTL|CRIT|EMERG|ALERT|PANIC)\b`

var (
	// levelKey is a level in JSON, where it may also be one of Pino's numbers.
	levelKey = regexp.MustCompile(`(?i)"(?:log\.level|level|lvl|severity)": ?(?:"` + levelWords + `|([1-6]0)\b)`)
	// lineLevel is a level in upper case, one in any case after a sign or a time that sets it apart, or a letter of klog or logcat.
	lineLevel = regexp.MustCompile(`\b` + levelWords + `|(?i:(?:[[<](?:\w+:)?|\b(?:level|lvl|severity)"?[=:] ?"?)` + levelWords +
		`|(?:^|\t|\| ?|:\d\d[\d.,:Z+-]*\]? +)` + levelWords + `(?:[:\t]| *\|))|^([DIWEF])(?:\d{4} |/\S)|\d ([DIWEF]) [\w.-]+ *: |\[([DIWEF])\]|"level": ?([1-6]0)\b`)
	leadingLevel = regexp.MustCompile(`^ ?\[?(?i:` + levelWords + `)(?:[]:]|$)|^ ?` + levelWords)
	// traceLine continues the line before it.
	traceLine = regexp.MustCompile(`^(?:\s|Caused by: |Traceback \(|(?:\w+\.)*\w*(?:Exception|Error)(?::|$))`)

	fullLevels = map[string]string{
		"10": "TRACE", "20": "DEBUG", "30": "INFO", "40": "WARN", "50": "ERROR", "60": "FATAL",
		"D": "DEBUG", "I": "INFO", "W": "WARN", "E": "ERROR", "F": "FATAL",
		"DBG": "DEBUG", "INF": "INFO", "WRN": "WARN", "ERR": "ERROR", "FTL": "FATAL", "CRIT": "CRITICAL",
	}
)

// levelOf is the first level in the start of a line, in upper case and spelled out, or "". A line of JSON may have it anywhere.
func levelOf(start, line string) string {
	var m []string
	if strings.HasPrefix(line, `{"`) {
		m = levelKey.FindStringSubmatch(line)
	}
	if m == nil {
		m = lineLevel.FindStringSubmatch(start)
	}
	if m == nil {
		return ""
	}
	word := strings.ToUpper(cmp.Or(m[1:]...))
	return cmp.Or(fullLevels[word], word)
}
