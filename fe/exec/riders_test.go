package exec

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/autoid"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/value"
)

// piper is a client that can send commands without waiting for their replies.
type piper struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
}

// pipe logs in as root, with several statements allowed in a packet.
func pipe(t *testing.T, addr string) *piper {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	p := &piper{t, conn, bufio.NewReader(conn)}
	p.read()
	p.write(1, "\x00\x82\x0b\x00"+strings.Repeat("\x00", 28)+"root\x00\x00mysql_native_password\x00")
	if ok := p.read(); ok[0] != 0 {
		t.Fatalf("login: %q", ok)
	}
	return p
}

func (p *piper) write(seq int, payloads ...string) {
	var b []byte
	for _, payload := range payloads {
		b = append(binary.LittleEndian.AppendUint32(b, uint32(seq<<24|len(payload))), payload...)
	}
	if _, err := p.conn.Write(b); err != nil {
		p.t.Fatal(err)
	}
}

// read returns a payload, and after it the packet's number.
func (p *piper) read() string {
	var header uint32
	err := binary.Read(p.in, binary.LittleEndian, &header)
	payload := make([]byte, header&0xffffff)
	if _, short := io.ReadFull(p.in, payload); err != nil || short != nil {
		p.t.Fatal(err, short)
	}
	return fmt.Sprintf("%s #%d", payload, header>>24)
}

var queryIDs = regexp.MustCompile(`[0-9a-f]{16}-[0-9a-f]{16}`)

// send sends commands by one write, and returns all packets of their replies.
func (p *piper) send(commands ...string) (replies []string) {
	p.write(0, append(slices.Clone(commands), "\x09")...) // COM_STATISTICS marks the end
	for r := p.read(); !strings.HasPrefix(r, "Uptime"); r = p.read() {
		replies = append(replies, queryIDs.ReplaceAllString(r, "id"))
	}
	return replies
}

// rideWorld has the tables t, u and a. Its backend refuses a load with the value 13. stored are
// the values of the first column in each load that it took.
func rideWorld(t *testing.T) (w *world, p *piper, stored *[]string) {
	t.Helper()
	w, connect := start(t)
	must(t, connect("root"), "CREATE DATABASE d", "CREATE TABLE d.t (n INT NOT NULL, s VARCHAR(3))", "CREATE TABLE d.u (n INT NOT NULL)",
		"CREATE TABLE d.a (n BIGINT NOT NULL AUTO_INCREMENT, v INT)")
	stored, last := new([]string), int64(0)
	w.server.IDs = &autoid.Filler{Take: func(_ context.Context, r *fepb.TakeIDsRequest) (*fepb.TakeIDsReply, error) {
		last = max(last, r.Above) + r.Count
		return &fepb.TakeIDsReply{Last: last}, nil
	}}
	w.load = func(_ int, item *bepb.LoadItem) (*bepb.LoadReply, error) {
		var rows *block.Block
		w.View(func(st *meta.State) { rows = block.New(st.Table(item.TableId).Types()) })
		if _, err := block.DecodeAppend(rows, item.Block); err != nil || rows.Rows() != int(item.Rows) {
			t.Errorf("a load of %d rows has %d: %v", item.Rows, rows.Rows(), err)
		}
		var values []string
		for i := range rows.Rows() {
			values = append(values, string(value.AppendText(nil, rows.Col(0).Type(), rows.Col(0).Raw(i))))
		}
		if slices.Contains(values, "13") {
			return nil, doriserr.New(doriserr.DataQuality, "unlucky")
		}
		*stored = append(*stored, strings.Join(values, " "))
		reply := accept(item)
		reply.Label = "l"
		return reply, nil
	}
	p = pipe(t, w.addr)
	p.send("\x03USE d; SET group_commit = async_mode", "\x16INSERT INTO t (n) VALUES (?)", "\x16INSERT INTO u VALUES (?)")
	return w, p, stored
}

