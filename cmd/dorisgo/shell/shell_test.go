package shell

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/client"
	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
	"dorisgo/value"
)

var update = flag.Bool("update", false, "write the golden files")

// frontend answers statements from tables, over the real protocol.
type frontend struct {
	*mysql.Server
	address client.Address
	answers map[string]answer
	// running gets a token when SLEEP began.
	running chan struct{}

	mu   sync.Mutex
	seen []string
}

type answer struct {
	names []string
	rows  [][]string
}

func startFrontend(t *testing.T) *frontend {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	f := &frontend{running: make(chan struct{}, 1), answers: map[string]answer{
		"SHOW DATABASES":                {[]string{"Database"}, [][]string{{"shop"}, {"my-db"}}},
		"SHOW TABLES FROM shop":         {[]string{"Tables_in_shop"}, [][]string{{"orders"}, {"Order Items"}, {"others"}}},
		"SHOW COLUMNS FROM shop.orders": {[]string{"Field"}, [][]string{{"id"}, {"item"}, {"note"}}},
		"SHOW TABLES FROM `my-db`":      {[]string{"Tables_in_my-db"}, [][]string{{"t"}}},
		"SHOW COLUMNS FROM `my-db`.t":   {[]string{"Field"}, [][]string{{"x"}}},
		"SELECT * FROM nothing":         {[]string{"id"}, nil},
		"SELECT name, tel FROM people":  {[]string{"name", "tel"}, [][]string{{"Zoë 李", "1\t2"}, {"\x1b[31mred", ""}}},
		"SELECT\n  name FROM\npeople":   {[]string{"name"}, [][]string{{"Ann"}}},
		"SHOW WARNINGS":                 {[]string{"Level", "Code", "Message"}, nil},
	}}
	f.Server = mysql.New(f, mysql.Options{})
	addr := l.Addr().(*net.TCPAddr)
	f.address = client.Address{Host: "127.0.0.1", Port: addr.Port, User: "root"}
	served := make(chan error, 1)
	go func() { served <- f.Serve(l) }()
	t.Cleanup(func() {
		f.stop()
		<-served
	})
	return f
}

// stop ends all connections.
func (f *frontend) stop() {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = f.Stop(ctx) // ctx says not to wait
}

func (f *frontend) statements() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.seen)
}

func (f *frontend) Credential(context.Context, string, net.Addr) (mysql.Credential, bool, error) {
	return mysql.Credential{}, true, nil
}

func (f *frontend) Connect(_ context.Context, info *mysql.ConnInfo) (mysql.Session, error) {
	return &session{f: f, id: info.ID}, nil
}

type session struct {
	mysql.Session
	f  *frontend
	id uint32
	db string
	// warned is the text of the last statement's warning.
	warned string
}

func (s *session) Query(ctx context.Context, sql []byte, w result.Writer) error {
	text := string(sql)
	s.f.mu.Lock()
	s.f.seen = append(s.f.seen, text)
	s.f.mu.Unlock()
	warned := s.warned
	s.warned = ""
	if a, ok := s.f.answers[text]; ok {
		if text == "SHOW WARNINGS" && warned != "" {
			a.rows = [][]string{{"Warning", "1105", warned}}
		}
		return result.WriteTexts(w, a.names, a.rows, 0)
	}
	word, rest, _ := strings.Cut(text, " ")
	switch strings.TrimSpace(word) {
	case "SELECT":
		if text == "SELECT CONNECTION_ID()" {
			return result.WriteTexts(w, []string{"id"}, [][]string{{strconv.Itoa(int(s.id))}}, 0)
		}
		if err := w.Columns([]result.Column{{Name: "id", Type: value.Type{Kind: value.BigInt}}, {Name: "price", Type: value.Type{Kind: value.Double}}, {Name: "db", Type: value.Type{Kind: value.String}}}); err != nil {
			return err
		}
		b := block.New([]value.Type{{Kind: value.BigInt}, {Kind: value.Double}, {Kind: value.String}})
		b.Col(0).AppendInt64(7)
		b.Col(1).AppendFloat64(1000000)
		b.Col(2).AppendBytes([]byte(s.db))
		b.EndRow()
		b.Col(0).AppendInt64(12)
		b.Col(1).AppendNull()
		b.Col(2).AppendNull()
		b.EndRow()
		if err := w.Block(b); err != nil {
			return err
		}
		return w.End(0)
	case "USE":
		s.db = strings.Trim(rest, "`")
	case "INSERT":
		s.warned = "a value was cut"
		return w.OK(result.OK{Affected: 2, Warnings: 1})
	case "SLEEP":
		s.f.running <- struct{}{}
		<-ctx.Done()
		return doriserr.New(doriserr.Canceled, "interrupted")
	case "KILL":
		id, err := strconv.Atoi(strings.TrimPrefix(rest, "QUERY "))
		if err != nil || !s.f.Kill(uint32(id), true) {
			return doriserr.New(doriserr.Analysis, "no such connection")
		}
	case "WRONG":
		return doriserr.New(doriserr.Parse, "WRONG is no statement")
	}
	return w.OK(result.OK{})
}

