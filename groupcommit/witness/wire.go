// Package witness carries a group's WAL from its origin, the backend that takes the loads, to
// its witness, which keeps the second copy (docs/internals/protocol/groups.md#two-copies).
//
// An origin has one Link to each witness, and on it a Mirror for each group. The Server at the
// other end writes the copies. It hands each one over once it is closed; what becomes of it
// then is the business of package groupcommit. A holder that restarts asks the other one's Server
// for the frames that it lacks (FramesAfter).
//
// # Invariants
//
//   - A frame is confirmed only after its fsync, and nothing is sent twice.
//   - A copy takes frames only over the connection that created it.
//   - A copy that was handed over has every frame that was confirmed, and takes no more.
package witness

import (
	"context"
	"encoding/binary"
)

// Conn carries messages both ways, in order, as peer.Messages does.
type Conn interface {
	// Send sends what each function appends. It may be called concurrently.
	Send(ctx context.Context, encode ...func([]byte) ([]byte, error)) error
	// Recv returns the next message, which is valid until the next call.
	Recv() ([]byte, error)
	// Close ends the calls under way too.
	Close()
}

// Holder is one incarnation of a backend.
type Holder struct {
	ID        int64
	BootEpoch uint64
}

// Kind is a message's first byte. The copy's id on this connection and a number follow, 8 bytes
// each and little endian, and then the body.
type Kind byte

// The messages of an origin. Create and Append are answered by Stored, and Fetch by Frames.
const (
	// Create has the origin's boot epoch and the file's header.
	Create Kind = iota + 1
	// Append has a frame.
	Append
	// Begun has the milliseconds for which the group may take loads.
	Begun
	// Done has the id of the group's transaction, which is decided, or 0 if it never began.
	Done
	// Fetch comes from either holder, after its restart. It has a wal.Position, with the checksum
	// in place of the id, and the group's label.
	Fetch
)

// The messages of a witness. After Failed or Expired the copy is closed.
const (
	// Stored has the witness's boot epoch.
	Stored Kind = iota + 65
	// Failed has the reason as its body.
	Failed
	// Expired says that the group's lifetime is over, or that its origin counts as dead.
	Expired
	// Frames has the next frames behind the position of a Fetch, if there are any.
	Frames
)

const headBytes = 1 + 8 + 8

type message struct {
	kind       Kind
	id, number uint64
	body       []byte
}

func (m *message) appendTo(b []byte) ([]byte, error) {
	b = binary.LittleEndian.AppendUint64(append(b, byte(m.kind)), m.id)
	return append(binary.LittleEndian.AppendUint64(b, m.number), m.body...), nil
}

// send ends the connection if it fails, which is how both ends hear of it.
func send(c Conn, m message) {
	if c.Send(context.Background(), m.appendTo) != nil {
		c.Close()
	}
}

func receive(c Conn) (message, error) {
	b, err := c.Recv()
	if err != nil {
		return message{}, err
	}
	if len(b) < headBytes {
		return message{}, errProtocol
	}
	return message{Kind(b[0]), binary.LittleEndian.Uint64(b[1:]), binary.LittleEndian.Uint64(b[9:]), b[headBytes:]}, nil
}
