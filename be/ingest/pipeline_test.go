package ingest

import (
	"context"
	"errors"
	"go/build"
	"io"
	"log/slog"
	"net/textproto"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/load/loadtest"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// oneTable is the Tables and the Store of a table into which only root may load.
type oneTable struct {
	t     *testing.T
	table *meta.Table
	rows  []string
}

func (o *oneTable) Authorize(_ context.Context, who priv.Who, rule *priv.Rule, _ meta.Scope) error {
	if who.User != "root" || rule == nil {
		return doriserr.New(doriserr.NoPrivilege, "denied")
	}
	return nil
}

func (o *oneTable) Plan(context.Context, string, string) (*write.Plan, error) {
	return &write.Plan{Table: o.table}, nil
}

func (o *oneTable) GroupCommit(context.Context, *write.GroupLoad) (groupcommit.Ack, error) {
	return groupcommit.Ack{}, errors.New("no groups")
}

func (o *oneTable) Normal(ctx context.Context, l *write.NormalLoad) (write.NormalResult, error) {
	for {
		b, err := l.Blocks.Next(ctx)
		if errors.Is(err, io.EOF) {
			return write.NormalResult{TxnID: 1, Visible: true}, nil
		} else if err != nil {
			return write.NormalResult{TxnID: 1}, err
		}
		o.rows = append(o.rows, loadtest.Dump(o.t, b)...)
	}
}

func newPipeline(t *testing.T, finished func(*Result)) (*Pipeline, *oneTable) {
	t.Helper()
	store := &oneTable{t: t, table: loadtest.Table(t, loadtest.T3)}
	p := NewPipeline(Options{Tables: store, Store: store, Finished: finished, Logger: slog.New(slog.DiscardHandler)})
	return p, store
}

// Each kind reads the same body by its own rules. Loads of known users are reported, even refused ones.
func TestRun(t *testing.T) {
	root := User{Name: "root"}
	for _, tt := range []struct {
		name     string
		kind     Kind
		header   textproto.MIMEHeader
		user     User
		message  string
		rows     []string
		reported bool
	}{
		{"Stream Load", StreamLoad, nil, root, "OK", []string{`1 | a\b | 2`}, true},
		{"LOAD DATA unescapes", LoadData, nil, root, "OK", []string{"1 | a\b | 2"}, true},
		{"unless told not to", LoadData, textproto.MIMEHeader{"Escape": {""}}, root, "OK", []string{`1 | a\b | 2`}, true},
		{"HTTP stream", HTTPStream, textproto.MIMEHeader{"Sql": {`insert into d.t select * from http_stream("format"="csv")`}}, root, "OK", []string{`1 | a\b | 2`}, true},
		{"the cluster token", StreamLoad, nil, User{Cluster: true}, "OK", []string{`1 | a\b | 2`}, true},
		{"no privilege", LoadData, nil, User{Name: "u"}, "denied", nil, true},
		{"no name is not the cluster token", StreamLoad, nil, User{}, "denied", nil, false},
		{"a bad header", LoadData, textproto.MIMEHeader{"Timeout": {"x"}}, root, "stoi", nil, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			reported := false
			p, store := newPipeline(t, func(*Result) { reported = true })
			r := p.Run(t.Context(), Description{Kind: tt.kind, Header: tt.header, Length: -1}, tt.user, strings.NewReader("1\ta\\b\t2\n"))
			if !strings.HasSuffix(r.Message, tt.message) || !slices.Equal(store.rows, tt.rows) || reported != tt.reported {
				t.Errorf("%s, rows %q, reported %v", r.Message, store.rows, reported)
			}
			if p.open.Load() != 0 || p.budget.held() != 0 {
				t.Errorf("%d loads are open and hold %d bytes", p.open.Load(), p.budget.held())
			}
		})
	}
}

// stuckStore takes no rows until the load ends.
type stuckStore struct{ *oneTable }

func (stuckStore) Normal(ctx context.Context, _ *write.NormalLoad) (write.NormalResult, error) {
	<-ctx.Done()
	return write.NormalResult{}, ctx.Err()
}

func TestATimeoutNamesTheLimitThatEndedTheLoad(t *testing.T) {
	for callerLimit, want := range map[time.Duration]string{time.Minute: "the request reached its time limit", time.Hour: "longer than 10m0s, see header timeout"} {
		synctest.Test(t, func(t *testing.T) {
			store := stuckStore{&oneTable{t: t, table: loadtest.Table(t, loadtest.T3)}}
			p := NewPipeline(Options{Tables: store, Store: store, Logger: slog.New(slog.DiscardHandler)})
			ctx, cancel := context.WithTimeout(t.Context(), callerLimit)
			defer cancel()
			r := p.Run(ctx, Description{Header: textproto.MIMEHeader{"Timeout": {"600"}}, Length: -1}, User{Name: "root"}, strings.NewReader("1\ta\t2\n"))
			if !strings.Contains(r.Message, want) {
				t.Errorf("%s, want %q", r.Message, want)
			}
		})
	}
}

func TestLoadDataWarnsInItsOwnWords(t *testing.T) {
	p, _ := newPipeline(t, nil)
	warnings, err := p.Run(t.Context(), Description{Kind: LoadData, Length: -1}, User{Name: "root"}, strings.NewReader("1\tC:\\dir\tx\n")).forMySQL()
	if err != nil || len(warnings) != 2 || !strings.Contains(warnings[0], "ESCAPED BY ''") || !strings.Contains(warnings[1], "Column n") {
		t.Errorf("%q, %v", warnings, err)
	}
}

func TestKnowsNoHTTP(t *testing.T) {
	p, err := build.ImportDir(".", 0)
	if err != nil || slices.Contains(p.Imports, "net/http") || slices.Contains(p.Imports, "dorisgo/be/http") {
		t.Errorf("imports %q, %v", p.Imports, err)
	}
}
