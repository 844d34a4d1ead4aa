package sniff

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"dorisgo/client/streamload"
	"dorisgo/value"
)

// logFormat is like linesFormat, but also finds the time and the level of each line.
const logFormat = "log"

const timeName = "time"

var (
	levelColumn = streamload.Column{Name: "level", Type: "VARCHAR(16)"}
	colorCode   = regexp.MustCompile(`\x1b\[[\d;]*m`)
)

// timedLog is a log whose lines are sent as JSON, each with a time and a level.
type timedLog struct {
	*sheet
	clock logClock
	// start is the time of the lines before the first one that has a time.
	start string
	// level is that of the entry that the first lines continue.
	level string
}

// IsTimedLog reports whether the rows are the lines of a log, with their times.
func (p *Plan) IsTimedLog() bool {
	_, ok := p.text.(*timedLog)
	return ok
}

func (t *table) suitsTimedLog() bool {
	at := t.folded[timeName]
	return !t.named && (t.sources == nil || at != nil && at.kind == moment && t.folded[levelColumn.Name] != nil && t.folded[logColumn.Name] != nil)
}

// takesTimedLines reports whether Options.LogTimes applies. Lines with tabs may have the columns of an existing table.
func (f *File) takesTimedLines(t *table) bool {
	if !f.o.LogTimes || !t.suitsTimedLog() || f.o.Headers["columns"] != "" {
		return false
	}
	tabbed := !f.o.NewTable && !slices.ContainsFunc(f.firstLines(), func(line string) bool { return strings.Count(line, "\t") != len(t.sources)-1 })
	return f.format() == linesFormat || f.isUnixTimedJSON() || !tabbed && f.takesLines(&table{fresh: true})
}

// isUnixTimedJSON reports whether the file is a log like Pino's. As a table it would have no column of times.
func (f *File) isUnixTimedJSON() bool {
	lines := f.firstLines()
	return len(lines) > 0 && !f.isDescribed() && logName.MatchString(filepath.Base(f.source.Name)) && lines[0][0] == '{' && unixTime.MatchString(lineStart(lines[0]))
}

func (f *File) layTimedLog(t *table) (text, error) {
	if !t.suitsTimedLog() {
		return nil, errors.New("the format log needs a table with the columns time, level and message, and no header columns: --create makes such a table")
	}
	s, err := f.lineSheet()
	if err != nil {
		return nil, err
	}
	l, p := &timedLog{sheet: s}, &s.rows
	// The file is not cut into chunks, since a line may take its time from the one before.
	p.tidy, p.uncut = true, true
	for _, name := range []string{"skip_lines", "line_delimiter", "column_separator"} {
		delete(p.headers, name)
	}
	p.headers["format"] = "json"
	for _, c := range l.columns() {
		p.fields = append(p.fields, &field{name: c.Name, column: c.Name})
	}
	l.setClock(f)
	return l, nil
}

// clockLines is how many lines show how a log writes its times.
const clockLines = 1000

func (l *timedLog) setClock(f *File) {
	var lines []string
	for _, r := range l.records(f.lines(), l.heads, clockLines) {
		lines = append(lines, lineStart(r.raw))
	}
	var unsure bool
	l.clock, unsure = newLogClock(lines, f.o.DateOrder, time.Now().UTC())
	for i := 0; i < len(lines) && l.start == ""; i++ {
		l.start, _ = l.clock.read(lines[i])
	}
	switch {
	case l.start == "":
		l.start = l.clock.now.Format(time.DateTime) + "Z"
		l.rows.find("with the time of the load")
	case l.clock.day != "":
		l.rows.warn("the lines have a time of day but no date: the first is taken to be of %s", l.clock.day)
	case unsure:
		l.rows.warn("the first time is read as %s: if that is wrong, give --date-order", l.start)
	}
}

// lineStart is the part of a line that may have its time and level.
func lineStart(line string) string {
	return colorCode.ReplaceAllString(line[:min(len(line), stampBytes)], "")
}

func (l *timedLog) columns() []streamload.Column {
	times := shape{zoned: value.NamesZone([]byte(l.start))}
	return []streamload.Column{{Name: timeName, Type: times.timeType()}, levelColumn, logColumn}
}

// walk gives a line without a time, such as one of a stack trace, the time and the level of the line before.
func (l *timedLog) walk(r io.Reader, visit func(line int, values []item) bool) error {
	at, level := l.start, l.level
	fields := l.rows.fields
	return l.read(r, l.heads, func(r *record) bool {
		if r.line <= l.heads || r.raw == "" {
			return true
		}
		start := lineStart(r.raw)
		own := l.clock.readAfter(at, start)
		at = cmp.Or(own, at)
		if own != "" || l.beginsEntry(start, r.raw) {
			level = levelOf(start, r.raw)
		}
		return visit(r.line, []item{{field: fields[0], text: at}, {field: fields[1], text: level, null: level == ""}, {field: fields[2], text: r.raw}})
	})
}

// beginsEntry reports whether a line without a time has a level of its own.
func (l *timedLog) beginsEntry(start, line string) bool {
	return leadingLevel.MatchString(start) || strings.HasPrefix(line, `{"`) && levelKey.MatchString(line) || !l.clock.found && !traceLine.MatchString(start)
}

// after is the rest of the log, which follows some lines.
func (l *timedLog) after(before []byte) *timedLog {
	rest := &timedLog{sheet: new(*l.sheet), clock: l.clock, start: l.start}
	rest.heads = 0
	_ = rest.walk(bytes.NewReader(before), func(_ int, values []item) bool { // the lines were read before
		rest.start = strings.Clone(values[0].text)
		rest.level = strings.Clone(values[1].text)
		return true
	})
	return rest
}

func (l *timedLog) convert(to io.Writer, from io.Reader, _ bool) error {
	w := bufio.NewWriterSize(to, 64<<10)
	err := l.walk(from, func(_ int, values []item) bool {
		out := w.AvailableBuffer()
		for _, v := range values {
			if !v.null {
				out = value.AppendQuoted(append(out, `,"`+v.field.column+`":`...), []byte(v.text))
			}
		}
		out[0] = '{'
		_, err := w.Write(append(out, "}\n"...))
		return err == nil // Flush has it too
	})
	return errors.Join(err, w.Flush())
}
