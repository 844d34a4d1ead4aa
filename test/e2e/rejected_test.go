package e2e

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
)

func TestBadRowsOfStreamLoads(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	s := connect(t, a.address(""))
	s.run("CREATE DATABASE db")
	s.run(`CREATE TABLE db.t (k INT NOT NULL, s STRING) DISTRIBUTED BY HASH(k) BUCKETS 1
		PROPERTIES ("bad_rows_table" = "true", "group_commit_interval_ms" = "10", "group_commit_data_bytes" = "4096")`)
	kept := func(what, want string) {
		t.Helper()
		got := s.run("SELECT row_num, coalesce(column_name, '-'), left(line, 20), length(line), verbatim FROM db.t$rejected ORDER BY row_num")
		if fmt.Sprint(got) != want {
			t.Errorf("%s: %v, want %s", what, got, want)
		}
		s.run("TRUNCATE TABLE db.t$rejected")
	}
	long := "x," + strings.Repeat("a", 5000)
	for _, tt := range []struct{ headers, body, want string }{
		{"label=once", "1,a\nx,b\n3\n4,\xff\n", `[[2 k x,b 3 1] [3 - 3 1 1] [4 s 4,\xFF 6 0]]`},
		{"group_commit=sync_mode format=json read_json_by_line=true", "{\"k\":1}\n{\"k\":null}\n{\"k\n", `[[2 k {"k":null} 10 1] [3 - {"k 3 1]]`},
		{"group_commit=async_mode", strings.Repeat("1,a\n", 5000) + "x,streamed", "[[5001 k x,streamed 10 1]]"},
		{"two_phase_commit=true", "x,b\n1,a", "[[1 k x,b 3 1]]"},
		{"columns=k,v,s=upper(v)", "1,a\n" + long, "[[2 k " + long[:20] + " 5002 1]]"},
	} {
		headers := []string{"column_separator", ","}
		for _, h := range strings.Fields(tt.headers) {
			headers = append(headers, strings.SplitN(h, "=", 2)...)
		}
		mustLoad(t, a.beHTTP, "db", "t", strings.NewReader(tt.body), headers...)
		kept(tt.headers, tt.want)
	}
	if r, err := streamLoad(t.Context(), a.beHTTP, "db", "t", strings.NewReader("1\ta\nx\tb"), "label", "once"); err != nil || r.Status != "Label Already Exists" {
		t.Errorf("%+v, %v", r, err)
	}
	if r, err := streamLoad(t.Context(), a.beHTTP, "db", "t$rejected", strings.NewReader("x")); err != nil || !strings.Contains(r.Message, "can only be read") {
		t.Errorf("%+v, %v", r, err)
	}
	s.run("SET read_own_writes = strict, read_own_writes_timeout_ms = 60000") // the good rows may be visible first
	for _, mode := range []string{"async_mode", "off_mode", "sync_mode"} {
		mustLoad(t, a.beHTTP, "db", "t", strings.NewReader("1\ta\nagain"), "group_commit", mode, "group_commit_token", "http")
		s.run("SET group_commit = " + mode)
		s.run("/* group_commit_token='sql' */ INSERT INTO db.t (k) VALUES (1), (2), (NULL)")
	}
	kept("repeats", "[[2 - again 5 1] [3 k (NULL) 6 1]]")
	mustLoad(t, a.beHTTP, "db", "t", strings.NewReader("1\ta\nagain"), "group_commit_token", "http")
	kept("a repeat after the bad rows were truncated", "[]")
	mysql.RegisterReaderHandler("bad", func() io.Reader { return strings.NewReader("1\ta\nfile\n") })
	defer mysql.DeregisterReaderHandler("bad")
	s.run("LOAD DATA LOCAL INFILE 'Reader::bad' INTO TABLE db.t")
	kept("LOAD DATA", "[[2 - file 4 1]]")
}
