package bulkload

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/client/streamload"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// ledger is a table whose labels have expired. It refuses a chunk with a line that begins with "bad".
type ledger struct {
	mu      sync.Mutex
	history streamload.History
	lines   []string
}

func (l *ledger) Load(_ context.Context, label string, headers map[string]string, body streamload.Body) (*streamload.Reply, error) {
	r, err := body.Open()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	text, err := io.ReadAll(r)
	heads, _ := strconv.Atoi(headers["skip_lines"])
	lines := strings.Fields(string(text))[heads:]
	l.mu.Lock()
	defer l.mu.Unlock()
	_, place := meta.ChunkLabel(label)
	switch {
	case slices.ContainsFunc(l.history.Chunks, func(c streamload.LoadedChunk) bool { return strings.HasPrefix(c.Label, place) }):
		return &streamload.Reply{Status: "FAILED", Message: "the place is taken"}, nil
	case slices.ContainsFunc(lines, func(s string) bool { return strings.HasPrefix(s, "bad") }):
		return &streamload.Reply{Status: "Fail", Message: "too many filtered rows"}, nil
	case len(lines) > 0:
		l.lines, l.history.Chunks = append(l.lines, lines...), append(l.history.Chunks, streamload.LoadedChunk{Label: label, Kept: true})
	}
	return &streamload.Reply{Status: "Success", LoadedRows: int64(len(lines))}, err
}

func (l *ledger) State(context.Context, string) (string, error) { return "UNKNOWN", nil }

func (l *ledger) Count(context.Context) (int64, error) { return 1, nil }

func (l *ledger) History(context.Context, string) (streamload.History, error) { return l.history, nil }

func (l *ledger) Advise(_ context.Context, label string) (*streamload.Advice, error) {
	return &streamload.Advice{Label: label}, nil
}

// run loads files that have a header line, and returns the reasons of its failures and its warnings.
func (l *ledger) run(t *testing.T, o Options, sources ...*Source) string {
	t.Helper()
	o.Server, o.Prefix = l, DefaultPrefix
	if o.Sleep == nil {
		o.Sleep = func(context.Context, time.Duration) {}
	}
	o.Prepare = func(_ context.Context, s *Source) (*Reading, error) {
		return &Reading{Headers: map[string]string{"skip_lines": "1"}, Log: strings.Contains(s.Name, ".log"), Whole: strings.HasSuffix(s.Name, ".whole")}, nil
	}
	report, said := mustRun(t, sources, o), ""
	for _, f := range report.Failures {
		said += f.Reason + "\n"
	}
	for _, w := range report.Warnings {
		said += w.Text + "\n"
	}
	return said
}

// written makes a source of "name=text", in which a space ends a line.
func written(t *testing.T, file string) *Source {
	t.Helper()
	name, text, _ := strings.Cut(file, "=")
	content := []byte(strings.ReplaceAll(text, " ", "\n"))
	if name == Stdin {
		return &Source{Name: name, Stream: bytes.NewReader(content)}
	}
	if strings.HasSuffix(name, ".gz") {
		var b bytes.Buffer
		z := gzip.NewWriter(&b)
		z.Write(content)
		z.Close()
		content = b.Bytes()
	}
	if os.MkdirAll(filepath.Dir(name), 0o700) != nil || os.WriteFile(name, content, 0o600) != nil {
		t.Fatal("cannot write", name)
	}
	return mustExpand(t, nil, name)[0]
}

