package sniff

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	// A line's time ends within stampBytes, and follows at most stampWords other words.
	stampBytes = 120
	stampWords = 4
	// datePattern matches 2015-10-18, 18/Oct/2015, 18 Oct 2015, Oct 18, 2015, and without a year Oct 18, 10-18 and glog's I1018.
	datePattern = `(\d{1,4}[-/.]\w{1,3}[-/.]\d{1,4}|\d\d? [A-Z][a-z]{2} \d{4}|[A-Z][a-z]{2} +\d\d?,? \d{4})|([A-Z][a-z]{2} +|\d\d[-./]|[IWEF]\d\d)(\d\d?)`
)

var (
	lineTime = regexp.MustCompile(`\b(?:` + datePattern + `)(?:,? +| - |[T:_-])(\d\d?:[0-5]\d:[0-5]\d)(?:[.,:](\d+))?( ?[AP]M\b)?( (?:19|20)\d\d[]:])?` +
		` ?(?:(Z|UTC|GMT)?([+-](?:0\d|1[0-4])):?([0-5]\d)\b|(Z|UTC|GMT)\b)?`)
	unixTime    = regexp.MustCompile(`^\[?(1\d{9})(?:\.(\d+)|(\d{3}))?\b`)
	compactTime = regexp.MustCompile(`^(\d\d|\d{4})(\d\d)(\d\d)[ T-](\d\d):?(\d\d):?(\d\d)`)
)

// logClock reads the times of a log's lines.
type logClock struct {
	now time.Time
	// order is that of readDate. words is how many may stand before a time: a later time is a part of the message.
	order string
	words int
}

// newLogClock chooses the order of dates that reads the most lines. unsure says that another reads as many, but differently.
func newLogClock(lines []string, order string, now time.Time) (c logClock, unsure bool) {
	orders := []string{"ymd", "mdy", "dmy"}
	if order != "" {
		orders = []string{order}
	}
	c = logClock{now: now, order: orders[0]}
	var best []string
	for _, order := range orders {
		var times []string
		var places []int
		for _, line := range lines {
			if at, words := (logClock{now, order, stampWords}).read(line); at != "" {
				times, places = append(times, at), append(places, words)
			}
		}
		unsure = len(times) <= len(best) && unsure || len(times) == len(best) && !slices.Equal(times, best)
		if len(times) > len(best) {
			slices.Sort(places)
			best, c = times, logClock{now, order, places[(len(places)-1)/2]}
		}
	}
	return c, unsure
}

// read spells a line's time as SQL does, or returns "". It also counts the words before the time.
func (c logClock) read(line string) (at string, words int) {
	line = compactTime.ReplaceAllString(line, "$1-$2-$3 $4:$5:$6")
	if m := unixTime.FindStringSubmatch(line); m != nil {
		return time.Unix(int64(atoi(m[1])), 0).UTC().Format(time.DateTime) + fractionOf(m[2]+m[3]) + "Z", 0
	}
	m := lineTime.FindStringSubmatch(line)
	if m == nil {
		return "", 0
	}
	before, _, _ := strings.Cut(line, m[0])
	words = len(strings.Fields(before+"_")) - 1
	date := strings.Join(strings.Fields(m[1]), " ")
	if date == "" {
		date = c.withYear(m[2], m[3], strings.Trim(m[7], " ]:"))
	}
	at, ok := readDate(fmt.Sprintf("%s %08s%s", date, m[4], m[6]), c.order)
	if _, err := time.Parse(time.DateTime, at); err != nil || !ok || words > c.words {
		return "", 0
	}
	at += fractionOf(m[5])
	switch {
	case m[9] != "":
		at += m[9] + ":" + m[10]
	case m[11] != "":
		at += "Z"
	}
	return at, words
}

// withYear completes a date. Unless the line has a year, it takes the last one in which that date has been.
func (c logClock) withYear(month, day, year string) string {
	name := strings.TrimRight(month, " -./")
	if isDigits(name[1:]) {
		name = name[len(name)-2:]
	}
	rest, tomorrow := fmt.Sprintf("-%02d-%02d", monthOf(name), atoi(day)), c.now.AddDate(0, 0, 1)
	last := tomorrow.Year()
	if rest > tomorrow.Format("-01-02") {
		last--
	}
	if rest == "-02-29" {
		last -= last % 4
	}
	return fmt.Sprint(cmp.Or(atoi(year), last), rest)
}

// fractionOf cuts the fraction of a second to microseconds.
func fractionOf(digits string) string {
	return strings.TrimSuffix("."+digits[:min(len(digits), 6)], ".")
}