func (s *session) SetUser(_ context.Context, _, db string) error {
	s.db = db
	return nil
}
func (s *session) Status() mysql.Status       { return mysql.Status{Autocommit: true} }
func (s *session) Refused([]byte, error)      {}
func (s *session) DB() string                 { return s.db }
func (s *session) MaxAllowedPacket() int      { return 1 << 20 }
func (s *session) WaitTimeout() time.Duration { return 0 }
func (s *session) Close()                     {}

// typist is a Terminal that shows what it types.
type typist struct {
	out   io.Writer
	lines []string
	// before runs before a line is typed.
	before  map[string]func()
	history []string
}

func (t *typist) ReadLine(prompt string) (string, error) {
	if len(t.lines) == 0 {
		io.WriteString(t.out, prompt+"^D\n")
		return "", io.EOF
	}
	line := t.lines[0]
	t.lines = t.lines[1:]
	if f := t.before[line]; f != nil {
		f()
	}
	io.WriteString(t.out, prompt+line+"\n")
	if _, given := strings.CutSuffix(line, "^C"); given {
		return "", ErrInterrupted
	}
	return line, nil
}

func (t *typist) Remember(statement string) { t.history = append(t.history, statement) }

var secondsAndPorts = regexp.MustCompile(`\d+\.\d\d sec|127\.0\.0\.1:\d+`)

