package bench

import (
	"encoding/binary"
	"fmt"
	"strings"
)

// statement is a prepared statement of one connection.
type statement struct {
	id    uint32
	types []byte // one for each parameter
	// bound: the server has the types. Like JDBC drivers we send them only once.
	bound bool
}

func prepare(c *Conn, sql string, types []byte) (*statement, error) {
	id, params, err := c.Prepare(sql)
	if err == nil && params != len(types) {
		err = fmt.Errorf("the server sees %d parameters, not %d", params, len(types))
	}
	if err != nil {
		return nil, fmt.Errorf("cannot prepare %.80s: %w", sql, err)
	}
	return &statement{id: id, types: types}, nil
}

// execute starts a packet in buf. The caller appends the values and seals it.
func (s *statement) execute(buf []byte) []byte {
	b := binary.LittleEndian.AppendUint32(append(buf[:0], 0, 0, 0, 0, comExecute), s.id)
	b = append(b, 0, 1, 0, 0, 0)                       // no cursor, one iteration
	b = append(b, make([]byte, (len(s.types)+7)/8)...) // no NULLs
	if s.bound {
		return append(b, 0)
	}
	s.bound = true
	b = append(b, 1)
	for _, t := range s.types {
		b = append(b, t, 0)
	}
	return b
}

// query starts a packet in buf. The caller may append more text, and seals it.
func query(buf []byte, sql string) []byte {
	return append(append(buf[:0], 0, 0, 0, 0, comQuery), sql...)
}

// seal writes a packet's length into its header, and splits one that is too long.
func seal(b []byte) []byte {
	if n := len(b) - 4; n < maxPacket {
		binary.LittleEndian.PutUint32(b, uint32(n))
		return b
	}
	var out []byte
	for seq, rest := 0, b[4:]; ; seq++ {
		n := min(len(rest), maxPacket)
		out = append(binary.LittleEndian.AppendUint32(out, uint32(seq<<24|n)), rest[:n]...)
		if rest = rest[n:]; n < maxPacket {
			return out
		}
	}
}

// repeated lists s n times.
func repeated(s string, n int) string { return strings.Repeat(s+",", n-1) + s }

func quote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }
