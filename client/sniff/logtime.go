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
	timeOfDay   = regexp.MustCompile(`(?:^|[\s[(])(\d\d?:[0-5]\d:[0-5]\d)\b`)
	unixTime    = regexp.MustCompile(`(?:^\[?|^\{.*"(?:time|ts)": ?)(1\d{9})(?:\.(\d+)|(\d{3}))?\b`)
	compactTime = regexp.MustCompile(`^(\d\d|\d{4})(\d\d)(\d\d)[ T-](\d\d):?(\d\d):?(\d\d)`)
)

// logClock reads the times of a log's lines.
type logClock struct {
	now time.Time
	// order is that of readDate. words is how many may stand before a time: a later time is a part of the message.
	order string
	words int
	// day is the date of a log whose lines have only a time of day. found says that the lines have times at all.
	day   string
	found bool
}

// newLogClock chooses the order of dates that reads the most lines. unsure says that another reads as many, but differently.
func newLogClock(lines []string, order string, now time.Time) (c logClock, unsure bool) {
	orders := []string{"ymd", "mdy", "dmy"}
	if order != "" {
		orders = []string{order}
	}
	var clocks []logClock
	for _, order := range orders {
		clocks = append(clocks, logClock{now: now, order: order, words: stampWords, found: true})
	}
	clocks = append(clocks, logClock{now: now, order: "ymd", words: stampWords, found: true, day: now.Format(time.DateOnly)})
	entries := entriesIn(lines)
	var best []string
	for _, clock := range clocks {
		var times []string
		var places []int
		for _, line := range lines {
			if at, words := clock.read(line); at != "" {
				times, places = append(times, at), append(places, words)
			}
		}
		if len(times) == 0 {
			continue
		}
		slices.Sort(places)
		clock.words = places[(len(places)-1)/2]
		if clock.words > 0 && 2*len(times) <= entries { // these are dates within messages
			continue
		}
		unsure = len(times) <= len(best) && unsure || len(times) == len(best) && clock.day == "" && !slices.Equal(times, best)
		if len(times) > len(best) || len(times) == len(best) && clock.words < c.words {
			best, c = times, clock
		}
	}
	return c, unsure
}

// entriesIn estimates how many of some lines begin an entry. Where lines have levels, those without may continue one.
func entriesIn(lines []string) int {
	heads := slices.DeleteFunc(slices.Clone(lines), traceLine.MatchString)
	if n := count(heads, func(line string) bool { return levelOf(line, line) != "" }); n > 0 {
		return max(n, len(heads)/2)
	}
	return len(heads)
}

// readAfter is read for a line that follows one of the time last. A time of day that is hours earlier has passed midnight.
func (c logClock) readAfter(last, line string) string {
	at, _ := c.read(line)
	if c.day == "" || at == "" {
		return at
	}
	day, _ := time.Parse(time.DateOnly, last[:len(time.DateOnly)]) //nolint:errcheck // read has made it
	hour := func(at string) int { return atoi(at[len("2006-01-02 "):][:2]) }
	switch ahead := hour(at) - hour(last); {
	case ahead < -1:
		day = day.AddDate(0, 0, 1)
	case ahead == 23: // a line from before midnight that was written late
		day = day.AddDate(0, 0, -1)
	}
	return day.Format(time.DateOnly) + at[len(time.DateOnly):]
}

// read spells a line's time as SQL does, or returns "". It also counts the words before the time.
func (c logClock) read(line string) (at string, words int) {
	if !c.found {
		return "", 0
	}
	line = compactTime.ReplaceAllString(line, "$1-$2-$3 $4:$5:$6")
	if m := unixTime.FindStringSubmatch(line); m != nil && c.day == "" {
		return time.Unix(int64(atoi(m[1])), 0).UTC().Format(time.DateTime) + fractionOf(m[2]+m[3]) + "Z", 0
	}
	// Only a line's first time counts.
	bare, dated := timeOfDay.FindStringSubmatchIndex(line), lineTime.FindStringIndex(line)
	undated := bare != nil && (dated == nil || bare[2] < dated[0])
	if undated != (c.day != "") {
		return "", 0
	}
	if undated {
		line = line[:bare[2]] + c.day + " " + line[bare[2]:]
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
