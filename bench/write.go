package bench

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// Modes of group commit.
const (
	Async = "async"
	Sync  = "sync"
	Off   = "off"
)

// source makes rows. It is always asked for the same format.
type source interface {
	appendRow(b []byte, f Format) []byte
}

// writer sends the rows of one source over many connections.
type writer struct {
	name string
	// table has the columns that are sent; if partial, the server's has more.
	table           *Table
	unique, partial bool
	// tokens gives each request a group_commit_token.
	tokens bool
	// randomKeys says that the source's first column does not rise.
	randomKeys bool
	source     source
	format     Format
	mode       string
	batch      int // rows per request
	// limit is the number of rows to send, 0 for no end. For prepared statements it is whole batches.
	limit int64
	sent  int64
	// connected counts the connections to which tokens were given.
	connected int
}

// connect adds n connections to a loop. A server without Stream Load gets each load as one INSERT.
func (w *writer) connect(ctx context.Context, s *session, l *loop, n int) error {
	if w.format == influxLines {
		if err := s.admin.Exec(fmt.Sprintf(`ADMIN SET FRONTEND CONFIG ("default_replication_num" = "%d")`, s.Replicas)); err != nil {
			return err
		}
		return w.postLines(ctx, s.Frontend, s.Database, l, n)
	}
	if w.format == CSV || w.format == JSON {
		if s.Doris {
			return w.connectHTTP(ctx, s, l, n)
		}
		w.format = Text
	}
	return s.connect(ctx, l, n, func(c *Conn) (script, error) {
		if s.Doris {
			set := "SET group_commit = " + w.mode + "_mode"
			if w.partial {
				set += ", enable_unique_key_partial_update = true, enable_insert_strict = false"
			}
			if w.connected++; w.tokens && w.format == Prepared {
				set += fmt.Sprintf(", group_commit_token = 'connection %d'", w.connected)
			}
			if err := c.Exec(set); err != nil {
				return nil, err
			}
		}
		head, tail := w.insert(s)
		if w.format.isText() {
			return w.script(func(buf []byte, rows int) []byte {
				b := query(buf, "")
				if w.tokens {
					b = append(strconv.AppendInt(append(b, "/* group_commit_token='"...), w.sent, 10), "' */ "...)
				}
				return seal(append(w.appendRows(append(b, head...), rows), tail...))
			}), nil
		}
		st, err := prepare(c, head+w.table.placeholders(w.batch)+tail, bytes.Repeat(w.table.paramTypes(), w.batch))
		return w.script(func(buf []byte, rows int) []byte { return seal(w.appendRows(st.execute(buf), rows)) }), err
	})
}

// insert returns what stands before and after the rows of an INSERT.
func (w *writer) insert(s *session) (head, tail string) {
	head = "INSERT INTO " + s.path(w.name)
	if w.partial {
		head += " (" + w.table.names(w.table.Columns()) + ")"
	}
	if w.unique && !s.Doris {
		var sets []string
		for _, c := range w.table.columns[w.table.keys:] {
			sets = append(sets, c.name+"=VALUES("+c.name+")")
		}
		tail = " ON DUPLICATE KEY UPDATE " + strings.Join(sets, ",")
	}
	return head + " VALUES ", tail
}

func (w *writer) connectHTTP(ctx context.Context, s *session, l *loop, n int) error {
	path := "/api/" + url.PathEscape(s.Database) + "/" + url.PathEscape(w.name) + "/_stream_load"
	login := base64.StdEncoding.EncodeToString([]byte(s.Login.User + ":" + s.Login.Password))
	host, err := s.backendOf(ctx, path)
	if err != nil {
		return err
	}
	head := fmt.Sprintf("PUT %s HTTP/1.1\r\nHost: %s\r\nAuthorization: Basic %s\r\ngroup_commit: %s_mode\r\n", path, host, login, w.mode)
	if w.format == JSON {
		head += "format: json\r\nread_json_by_line: true\r\n"
	} else {
		head += "column_separator: ,\r\n"
	}
	if w.partial {
		head += "partial_columns: true\r\ncolumns: " + w.table.names(w.table.Columns()) + "\r\n"
	}
	return w.post(ctx, host, head, l, n, loadReply)
}

// post adds n connections that send the rows as bodies. head has the first line and some headers.
func (w *writer) post(ctx context.Context, host, head string, l *loop, n int, reply replyReader) error {
	const zeros, end = "000000000000", "\r\n\r\n" // for the length, once it is known
	const tokenGap = "                    \r\n"
	if w.tokens {
		head += "group_commit_token: " + tokenGap
	}
	token := len(head) - len(tokenGap)
	head += "Content-Length: " + zeros + end
	load := func(buf []byte, rows int) []byte {
		b := w.appendRows(append(buf[:0], head...), rows)
		length := strconv.Itoa(len(b) - len(head))
		copy(b[len(head)-len(end)-len(length):], length)
		if w.tokens {
			copy(b[token:], strconv.FormatInt(w.sent, 10))
		}
		return b
	}
	return dial(ctx, host, l, n, reply, func(net.Conn) (script, error) { return w.script(load), nil })
}

// script sends what build makes of the next rows, until the limit is reached.
func (w *writer) script(build func(buf []byte, rows int) []byte) script {
	var buf []byte
	return func(bool) request {
		n := int64(w.batch)
		if w.limit > 0 {
			n = min(n, w.limit-w.sent)
		}
		if n == 0 {
			return request{}
		}
		w.sent += n
		buf = build(buf, int(n))
		// The table is counted afterwards; servers differ in how many rows an upsert affects.
		return request{bytes: buf, count: n, rows: anyRows}
	}
}

func (w *writer) appendRows(b []byte, n int) []byte {
	start := len(b)
	b = w.source.appendRow(b, w.format)
	// Growing to megabytes step by step would cost more than making the rows.
	if size := n * (len(b) - start); cap(b) < size/2 {
		b = slices.Grow(b, size+size/4)
	}
	for range n - 1 {
		if w.format.isText() {
			b = append(b, ',')
		}
		b = w.source.appendRow(b, w.format)
	}
	return b
}