func TestLoadingAgain(t *testing.T) {
	const changed, alike = "has changed since it was loaded", "begins with rows that were loaded"
	long := strings.Repeat("x", 100_000)
	rotations := []string{"a.csv=h 1 ", "a.csv=h 3 ;a.csv.1=h 1 2 ", "a.csv=h 5 ;a.csv.1=h 3 4 ", "a.csv=h 5 6 ;a.csv.1=h 3 4 "}
	for _, tt := range []struct {
		name string
		// runs have files, separated by semicolons, or are events. A run that begins with ! has Force.
		runs  []string
		chunk int64
		keyed bool
		// want are the rows in the order of their loads, and said is a part of what the last run says.
		want, said string
	}{
		{name: "unchanged", runs: []string{"a=h 1 ", "a=h 1 "}, want: "1"},
		{name: "grown", runs: []string{"a=h ", "a=h 1 ", "a=h 1 2 ", "a=h 1 2 ", "a=h 1 2 3 "}, want: "1 2 3"},
		{name: "grown in chunks", runs: []string{"a=h 1 2 3 ", "a=h 1 2 3 4 5 6 "}, chunk: 6, want: "1 2 3 4 5 6"},
		{name: "no last line end", runs: []string{"a=h 1", "a=h 1 ", "a=h 1 2", "a=h 1 2\r 3", "a=h 1 2\r 3 4"}, want: "1 2 3 4"},
		{name: "long lines", runs: []string{"a.log=h " + long + " ", "a.log=h " + long + " 2 "}, want: long + " 2"},
		{name: "grown and packed", runs: []string{"a=h 1 ", "a.gz=h 1 2 ", "a.gz=h 1 2 3 "}, want: "1 2 3"},
		{name: "grown, and cannot be cut", runs: []string{"a.whole=h 1 ", "a.whole=h 1 2 "}, want: "1 2"},
		{name: "a line was completed", runs: []string{"a=h 1 19", "a=h 1 1999 "}, want: "1 19", said: "before it was complete"},
		{name: "edited", runs: []string{"a=h 1 2 3 ", "a=h 1 7 3 4 "}, want: "1 2 3", said: changed},
		{name: "edited in a late chunk", runs: []string{"a=h 1 2 3 ", "a=h 1 2 7 4 "}, chunk: 1, want: "1 2 3", said: changed},
		{name: "first row edited", runs: []string{"a=h 1 2 ", "a=h 7 2 "}, want: "1 2", said: changed},
		{name: "prepended", runs: []string{"a=h 1 ", "a=h 2 1 "}, want: "1", said: changed},
		{name: "shortened", runs: []string{"a=h 1 2 ", "a=h 1 "}, want: "1 2", said: changed},
		{name: "a refusal spares other files", runs: []string{"a=h 1 ", "a=h 2 ;b=h 3 "}, want: "1 3", said: "--force"},
		{name: "forced, and then grown", runs: []string{"a=h 1 ;b=h 5 ", "!a=h 2 ;b=h 5 ", "!a=h 2 ", "a=h 2 3 "}, want: "1 5 2 3"},
		{name: "fixed", runs: []string{"a=h 1 bad 2 3 ", "a=h 1 7 2 3 ", "a=h 1 7 2 3 4 ", "a=h 1 7 2 3 4 5 "}, chunk: 1, want: "1 2 3 7 4 5"},
		{name: "fixed at the start", runs: []string{"a=h bad 2 bad 3 ", "a=h 7777 8 2 3 ", "a=h 7777 8 2 3 "}, chunk: 1, want: "2 3 7777 8"},
		{name: "fixed and edited", runs: []string{"a=h 1 bad 2 3 ", "a=h 1 7 2 4 "}, chunk: 1, want: "1 2 3", said: changed},
		{name: "equal files", runs: []string{"a=h 1 ;b=h 1 ", "a=h 1 ;b=h 1 "}, want: "1 1"},
		{name: "alike, in one run", runs: []string{"a=h 1 ", "a=h 1 ;b=h 1 2 ", "b=h 1 2 "}, want: "1 1 2"},
		{name: "alike, alone", runs: []string{"a=h 1 ", "b=h 1 2 "}, want: "1", said: alike},
		{name: "alike, forced", runs: []string{"a=h 1 ", "!b=h 1 ", "b=h 1 "}, want: "1 1"},
		{name: "alike in another folder", runs: []string{"mon/a=h 1 ", "tue/a=h 1 "}, want: "1", said: alike},
		{name: "one name in two folders", runs: []string{"1/x/a=h 1 ", "2/x/a=h 2 "}, want: "1 2"},
		{name: "other spellings of the path", runs: []string{"x/a=h 1 ", "./x/a=h 1 2 ", "PWD/x/a=h 1 2 3 "}, want: "1 2 3"},
		{name: "rotated", runs: []string{"a.log=h 1 ", "a.log=h 3 ;a.log.1=h 1 2 ", "a.log=h 5 ;a.log.1=h 3 4 ;a.2.log.gz=h 1 2 "}, want: "1 2 3 4 5"},
		{name: "files of three days", runs: []string{"a.csv.01=h 1 ", "a.csv.02=h 2 ", "a.csv.03=h 1 3 "}, want: "1 2", said: alike},
		{name: "the same with a key", runs: []string{"a.csv.01=h 1 ;a.csv.02=h 2 ", "a.csv.01=h 1 ;a.csv.02=h 2 "}, keyed: true, want: "1 2"},
		{name: "alike in a folder and beside it", runs: []string{"mon/a=h 1 ", "a=h 1 2 "}, want: "1", said: alike},
		{name: "alike beside a folder and in it", runs: []string{"a=h 1 ", "mon/a=h 1 2 "}, want: "1", said: alike},
		{name: "rotated, and no log", runs: rotations, want: "1 2 3 4 5 6"},
		{name: "the same with a key, oldest rows first", runs: rotations, keyed: true, want: "1 2 3 4 5 6"},
		{name: "a stream that is fixed at its start", runs: []string{"-=h bad 2 3 ", "-=h 1 2 3 "}, chunk: 1, want: "2 3 1"},
		{name: "a copy that is fixed at its start", runs: []string{"a=h bad 2 3 ", "b=h 1 2 3 "}, chunk: 1, want: "2 3", said: alike},
		{name: "another filter", runs: []string{"a=h 1 ", "where", "a=h 1 "}, want: "1", said: changed},
		{name: "an edited log", runs: []string{"a.log=h 1 2 ", "a.log=h 1 3 "}, want: "1 2", said: changed},
		{name: "streams", runs: []string{"-=h 1 ", "-=h 2 ", "-=h 1 3 ", "-=h 2 3 ", "-=h 2 3 "}, want: "1 2 3 3"},
		{name: "a fixed stream", runs: []string{"-=h 1 bad 2 ", "-=h 1 7 2 "}, chunk: 1, want: "1 2 7"},
		{name: "an edited stream", runs: []string{"-=h 1 2 ", "-=h 1 3 "}, want: "1 2", said: changed},
		{name: "the rows are gone", runs: []string{"a=h 1 ", "gone", "a=h 2 "}, want: "2"},
		{name: "the beginning is forgotten", runs: []string{"a=h 1 ", "a=h 1 2 ", "forget", "a=h 1 2 3 "}, want: "1 2", said: "has forgotten"},
		{name: "the file is forgotten", runs: []string{"a=h 1 ", "forget", "a=h 1 "}, want: "1", said: "has forgotten"},
		{name: "a snapshot returns", runs: []string{"a=h 1 ", "a=h 2 ", "a=h 1 3 ", "a=h 1 3 "}, keyed: true, want: "1 2 1 3"},
		{name: "a stream of snapshots returns", runs: []string{"-=h 1 ", "-=h 2 ", "-=h 1 "}, keyed: true, want: "1 2 1"},
		{name: "snapshots of three days", runs: []string{"a=h 1 ", "b=h 2 ", "c=h 1 "}, keyed: true, want: "1 2 1"},
		{name: "later files still win", runs: []string{"a=h 1 ;b=h 2 ;c=h 3 ", "a=h 1 ;b=h 7 ;c=h 3 "}, keyed: true, want: "1 2 3 7 3"},
		{name: "a fixed row keeps its place", runs: []string{"a=h 1 bad 2 ;b=h 3 ", "a=h 1 7 2 ;b=h 3 "}, chunk: 1, keyed: true, want: "1 7 2 3"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			t.Chdir(dir)
			table, said := &ledger{history: streamload.History{Ordered: tt.keyed, Replaces: tt.keyed}}, ""
			headers := map[string]string{}
			for _, run := range tt.runs {
				switch h := &table.history; run {
				case "where":
					headers["where"] = "id > 0"
				case "gone":
					table.lines, h.Chunks[0].Kept, h.Chunks[0].Gone = nil, false, true
				case "forget":
					h.Chunks, h.ForgottenMs = h.Chunks[1:], math.MaxInt64
				default:
					files, force := strings.CutPrefix(strings.ReplaceAll(run, "PWD", dir), "!")
					o := Options{ChunkBytes: tt.chunk, Force: force, Headers: headers}
					if tt.keyed {
						o.Workers = 8
					}
					var sources []*Source
					for file := range strings.SplitSeq(files, ";") {
						sources = append(sources, written(t, file))
					}
					said = table.run(t, o, sources...)
				}
			}
			if got := strings.Join(table.lines, " "); got != tt.want || !strings.Contains(said, tt.said) || tt.said == "" && said != "" {
				t.Errorf("rows %.80q with %q, want %.80q with %q", got, said, tt.want, tt.said)
			}
		})
	}
}