// commands turns lines into payloads. A number stands for an INSERT of it into t, and a line
// that begins with a byte below the space is a payload already.
func commands(lines ...string) (payloads []string) {
	numbers := regexp.MustCompile(`(^|; )(\d+)`)
	for _, line := range lines {
		if line[0] >= ' ' {
			line = "\x03" + numbers.ReplaceAllString(line, "${1}INSERT INTO t VALUES ($2, 'x')")
		}
		payloads = append(payloads, line)
	}
	return payloads
}

// execution runs a prepared statement. types is empty, or has the type of its one parameter.
func execution(id byte, types, values string) string {
	return "\x17" + string(id) + "\x00\x00\x00\x00\x01\x00\x00\x00\x00" + string(byte(len(types)/2)) + types + values
}

// TestRiders: statements that are sent together get the replies, and store the rows, that they do one by one.
func TestRiders(t *testing.T) {
	const tiny, text = "\x01\x00", "\xfd\x00"
	const lax = " /*+ SET_VAR(enable_insert_strict = false) */"
	for name, tc := range map[string]struct {
		lines []string
		loads string
	}{
		"pipelined":      {[]string{"1", "2", "INSERT INTO d.t (n) VALUES (3), (4)", "INSERT INTO t SET n = 5", "SELECT ROW_COUNT()"}, "1 2 3 4 5"},
		"in packets":     {[]string{"1; 2; 3", "4; 5; SELECT 6; 7", "8"}, "1 2 3 4 5|7 8"},
		"sync":           {[]string{"SET group_commit = sync_mode", "1", "2"}, "1 2"},
		"off":            {[]string{"1", "SET group_commit = off_mode", "2", "3"}, "1|2|3"},
		"another table":  {[]string{"1", "2", "INSERT INTO u VALUES (3)", execution(2, tiny, "\x04"), "5"}, "1 2|3 4|5"},
		"prepared":       {[]string{execution(1, tiny, "\x01"), execution(1, text, "\x012"), execution(1, "", "\x013"), "4; SELECT 1; 5", "\x0e", execution(1, "", "\x016")}, "1 2 3 4|5|6"},
		"cut execution":  {[]string{execution(1, tiny, "\x01"), execution(1, text, "\x052"), execution(1, "", "\x03"), execution(9, tiny, "\x04")}, "1|3"},
		"bad value":      {[]string{"1; 2; INSERT INTO t VALUES (3, 'x'), (NULL, 'x'); 4", "5", "INSERT INTO t VALUES (", "6"}, "1 2|5|6"},
		"refused":        {[]string{"1; 2; 3; 4; 13; 6", "7", "8"}, "1|2|3 4|7 8"},
		"refused first":  {[]string{"13; 2", "3"}, "3"},
		"refused binary": {[]string{execution(1, tiny, "\x01"), execution(1, "", "\x0d"), execution(1, "", "\x03")}, "1|3"},
		"warnings":       {[]string{"SET enable_insert_strict = false", "1", "INSERT INTO t VALUES (2, 'long')", "SHOW WARNINGS", "INSERT INTO t VALUES (3, 'long')", "4", "SHOW WARNINGS"}, "1 2|3 4"},
		"filtered":       {[]string{"SET enable_insert_strict = false", "1", "INSERT INTO t VALUES (2, 'x'), (NULL, 'x')", "3"}, "1|2 3"},
		"not plain":      {[]string{"1", "INSERT INTO t WITH LABEL l VALUES (2, 'x')", "3", "INSERT INTO t VALUES (2 + 2, 'x')", "5", "REPLACE INTO t VALUES (0, 'x')", "6", "INSERT INTO t VALUES (0, 'x') ON DUPLICATE KEY UPDATE s = 'y'"}, "1|2|3|4|5|6"},
		"tokens":         {[]string{"1", "2 /* group_commit_token='a' */", "3", "SET group_commit_token = 'b'", "4", "5"}, "1|2|3|4|5"},
		"hints":          {[]string{"1", "2 /*+ SET_VAR(group_commit = off_mode) */", "3" + lax, "INSERT INTO t VALUES (4, 'long')" + lax, "INSERT INTO t VALUES (5, 'long')", "6", "7"}, "1|2|3 4|6 7"},
		"unknown hints":  {[]string{"1 /*+ x */", "2 /*+ x */", "SHOW WARNINGS"}, "1|2"},
		"prepared hints": {[]string{"\x16INSERT INTO t VALUES (?, 'x')" + lax, "1", execution(3, tiny, "\x02"), execution(3, "", "\x03"), execution(1, tiny, "\x04")}, "1|2 3|4"},
		"transaction":    {[]string{"BEGIN", "1", "2", "ROLLBACK"}, ""},
		"ids":            {[]string{"INSERT INTO a (v) VALUES (0), (0)", "INSERT INTO a (v) VALUES (0)", "INSERT INTO a VALUES (7, 0)", "SELECT LAST_INSERT_ID()"}, "1 2 3 7"},
		"primary key":    {[]string{"CREATE TABLE p (n BIGINT AUTO_INCREMENT PRIMARY KEY, v INT)", "INSERT INTO p (v) VALUES (0)", "INSERT INTO p (v) VALUES (0)", "INSERT INTO p VALUES (1, 0)"}, "1 2"},
		"one a packet":   {[]string{"\x1b\x01\x00", "1", "2; 3", "4"}, "1|4"},
		"small groups":   {[]string{"ALTER TABLE t SET ('group_commit_data_bytes' = '88')", "1", "2", "3"}, "1 2|3"},
	} {
		t.Run(name, func(t *testing.T) {
			_, p, stored := rideWorld(t)
			got := p.send(commands(tc.lines...)...)
			if loads := strings.Join(*stored, "|"); loads != tc.loads {
				t.Errorf("loads %q, want %q", loads, tc.loads)
			}
			_, p, alone := rideWorld(t)
			var want []string
			for _, command := range commands(tc.lines...) {
				want = append(want, p.send(command)...)
			}
			if labels := regexp.MustCompile(`'label':'\w+'`); labels.ReplaceAllString(fmt.Sprint(got), "") != labels.ReplaceAllString(fmt.Sprint(want), "") {
				t.Errorf("replies\n%q, one by one\n%q", got, want)
			}
			if strings.Join(*stored, " ") != strings.Join(*alone, " ") {
				t.Errorf("stored %q, one by one %q", *stored, *alone)
			}
		})
	}
}

