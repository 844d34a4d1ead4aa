package meta

import (
	"cmp"
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"dorisgo/rpc/metapb"
)

// ErrUnknownCommand means that a log entry was written by a newer build. The
// node must stop: to skip it would let the states of the FEs diverge.
var ErrUnknownCommand = errors.New("command of unknown type or newer version")

// EncodeCommand is a command as a raft log entry of a cluster with the feature level: no
// build that knows less will read it.
func EncodeCommand(c Command, level uint32) ([]byte, error) {
	p := &metapb.Command{Version: level}
	if st, ok := c.(*Statement); ok {
		p.Request = &metapb.Request{Frontend: st.Frontend, BootEpoch: st.BootEpoch, Seq: st.Seq, Done: st.Done}
	}
	c, t := unwrap(c)
	if t == nil {
		return nil, fmt.Errorf("cannot encode command %T", c)
	}
	if id := field[[16]byte](c, t.requestID); id != nil {
		p.RequestId = idToPB(*id)
	}
	if ms := field[int64](c, t.wallMs); ms != nil {
		p.WallMs = *ms
	}
	p.ProtoReflect().Set(t.body, protoreflect.ValueOfMessage(t.toPB(c).ProtoReflect()))
	if err := checkCommand(p, t); err != nil {
		return nil, err
	}
	return marshal(p)
}

// MayShareEntry reports whether a command may be joined with others by JoinCommands.
func MayShareEntry(c Command) bool {
	_, t := unwrap(c)
	return t != nil && t.flags&sharesEntry != 0
}

// JoinCommands is one raft log entry for several encoded commands.
func JoinCommands(encoded [][]byte) ([]byte, error) {
	if len(encoded) == 1 {
		return encoded[0], nil
	}
	return marshal(&metapb.Command{Version: MinLevel, Joined: encoded})
}

// DecodeEntry reads the commands of a raft log entry. Its errors are those of DecodeCommand.
func DecodeEntry(data []byte) ([]Command, error) {
	p, err := unmarshalCommand(data)
	if err != nil {
		return nil, err
	}
	if len(p.Joined) == 0 || p.Body != nil {
		c, err := commandFromPB(p)
		return []Command{c}, err
	}
	commands := make([]Command, len(p.Joined))
	for i, encoded := range p.Joined {
		if commands[i], err = DecodeCommand(encoded); err != nil {
			return nil, err
		}
	}
	return commands, nil
}

// DecodeCommand reads what EncodeCommand wrote. Damage and what a newer build wrote
// are errors, the latter wrapping ErrUnknownCommand.
func DecodeCommand(data []byte) (Command, error) {
	p, err := unmarshalCommand(data)
	if err != nil {
		return nil, err
	}
	return commandFromPB(p)
}

func unmarshalCommand(data []byte) (*metapb.Command, error) {
	p := &metapb.Command{}
	if err := (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(data, p); err != nil {
		return nil, fmt.Errorf("cannot decode a command of %d bytes: %w", len(data), err)
	}
	if p.GetVersion() == 0 {
		return nil, fmt.Errorf("%w: it has no version", ErrUnknownCommand)
	}
	if err := checkLevel(p.GetVersion()); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnknownCommand, err)
	}
	// The search for unknown fields is slow, and needless if none was discarded.
	if proto.Size(p) != len(data) && (proto.Unmarshal(data, p) != nil || newer(p.ProtoReflect())) {
		return nil, fmt.Errorf("%w: fields that this build does not know", ErrUnknownCommand)
	}
	return p, nil
}

func commandFromPB(p *metapb.Command) (Command, error) {
	t := byBody[p.ProtoReflect().WhichOneof(commandBody)]
	if t == nil || len(p.Joined) > 0 {
		return nil, fmt.Errorf("%w: no known body", ErrUnknownCommand)
	}
	if err := checkCommand(p, t); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnknownCommand, err)
	}
	c := t.fromPB(p.ProtoReflect().Get(t.body).Message().Interface())
	if id := field[[16]byte](c, t.requestID); id != nil {
		*id = idFromPB(p.RequestId)
	}
	if ms := field[int64](c, t.wallMs); ms != nil {
		*ms = p.WallMs
	}
	if r := p.Request; r != nil {
		c = &Statement{Frontend: r.Frontend, BootEpoch: r.BootEpoch, Seq: r.Seq, Done: r.Done, Command: c}
	}
	return c, nil
}

// checkCommand refuses what only a newer build may write into the fields that this one knows.
func checkCommand(p *metapb.Command, t *commandType) error {
	if p.Request != nil && t.flags&inStatement == 0 {
		return fmt.Errorf("no statement asks for %s", t.body.Name())
	}
	if change := p.GetSetGrants().GetChange(); change > uint32(GrantRemove) {
		return fmt.Errorf("change %d of set_grants", change)
	}
	return cmp.Or(checkLevel(p.GetRaiseFeatureLevel().GetLevel()), checkLevel(p.GetRaiseToFloor().GetLevel()))
}

// newer reports whether a message has a field, at any depth, that a later build added. A
// reserved field is unknown too, but an earlier build wrote it.
func newer(m protoreflect.Message) (found bool) {
	for unknown := m.GetUnknown(); len(unknown) > 0; {
		number, _, size := protowire.ConsumeField(unknown)
		if size < 0 || !m.Descriptor().ReservedRanges().Has(number) {
			return true
		}
		unknown = unknown[size:]
	}
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.Message() == nil || f.IsMap(): // no map holds messages
		case f.IsList():
			for i := 0; i < v.List().Len() && !found; i++ {
				found = newer(v.List().Get(i).Message())
			}
		default:
			found = newer(v.Message())
		}
		return !found
	})
	return found
}
