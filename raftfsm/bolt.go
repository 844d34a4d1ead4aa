package raftfsm

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// The buckets of raft.db, and the keys that raft keeps in the second.
const (
	entriesBucket = "logs"
	votesBucket   = "conf"

	currentTerm   = "CurrentTerm"
	lastVoteTerm  = "LastVoteTerm"
	lastCandidate = "LastVoteCand"
)

// boltStore is raft.db. bbolt has no checksums for its values, so each entry gets one in its field
// Extensions, which nothing else uses and which earlier releases ignore.
type boltStore struct{ *raftboltdb.BoltStore }

func openBolt(path string) (boltStore, error) {
	opts := &bbolt.Options{Timeout: time.Second, NoFreelistSync: true, FreelistType: bbolt.FreelistMapType}
	s, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: opts})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return boltStore{}, fmt.Errorf("cannot open %s (is another process using it?): %w", path, err)
	}
	if err != nil {
		return boltStore{}, fmt.Errorf("cannot open %s: %w", path, err)
	}
	return boltStore{s}, nil
}

// StoreLog implements raft.LogStore.
func (s boltStore) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (s boltStore) StoreLogs(entries []*raft.Log) error {
	summed := make([]*raft.Log, len(entries))
	for i, e := range entries {
		summed[i] = new(*e)
		summed[i].Extensions = entrySum(e)
	}
	return s.BoltStore.StoreLogs(summed)
}

// GetLog implements raft.LogStore.
func (s boltStore) GetLog(index uint64, entry *raft.Log) error {
	if err := s.BoltStore.GetLog(index, entry); err != nil {
		return err
	}
	return checkEntry(index, entry)
}

func entrySum(e *raft.Log) []byte {
	header := make([]byte, 0, 40)
	for _, field := range []uint64{e.Index, e.Term, uint64(e.AppendedAt.Unix()), uint64(e.AppendedAt.Nanosecond()), uint64(e.Type)} {
		header = binary.LittleEndian.AppendUint64(header, field)
	}
	return binary.LittleEndian.AppendUint32(nil, crc32.Update(crc32.Checksum(header, castagnoli), castagnoli, e.Data))
}

// checkEntry verifies the entry that was stored under an index, and removes its checksum. Entries of releases up to 0.5.0 have none.
func checkEntry(index uint64, e *raft.Log) error {
	if e.Index != index || len(e.Extensions) > 0 && !bytes.Equal(e.Extensions, entrySum(e)) {
		return fmt.Errorf("entry %d is damaged", index)
	}
	e.Extensions = nil
	return nil
}

// decodeBoltEntry does what GetLog does, for a key and a value that readBolt has found.
func decodeBoltEntry(key, value []byte) (*raft.Log, error) {
	if len(key) != 8 {
		return nil, errors.New("an entry's key is damaged")
	}
	index, e := binary.BigEndian.Uint64(key), new(raft.Log)
	if err := codec.NewDecoderBytes(value, entryCodec).Decode(e); err != nil {
		return nil, fmt.Errorf("entry %d is damaged", index)
	}
	return e, checkEntry(index, e)
}

// entryCodec refuses unknown fields: a damaged length could otherwise make the checksum pass for one.
var entryCodec = func() *codec.MsgpackHandle {
	h := new(codec.MsgpackHandle)
	h.ErrorIfNoField = true
	return h
}()