func golden(t *testing.T, name string, got []byte) {
	t.Helper()
	got = secondsAndPorts.ReplaceAllFunc(got, func(b []byte) []byte {
		if bytes.HasSuffix(b, []byte("sec")) {
			return []byte("0.00 sec")
		}
		return []byte("frontend")
	})
	path := filepath.Join("testdata", name)
	if *update {
		if err := os.WriteFile(path, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Errorf("%s differs; go test -update writes it:\n%s", path, got)
	}
}

// TestInteractive: a session as people see it. The frontend goes away in the middle.
func TestInteractive(t *testing.T) {
	first, second := startFrontend(t), startFrontend(t)
	var out bytes.Buffer
	typed := &typist{out: &out, lines: []string{
		"help", "SELECT 1;", "use shop", "SELECT\\G", "SELECT", "  name FROM", "people;", "SELECT name, tel FROM people; SELECT * FROM nothing;",
		"INSERT INTO t VALUES (1), (2);", "WRONG;", "half a statement", "^C", "SLEEP;", "SELECT 2;", "SET PASSWORD = 'hunter2';", "source missing.sql", "exit",
	}}
	typed.before = map[string]func(){"SELECT 2;": first.stop}
	// Ctrl-C meets the latest context, which is that of SLEEP once it runs.
	var latest atomic.Value
	go func() {
		select {
		case <-first.running:
			latest.Load().(context.CancelFunc)()
		case <-t.Context().Done():
		}
	}()
	cancelSleep := func(ctx context.Context) (context.Context, context.CancelFunc) {
		ctx, cancel := context.WithCancel(ctx)
		latest.Store(cancel)
		return ctx, cancel
	}
	session := NewSession([]client.Address{first.address, second.address}, "")
	s := &Shell{Session: session, Out: &out, Err: &out, Format: "table", Interruptible: cancelSleep}
	if err := errors.Join(s.Interactive(t.Context(), typed), session.Close()); err != nil {
		t.Fatal(err)
	}
	golden(t, "interactive.txt", out.Bytes())
	if all := strings.Join(typed.history, "\n"); strings.Contains(all, "hunter2") || !strings.Contains(all, "\nSELECT name FROM people;\n") {
		t.Errorf("the history is\n%s", all)
	}
}

// TestFormats: what programs get.
func TestFormats(t *testing.T) {
	f := startFrontend(t)
	var out bytes.Buffer
	session := NewSession([]client.Address{f.address}, "shop")
	defer session.Close()
	for _, format := range []string{"table", "csv", "json", "yaml"} {
		out.WriteString("-- " + format + "\n")
		s := &Shell{Session: session, Out: &out, Err: &out, Format: format, Interruptible: context.WithCancel}
		if err := s.Script(t.Context(), strings.NewReader("SELECT 1; SELECT name, tel FROM people; SELECT * FROM nothing"), "", false); err != nil {
			t.Fatal(err)
		}
	}
	golden(t, "formats.txt", out.Bytes())
}

func TestScriptErrors(t *testing.T) {
	f := startFrontend(t)
	const script = "INSERT 1;\n\nWRONG\n  x;\nINSERT 2;\nWRONG;\nINSERT 3"
	for _, tt := range []struct {
		force     bool
		err, told string
		ran       int
	}{
		{false, "a.sql:3: Error 1105 (HY000): ", "", 1},
		{true, "2 statements failed", "a.sql:3: ", 3},
	} {
		before := len(f.statements())
		var told bytes.Buffer
		session := NewSession([]client.Address{f.address}, "")
		s := &Shell{Session: session, Out: io.Discard, Err: &told, Format: "table", Interruptible: context.WithCancel}
		err := s.Script(t.Context(), strings.NewReader(script), "a.sql", tt.force)
		if err == nil || !strings.HasPrefix(err.Error(), tt.err) || !strings.HasPrefix(told.String(), tt.told) {
			t.Errorf("force %v: %v, told %q", tt.force, err, told.String())
		}
		ran := 0
		for _, s := range f.statements()[before:] {
			if strings.HasPrefix(s, "INSERT") {
				ran++
			}
		}
		if ran != tt.ran {
			t.Errorf("force %v: %d statements ran, want %d", tt.force, ran, tt.ran)
		}
		if err := session.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestComplete(t *testing.T) {
	f := startFrontend(t)
	session := NewSession([]client.Address{f.address}, "shop")
	defer session.Close()
	if _, err := session.Connect(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ pending, line, want string }{
		{"", "sel", "select"},
		{"", "SEL", "SELECT"},
		{"", "SELECT * FROM o", "orders others offset on or order"},
		{"", "SELECT * FROM `O", "`Order Items`"},
		{"", "USE my", "`my-db`"},
		{"", "SELECT * FROM shop.or", "orders"},
		{"", "SELECT * FROM `my-db`.", "t"},
		{"", "SELECT * FROM shop.orders WHERE orders.i", "id item"},
		{"", "SELECT * FROM shop.orders WHERE shop.orders.n", "note"},
		{"SELECT * FROM orders\n", "WHERE it", "item"},
		{"", "SELECT xyz", ""},
		{"", "SELECT 'or", ""},
		{"", "SELECT * FROM shop.", "orders `Order Items` others"},
		{"", "SELECT ORD", "ORDER"},
		{"", "SELECT orD", "orders"},
		{"", "SELECT * FROM `Order It", "`Order Items`"},
	} {
		s := &Shell{Session: session}
		s.pending.Add(tt.pending)
		head, words, tail := s.Complete(tt.line+" é", len(tt.line))
		if got := strings.Join(words, " "); got != tt.want || tail != " é" || !strings.HasPrefix(tt.line, head) {
			t.Errorf("%s%s: %q between %q and %q, want %q", tt.pending, tt.line, got, head, tail, tt.want)
		}
	}
}

// TestLearn: a lost connection may go to every frontend of the cluster that has started.
func TestLearn(t *testing.T) {
	f := startFrontend(t)
	f.answers["SHOW FRONTENDS"] = answer{[]string{"Host", "QueryPort"}, [][]string{{"127.0.0.1", strconv.Itoa(f.address.Port)}, {"db2", "9030"}, {"db3", "0"}}}
	s := NewSession([]client.Address{f.address}, "")
	defer s.Close()
	if _, err := s.Connect(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Learn(t.Context())
	if len(s.frontends) != 2 || s.frontends[1].Host != "db2" || s.frontends[1].User != "root" {
		t.Errorf("the frontends are %+v", s.frontends)
	}
}
