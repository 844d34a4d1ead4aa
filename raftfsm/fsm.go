package raftfsm

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/internal/logmark"
	"dorisgo/meta"
)

// fsm is what raft calls. Its lock guards the State; Apply holds it for a
// batch, readers share it.
type fsm struct {
	mu    sync.RWMutex
	state *meta.State
	// applied is the index of the last command applied: raft's own applied
	// index says only that an entry was handed over. It changes under mu, so that
	// whoever saw a change in the State finds its index here.
	applied atomic.Uint64
	waits   waits
	// mark names the last command that was applied from the log, and restored the last one in a snapshot that was loaded.
	mark     logmark.Mark
	restored atomic.Uint64
	// confirmedAt is when the leader wrote the last applied command that needs a confirmation.
	confirmedAt time.Time
	// level is the feature level as of the last Apply, for raft's main loop, which must not wait for mu.
	level atomic.Uint32
	// onLevel is called, without mu, with each new feature level and with that of a loaded snapshot.
	onLevel func(uint32)
	onLock  func(*meta.State) (unlocking func())
	// halted is set when an entry could not be decoded: nothing is applied any
	// more, since to skip it would let the FEs diverge.
	halted atomic.Bool
	fatal  func(error)
	// grown counts the bytes of log since the last snapshot; when they reach
	// the limit, full is signalled.
	grown, limit int64
	full         chan struct{}
	// compare takes the State after a CompareState command; one that comes while two
	// wait to be hashed is left out.
	compare chan *meta.Snapshot
}

// answer is the decision of a command. An entry's future has one for each of its commands.
type answer struct {
	result meta.Result
	err    error
}

func newFSM(limit int64, fatal func(error)) *fsm {
	return &fsm{state: meta.New(), fatal: fatal, onLevel: func(uint32) {}, limit: limit, full: make(chan struct{}, 1), compare: make(chan *meta.Snapshot, 1)}
}

// Apply implements raft.FSM.
func (f *fsm) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch implements raft.BatchingFSM.
func (f *fsm) ApplyBatch(logs []*raft.Log) []any {
	out := make([]any, len(logs))
	var last uint64
	oldLevel := f.level.Load()
	f.mu.Lock()
	for i, l := range logs {
		if l.Type != raft.LogCommand || f.halted.Load() {
			continue
		}
		f.grown += int64(len(l.Data))
		commands, err := meta.DecodeEntry(l.Data)
		if err != nil {
			f.halted.Store(true)
			f.fatal(fmt.Errorf("log entry %d: %w", l.Index, err))
			continue
		}
		answers := make([]answer, len(commands))
		for j, c := range commands {
			answers[j] = f.apply(l.Index, c)
			if needsConfirmation(c) {
				f.confirmedAt = l.AppendedAt
			}
		}
		out[i], last = answers, l.Index
		f.mark = logmark.Mark{MetaEpoch: f.state.MetaEpoch(), Index: l.Index, WrittenNs: l.AppendedAt.UnixNano()}
	}
	if f.grown >= f.limit {
		f.wantSnapshot()
	}
	if last > 0 {
		f.level.Store(f.state.FeatureLevel())
		f.applied.Store(last)
	}
	catalog := f.state.CatalogIndex()
	f.mu.Unlock()
	if level := f.level.Load(); level != oldLevel {
		f.onLevel(level)
	}
	if last > 0 {
		f.waits.wake(last, catalog)
	}
	return out
}

// apply decides one command. f.mu is held.
func (f *fsm) apply(index uint64, c meta.Command) answer {
	_, compares := c.(*meta.CompareState)
	if f.onLock != nil && !compares {
		defer f.onLock(f.state)()
	}
	res, err := f.state.Apply(index, c)
	if compares {
		select {
		case f.compare <- f.state.Snapshot():
		default:
		}
	}
	return answer{res, err}
}

// wantSnapshot has a snapshot taken soon.
func (f *fsm) wantSnapshot() {
	select {
	case f.full <- struct{}{}:
	default:
	}
}

// Snapshot implements raft.FSM: it fixes the view, Persist writes just that.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	if f.halted.Load() { // raft would give the snapshot the index of the last entry that it has handed over
		return nil, errors.New("this build has stopped at a log entry that it cannot read")
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.grown = 0
	return &snapshot{f.state.Snapshot()}, nil
}

// Restore implements raft.FSM.
func (f *fsm) Restore(in io.ReadCloser) error {
	defer in.Close()
	s, err := meta.Restore(in)
	if err != nil {
		return err
	}
	f.onLevel(s.FeatureLevel())
	f.mu.Lock()
	f.state, f.grown = s, 0
	index, catalog := s.Index(), s.CatalogIndex()
	f.applied.Store(index)
	f.restored.Store(index)
	f.mu.Unlock()
	f.waits.wake(index, catalog)
	return nil
}

func (f *fsm) view(read func(*meta.State)) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if f.onLock != nil {
		defer f.onLock(f.state)()
	}
	read(f.state)
}

type snapshot struct{ s *meta.Snapshot }

// Persist implements raft.FSMSnapshot.
func (s *snapshot) Persist(sink raft.SnapshotSink) error {
	if err := s.s.Write(sink); err != nil {
		_ = sink.Cancel() // the first error tells more
		return err
	}
	return sink.Close()
}

// Release implements raft.FSMSnapshot.
func (s *snapshot) Release() {}
