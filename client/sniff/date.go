package sniff

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

var dates = &spelling{
	choices: []string{"dmy", "mdy", "ymd"}, read: readDate, flag: "--date-order",
	words: []string{"dates with the day first", "dates with the month first", "dates with the year first"},
}

var (
	// dateParts are three numbers or names with what is between them, and the rest.
	dateParts = regexp.MustCompile(`^(?:[A-Z][a-z]{2,8}, )?(\d{1,4}|[A-Za-z]{3,9})(?:st|nd|rd|th)?(\. ?|[-/ ])(\d{1,2}|[A-Za-z]{3,9})(?:st|nd|rd|th)?([.,] ?|[-/ ])(\d{1,4})(?:(?:,? +|T)(\d{1,2}):(\d.*))?$`)
	halfDay   = regexp.MustCompile(`(?i)^([\d:.]+)[ \x{a0}\x{202f}]?([ap])\.?m\.?( .*)?$`)
)

// readDate spells a date, and a time after it, as SQL does. order is that of day, month and
// year where neither a name nor a year of four digits resolves it.
func readDate(s, order string) (string, bool) {
	if isISO(s) {
		return s, true
	}
	m := dateParts.FindStringSubmatch(strings.TrimSpace(s))
	if m == nil {
		return "", false
	}
	parts := []string{m[1], m[3], m[5]}
	switch named := slices.IndexFunc(parts, func(p string) bool { return !isDigits(p) }); {
	case len(parts[0]) == 4 && named != 0:
		order = "ymd"
	case named >= 0:
		order = []string{"mdy", "dmy"}[named]
	case m[2] != m[4] || m[2] == " ":
		return "", false
	}
	year, month, day := parts[strings.IndexByte(order, 'y')], monthOf(parts[strings.IndexByte(order, 'm')]), parts[strings.IndexByte(order, 'd')]
	if len(year) != 2 && len(year) != 4 || len(day) > 2 {
		return "", false
	}
	y, d := atoi(year), atoi(day)
	if len(year) == 2 { // as MySQL reads them
		if y += 2000; y >= 2070 {
			y -= 100
		}
	}
	at := time.Date(y, time.Month(month), d, 0, 0, 0, 0, time.UTC)
	if int(at.Month()) != month || at.Day() != d {
		return "", false
	}
	if m[6] == "" {
		return at.Format(time.DateOnly), true
	}
	hour, rest := atoi(m[6]), m[7]
	if h := halfDay.FindStringSubmatch(rest); h != nil {
		if hour < 1 || hour > 12 {
			return "", false
		}
		if hour, rest = hour%12, h[1]+h[3]; strings.EqualFold(h[2], "p") {
			hour += 12
		}
	}
	return fmt.Sprintf("%s %02d:%s", at.Format(time.DateOnly), hour, rest), true
}

// arePast reports whether years of two digits belong to the last century, by a bit for each decade that they have.
// The 50s and 60s do, unless they only continue the 30s and 40s, as dates of maturity do.
func arePast(decades uint16) bool {
	const near, far, old = 0b11 << 3, 0b11 << 5, 0b111 << 7
	return decades&far != 0 && (decades&old != 0 || decades&near == 0)
}

// isISO reports whether a text begins as 2024-01-31 does, and has no AM or PM.
func isISO(s string) bool {
	return len(s) >= 10 && s[4] == '-' && s[7] == '-' && isDigits(s[:4]) && isDigits(s[5:7]) && isDigits(s[8:10]) && !strings.ContainsAny(s[len(s)-2:], "mM")
}

// monthOf reads a month's number, or the start of its English name; 0 is none.
func monthOf(s string) int {
	if isDigits(s) {
		return atoi(s)
	}
	for m := time.January; m <= time.December; m++ {
		if name := m.String(); len(s) <= len(name) && strings.EqualFold(name[:len(s)], s) {
			return int(m)
		}
	}
	return 0
}

// atoi returns 0 if the text is not a number.
func atoi(s string) int {
	n, err := strconv.Atoi(s)
	if err != nil {
		return 0
	}
	return n
}