// TestRidersShareAnOpenOutcome: what may be stored is not sent again, and nobody hears that it was not run.
func TestRidersShareAnOpenOutcome(t *testing.T) {
	w, p, _ := rideWorld(t)
	w.load = func(int, *bepb.LoadItem) (*bepb.LoadReply, error) {
		return nil, doriserr.New(doriserr.Unknown, "unknown")
	}
	got := p.send(commands("1; 2; 3", "4", "5; 6; SELECT 7", "\x0e")...)
	const failed, shared = "\xffQ\x04#HY000unknown", ". It was loaded together with the next %d of the packet's statements: all of them are stored, or none #1"
	want := []string{failed + fmt.Sprintf(shared, 2), failed + " #1", failed + fmt.Sprintf(shared, 1), "\x00\x00\x00\x02\x00\x00\x00 #1"}
	if !slices.Equal(got, want) || w.modes() != "a" {
		t.Errorf("loads %q, replies %q", w.modes(), got)
	}
}

func TestRidersAreBounded(t *testing.T) {
	w, p, _ := rideWorld(t)
	const n = maxRiders + 3
	if got := p.send(commands(strings.Repeat("1; ", n))...); len(got) != n || w.modes() != "aa" {
		t.Errorf("%d replies, loads %q", len(got), w.modes())
	}
}