// TestFixedAndGrownAtRandom: bad lines are fixed or deleted one by one while the file grows, and the chunk size changes.
func TestFixedAndGrownAtRandom(t *testing.T) {
	t.Chdir(t.TempDir())
	for seed := range uint64(100) {
		dice, table := rand.New(rand.NewPCG(seed, 0)), &ledger{}
		var lines []string
		made, said := 0, ""
		line := func() string { made++; return fmt.Sprint(made, strings.Repeat("x", dice.IntN(9))) }
		for round := 0; round < 4 || said != ""; round++ {
			if i := slices.Index(lines, "bad"); i >= 0 {
				lines = slices.Replace(lines, i, i+1, []string{line(), line()}[:dice.IntN(3)]...)
			}
			for n := dice.IntN(40); n > 0 && round < 4; n-- {
				if lines = append(lines, line()); dice.IntN(20) == 0 {
					lines = append(lines, "bad")
				}
			}
			said = table.run(t, Options{ChunkBytes: 20 + dice.Int64N(60), Workers: 3}, written(t, "a=h "+strings.Join(append(lines, ""), " ")))
			if strings.ReplaceAll(said, "too many filtered rows\n", "") != "" {
				t.Fatalf("seed %d, round %d: %s", seed, round, said)
			}
		}
		if !slices.Equal(slices.Sorted(slices.Values(table.lines)), slices.Sorted(slices.Values(lines))) {
			t.Fatalf("seed %d: the table has %q, the file %q", seed, table.lines, lines)
		}
	}
}

