package bench

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
)

// replyReader reads the answer at the start of b: its size, and how many rows it returns or
// affects. Size 0 asks for more bytes. A *ServerError comes with a size; after any other
// error the connection is of no use.
type replyReader func(b []byte) (size int, rows int64, err error)

var errReply = errors.New("unexpected answer")

// mysqlReply reads an OK, an ERR or a result set.
func mysqlReply(b []byte) (size int, rows int64, err error) {
	inRows := false
	for first := true; len(b) >= size+4; first = false {
		n := int(b[size]) | int(b[size+1])<<8 | int(b[size+2])<<16
		if n == 0 || n == maxPacket {
			return 0, 0, errReply
		}
		if size += 4 + n; size > len(b) {
			break
		}
		switch p := b[size-n : size]; {
		case p[0] == 0xff:
			return size, 0, errorOf(p)
		case p[0] == 0x00 && first:
			affected, s := lengthOf(p[1:])
			if s == 0 {
				return 0, 0, errReply
			}
			return size, int64(affected), nil
		case p[0] == 0xfe && n < 9: // one EOF follows the columns, one the rows
			if inRows {
				return size, rows, nil
			}
			inRows = true
		case inRows:
			rows++
		}
	}
	return 0, 0, nil
}

// loadReply reads the answer to a Stream Load.
func loadReply(b []byte) (size int, rows int64, err error) {
	size, _, err = HTTPReply(b)
	if err != nil { // only the field Status says that nothing was stored
		return 0, 0, fmt.Errorf("%w: %s", errReply, err.Error())
	}
	if size == 0 {
		return 0, 0, nil
	}
	body := b[:size]
	if status := textField(body, "Status"); status != "Success" && status != "Publish Timeout" {
		return size, 0, &ServerError{Text: status + ": " + textField(body, "Message")}
	}
	rows, err = strconv.ParseInt(numberField(body, "NumberLoadedRows"), 10, 64)
	if err != nil {
		return 0, 0, fmt.Errorf("%w: no NumberLoadedRows", errReply)
	}
	return size, rows, nil
}

// HTTPReply reads an answer whose status says all.
func HTTPReply(b []byte) (size int, rows int64, err error) {
	head, body, found := bytes.Cut(b, []byte("\r\n\r\n"))
	if len(b) > 1<<20 {
		return 0, 0, errReply
	}
	n := 0
	switch {
	case !found:
		return 0, 0, nil
	case bytes.Contains(head, []byte("chunked")):
		const lastChunk = "\r\n0\r\n\r\n"
		end := bytes.Index(b[len(head)+2:], []byte(lastChunk)) // its first line end may be the head's
		if end < 0 {
			return 0, 0, nil
		}
		n = end + len(lastChunk) - 2
	case !bytes.HasPrefix(head, []byte("HTTP/1.1 204")):
		if n, err = contentLength(head); err != nil || len(body) < n {
			return 0, 0, err
		}
	}
	if !bytes.HasPrefix(head, []byte("HTTP/1.1 2")) {
		status, _, _ := bytes.Cut(head, []byte("\r\n"))
		err = &ServerError{Text: fmt.Sprintf("%s: %s", status, bytes.TrimSpace(body[:n]))}
	}
	return len(head) + 4 + n, 0, err
}

func contentLength(head []byte) (int, error) {
	for line := range bytes.SplitSeq(head, []byte("\r\n")) {
		name, v, _ := bytes.Cut(line, []byte(":"))
		if bytes.EqualFold(name, []byte("Content-Length")) {
			n, err := strconv.Atoi(string(bytes.TrimSpace(v)))
			if err != nil || n < 0 || n > 1<<20 {
				return 0, errReply
			}
			return n, nil
		}
	}
	return 0, fmt.Errorf("%w: no Content-Length", errReply)
}

// textField and numberField read a field of the flat JSON of a reply.
func textField(body []byte, key string) string {
	_, v, _ := bytes.Cut(body, []byte(`"`+key+`": "`))
	v, _, _ = bytes.Cut(v, []byte{'"'})
	return string(v)
}

func numberField(body []byte, key string) string {
	_, v, _ := bytes.Cut(body, []byte(`"`+key+`": `))
	return string(v[:len(v)-len(bytes.TrimLeft(v, "0123456789"))])
}
