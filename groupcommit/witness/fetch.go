package witness

import (
	"fmt"
	"time"

	"dorisgo/groupcommit/wal"
)

// fetchTimeout is how long the answer to a Fetch may take. It may have a frame as large as a group.
const fetchTimeout = 3 * Timeout

// FramesAfter is wal.Manager.FramesAfter on the other holder of a group. conn serves nothing else,
// and is of no use after an error.
func FramesAfter(conn Conn, label string, after wal.Position) ([]byte, error) {
	silence := time.AfterFunc(fetchTimeout, conn.Close)
	send(conn, message{kind: Fetch, id: uint64(after.Sum), number: uint64(after.Offset), body: []byte(label)})
	in, err := receive(conn)
	inTime := silence.Stop()
	switch {
	case !inTime:
		return nil, fmt.Errorf("no answer in %v", fetchTimeout)
	case err != nil:
		return nil, fmt.Errorf("the connection broke: %w", err)
	case in.kind == Failed:
		return nil, fmt.Errorf("the other copy cannot be read: %s", in.body)
	case in.kind != Frames:
		return nil, errProtocol
	}
	return in.body, nil
}

// answerFetch reads a file of this backend, which may be the group's origin or its witness.
func (s *Server) answerFetch(key copyKey, in message) {
	frames, err := s.wals.FramesAfter(string(in.body), wal.Position{Offset: int64(in.number), Sum: uint32(in.id)})
	if err != nil {
		key.refuse(err)
		return
	}
	send(key.conn, message{kind: Frames, id: in.id, body: frames})
}