func TestUnfinishedLineIsLeftForLater(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, staysOpen := range []bool{false, true} {
		if _, err := os.Stat("/proc/self/fd"); err != nil && staysOpen {
			break
		}
		table, source := &ledger{}, written(t, "a=h 1 19")
		o := Options{Sleep: func(context.Context, time.Duration) { written(t, "a=h 1 199") }}
		if staysOpen {
			writer, err := os.OpenFile("a", os.O_WRONLY, 0)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { writer.Close() })
			o.Sleep = nil
		}
		said := table.run(t, o, source) + table.run(t, Options{}, written(t, "a=h 1 1999 "))
		if got := strings.Join(table.lines, " "); got != "1 1999" || !strings.Contains(said, "still being written") {
			t.Errorf("open %v: rows %q with %q", staysOpen, got, said)
		}
	}
}

// TestLabelsStayTheSame: clusters keep labels for good, so a later release has to make the same ones.
func TestLabelsStayTheSame(t *testing.T) {
	t.Chdir(t.TempDir())
	table := &ledger{}
	table.run(t, Options{Table: "db.t"}, written(t, "x/a.csv=h 1 "), written(t, "a.1.log=h 2 "))
	const want = "dorisgo_load:file:QAY6WAXa-ZoN7txYQR4OBwAAAAAAAAAA:AAAAAAAAAAT0yWuK8AUHor5rO_jc8C1gjQI: " +
		"dorisgo_load:file:qHHMk4LiDPIAAAAAQR4OBwAAAAAAAAAA:AAAAAAAAAATf5DhJr0XZvqJ_YdmH3tt9fHo:"
	if got := table.history.Chunks[0].Label + " " + table.history.Chunks[1].Label; got != want {
		t.Errorf("the labels are %s", got)
	}
	longest := (&stamp{}).label(labelStart(strings.Repeat("x", maxPrefix))) + "-r" + strconv.FormatInt(math.MaxInt64, 36)
	if err := txn.CheckClientLabel(longest); err != nil {
		t.Error(err)
	}
}
