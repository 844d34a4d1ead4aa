package bulkload

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"dorisgo/client/streamload"
)

// ledger is a Lister that keeps the lines of its loads, for one worker.
type ledger struct {
	loads []streamload.Finished
	lines []string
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
	l.lines, l.loads = append(l.lines, lines...), append(l.loads, streamload.Finished{Label: label, Rows: int64(len(lines))})
	return &streamload.Reply{Status: "Success", LoadedRows: int64(len(lines))}, err
}

func (l *ledger) State(context.Context, string) (string, error) { return "VISIBLE", nil }

func (l *ledger) Count(context.Context) (int64, error) { return int64(len(l.lines)), nil }

func (l *ledger) Finished(context.Context, string) ([]streamload.Finished, error) {
	return l.loads, nil
}

func (l *ledger) Advise(_ context.Context, label string) (*streamload.Advice, error) {
	if l.lines != nil && slices.ContainsFunc(l.loads, func(f streamload.Finished) bool { return f.Label == label }) {
		return &streamload.Advice{Label: label, State: "FINISHED"}, nil
	}
	return &streamload.Advice{Label: label}, nil
}

func TestGrownFile(t *testing.T) {
	const skipped, truncate = "They are left out", "TRUNCATE"
	long := strings.Repeat("x", 10_000)
	for _, tt := range []struct {
		name string
		// versions are what the file holds at each run.
		versions      []string
		chunk         int64
		whole         bool
		want, warning string
	}{
		{name: "twice", versions: []string{"h\n1\n", "h\n1\n2\n", "h\n1\n2\n3\n"}, want: "1 2 3", warning: "lines up to 3. " + skipped},
		{name: "and then not", versions: []string{"h\n1\n", "h\n1\n2\n", "h\n1\n2\n"}, want: "1 2", warning: skipped},
		{name: "no last line end", versions: []string{"h\r\n1", "h\r\n1\r\n2"}, want: "1 2", warning: skipped},
		{name: "only a line end", versions: []string{"h\n1", "h\n1\n"}, want: "1"},
		{name: "blank lines", versions: []string{"h\n\n\n1\n", "h\n\n\n1\n2\n"}, want: "1 2", warning: skipped},
		{name: "long lines", versions: []string{"h\n" + long + "\n", "h\n" + long + "\n2\n"}, want: long + " 2", warning: skipped},
		{name: "within a line", versions: []string{"h\n1\n19.9", "h\n1\n19.99\n3\n"}, want: "1 19.9 19.99 3", warning: "loaded line 3 before it was complete"},
		{name: "chunks", versions: []string{"h\n1\n2\n3\n", "h\n1\n2\n3\n4\n5\n6\n"}, chunk: 6, want: "1 2 3 4 5 6", warning: "lines up to 4. " + skipped},
		{name: "another file", versions: []string{"h\n1\n", "h\n2\n1\n"}, want: "1 2 1"},
		{name: "other files grow alike", versions: []string{"h\n1\n", "h\n2\n", "h\n1\n3\n", "h\n2\n3\n"}, want: "1 2 3 3", warning: skipped},
		{name: "the rows are gone", versions: []string{"h\n1\n", truncate, "h\n1\n2\n"}, want: "1 2"},
		{name: "it cannot be cut", versions: []string{"h\n1\n", "h\n1\n2\n"}, whole: true, want: "1 1 2", warning: "are loaded a second time"},
	} {
		for _, name := range []string{filepath.Join(t.TempDir(), "rows.csv"), Stdin} {
			server, warnings := &ledger{}, ""
			reading := Reading{Headers: map[string]string{"skip_lines": "1"}, Whole: tt.whole}
			if tt.whole {
				reading.Convert = func(w io.Writer, r io.Reader, _ bool) error { _, err := io.Copy(w, r); return err }
			}
			for _, text := range tt.versions {
				if text == truncate {
					server.lines = nil
					continue
				}
				source := &Source{Name: name, Stream: strings.NewReader(text)}
				if name != Stdin {
					source.Stream = nil
					if os.WriteFile(name, []byte(text), 0o600) != nil {
						t.Fatal("cannot write the file")
					}
				}
				report, err := Run(t.Context(), []*Source{source}, Options{
					Server: server, Prefix: DefaultPrefix, ChunkBytes: tt.chunk,
					Prepare: func(context.Context, *Source) (*Reading, error) { return &reading, nil },
				})
				if err != nil || report.Status != Success || report.LoadBytes+report.AlreadyLoadedBytes != int64(len(text)) {
					t.Fatalf("%s, %s: %+v, %v", tt.name, name, report, err)
				}
				warnings = fmt.Sprint(report.Warnings)
			}
			if got := strings.Join(server.lines, " "); got != tt.want || !strings.Contains(warnings, tt.warning) || tt.warning == "" && warnings != "[]" {
				t.Errorf("%s, %s: rows %.80q with %s, want %.80q with %q", tt.name, name, got, warnings, tt.want, tt.warning)
			}
		}
	}
}
