package raftfsm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/internal/batch"
	"dorisgo/meta"
	"dorisgo/rpc/peer"
)

// Node is one member of the group that keeps the metadata. It is safe for
// concurrent use.
type Node struct {
	cfg  Config
	id   string
	fsm  *fsm
	raft *raft.Raft
	logs raft.LogStore // as raft reads it
	// transport and disk are closed after raft; disk is nil in memory.
	transport *transport
	disk      io.Closer
	terms     chan LeaderTerm
	// shared are the proposals that wait for the next entry.
	shared *batch.Batcher[struct{}, sharedEntry]
	// confirmations are the rounds of ReadIndex, readIndexes those of CatchUp.
	confirmations, readIndexes *rounds
	// unconfirmed is what CatalogUnconfirmed reports.
	unconfirmed atomic.Bool
	// backendIndexes are the rounds of Config.AskBackends.
	backendIndexes *rounds
	// grants are the catalog leases that this node has given out, and holder has its own.
	grants grants
	holder holder
	// ready is the raft term in which this node leads and has passed its
	// barrier, 0 if it does not.
	ready  atomic.Uint64
	opened time.Time
	// leading is whether raft says that this node leads, from when it runs on.
	leading atomic.Bool
	// leadsBelowFloor is what LeadsBelowFloor reports.
	leadsBelowFloor atomic.Bool
	// handingOver counts the handovers under way, during which nothing is proposed.
	handingOver atomic.Int32
	// refusedSince is when raft began to refuse entries for a handover that has ended, or nil.
	refusedSince atomic.Pointer[time.Time]
	// lowOn is why nothing is proposed: the directory's disk has too little
	// space. Nil if it has enough.
	lowOn atomic.Pointer[error]
	// gaveUp is when this node handed over last for that reason; checkSpace owns it.
	gaveUp time.Time
	// hashed is the newest hash of the State, nil before the first.
	hashed atomic.Pointer[stateHash]

	// Until confirmed is closed, a leader that has just started on its directory holds back its commands. A backend must
	// first compare that directory with what it remembers, or older metadata would give out ids again.
	confirmed     chan struct{}
	confirmedOnce sync.Once
	// failure is why this node has stopped, nil while it runs.
	failure atomic.Pointer[error]
	// snapshotCatalog is the catalog's index at the last snapshot that a change of the catalog has caused.
	snapshotCatalog atomic.Uint64

	// dropped is closed once the cluster has dropped this node.
	dropped     chan struct{}
	droppedOnce sync.Once
	// closed is closed at the end of Close.
	closed     chan struct{}
	closedOnce sync.Once

	ctx       context.Context //nolint:containedctx // ends with Close
	cancel    context.CancelFunc
	fatalOnce sync.Once
	running   sync.WaitGroup // of the goroutines that end with the node
	dir       *directory
}

// Open starts a node. It refuses a directory of another cluster or a newer
// format by name. A node that is alone in its group leads at once.
func Open(cfg Config) (*Node, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	cfg = cfg.withDefaults()
	n := &Node{cfg: cfg, id: cfg.ServerID, opened: time.Now(), terms: make(chan LeaderTerm), dropped: make(chan struct{}), closed: make(chan struct{})}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.fsm = newFSM(cfg.SnapshotBytes, n.fatal)
	n.fsm.onLock = cfg.OnLock
	n.fsm.onLevel = n.followLevel
	n.shared = batch.New[struct{}](batch.Options[sharedEntry]{Run: n.submitShared, Enough: enoughCommands})
	n.backendIndexes = newRounds(n.ctx, n.askBackends)
	n.holder.used = make(chan struct{}, 1)
	n.confirmed = make(chan struct{})
	n.confirmations = newRounds(n.ctx, n.confirmLeader)
	n.readIndexes = newRounds(n.ctx, n.askReadIndex)
	if err := n.start(); err != nil {
		n.cancel()
		n.running.Wait()
		return nil, errors.Join(err, n.closeStores())
	}
	return n, nil
}

func (n *Node) start() error {
	stores, snaps, err := n.openStores()
	n.openTransport() // after an error too: it is closed with the rest
	if err != nil {
		return err
	}
	watched := &watchedStore{
		store: stores, bound: storeBound, fail: n.fatal, ctx: n.ctx, logger: n.cfg.Logger, watchdog: n.transport.watchdog,
		needed: n.needed, trailingEntries: n.cfg.TrailingEntries, trailingBytes: n.cfg.SnapshotBytes * 5 / 4,
	}
	cache, err := raft.NewLogCache(512, watched)
	if err != nil {
		return fmt.Errorf("cannot create the log cache: %w", err)
	}
	n.logs = cache
	rc := n.cfg.raftConfig(n.id, n.cfg.Logger)
	if n.raft, err = raft.NewRaft(rc, n.fsm, cache, watched, snaps, n.transport); err != nil {
		return fmt.Errorf("cannot start raft: %w", err)
	}
	n.running.Go(n.participate)
	if err := n.electIfAlone(); err != nil {
		return errors.Join(err, n.raft.Shutdown().Error())
	}
	n.running.Go(n.lead)
	n.running.Go(n.confirmations.wait)
	n.running.Go(n.readIndexes.wait)
	n.running.Go(n.backendIndexes.wait)
	n.running.Go(n.keepLease)
	n.running.Go(n.takeSnapshots)
	n.running.Go(n.hashStates)
	n.running.Go(n.watchSpace)
	n.running.Go(n.watchLeadership)
	n.running.Go(n.learnCluster)
	return nil
}

// participate has this node answer the other members, and ask for their votes, once it is admitted.
func (n *Node) participate() {
	if n.cfg.Admit != nil {
		if err := n.cfg.Admit(n.ctx); err != nil && n.ctx.Err() == nil {
			n.fatal(err)
			return
		}
	}
	n.transport.admitted.Store(true)
	n.transport.receive(n.ctx, n.cfg.startSilence, n.raft)
}

func (n *Node) openTransport() {
	w := n.cfg.Transport
	if w == nil {
		n.cfg.Self.Become(n.who)
		s := &stream{peer.Listen(n.cfg.Listener, n.cfg.Self, peer.RaftService), n.id, n.cfg.Self, n.cfg.Find}
		w = raft.NewNetworkTransport(network{s}, pooled, rpcTime, &logWriter{logger: n.cfg.Logger})
	}
	n.transport = newTransport(w)
	n.transport.voters, n.transport.watchdog.leads, n.transport.watchdog.logger = n.voters, n.leadsOthers, n.cfg.Logger
}

// who is this node as others know it. Until it has read its metadata, the directory knows the cluster and a recovery's epoch.
func (n *Node) who() peer.Identity {
	id := peer.Identity{UUID: n.id}
	if n.dir != nil {
		stored := n.dir.identity()
		id.Cluster, id.MetaEpoch = stored.ClusterID, stored.RecoveredEpoch
	}
	n.View(func(s *meta.State) {
		id.Cluster, id.MetaEpoch = cmp.Or(s.ClusterID(), id.Cluster), cmp.Or(s.MetaEpoch(), id.MetaEpoch)
	})
	return id
}

// electIfAlone sets the wanted timers. Lowering them makes a follower look for
// a leader at once, so that the only voter of a group need not wait; in a
// larger group the timers run as usual.
func (n *Node) electIfAlone() error {
	if voters := n.voters(); len(voters) != 1 || string(voters[0].ID) != n.id {
		return nil
	}
	rc := n.raft.ReloadableConfig()
	rc.HeartbeatTimeout, rc.ElectionTimeout = n.cfg.HeartbeatTimeout, n.cfg.ElectionTimeout
	if err := n.raft.ReloadConfig(rc); err != nil {
		return fmt.Errorf("cannot set raft's timers: %w", err)
	}
	return nil
}

// ID is this node's raft server id.
func (n *Node) ID() string { return n.id }

// BootEpoch counts the starts on this node's directory, this one included. It was
// durable before anybody heard of the node.
func (n *Node) BootEpoch() uint64 { return n.dir.identity().BootEpoch }

// View calls f with the State under a read lock. f must not block or keep the
// State; objects that it finds may be kept.
func (n *Node) View(f func(*meta.State)) { n.fsm.view(f) }

// fatal stops the transport, so that no one hears from this node any more, and
// ends the process.
func (n *Node) fatal(err error) {
	n.fatalOnce.Do(func() {
		n.failure.Store(&err)
		n.cfg.Logger.Error("the metadata store failed", "err", err)
		_ = n.transport.Close() // the process ends anyway
		n.cfg.Fatal(err)
	})
}

// takeSnapshots takes a snapshot when the log has grown by SnapshotBytes, so that few large entries
// do not fill the disk before many small ones would. It also calls saveCatalog once in each SnapshotInterval.
func (n *Node) takeSnapshots() {
	interval := time.Tick(n.cfg.SnapshotInterval)
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.fsm.full:
			n.takeSnapshot(n.ctx)
		case <-interval:
			n.saveCatalog(n.ctx)
		}
	}
}

// saveCatalog takes a snapshot if the catalog has changed. Without that second copy of the tables
// and users, damage in the log of a quiet cluster could cost the changes of weeks.
func (n *Node) saveCatalog(ctx context.Context) {
	index := meta.Read(n, (*meta.State).CatalogIndex)
	if n.disk != nil && n.failure.Load() == nil && n.lowOn.Load() == nil && n.snapshotCatalog.Swap(index) != index {
		n.takeSnapshot(ctx)
	}
}

func (n *Node) takeSnapshot(ctx context.Context) {
	err := wait(ctx, n.raft.Snapshot())
	if err != nil && ctx.Err() == nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) && !errors.Is(err, raft.ErrRaftShutdown) {
		n.cfg.Logger.Warn("snapshot failed", "err", err)
	}
}

// learnCluster writes the cluster's id into the directory once the metadata name
// it, and stops a node that finds itself in another cluster.
func (n *Node) learnCluster() {
	for {
		changed := n.CatalogChanged()
		if clusterID := meta.Read(n, (*meta.State).ClusterID); clusterID != "" {
			if err := n.dir.change(func(id *identity) error {
				if id.ClusterID != "" && id.ClusterID != clusterID {
					return n.Lost(fmt.Sprintf("the directory belongs to cluster %s, but the metadata belongs to cluster %s", id.ClusterID, clusterID))
				}
				id.ClusterID, id.Founder = clusterID, ""
				return nil
			}); err != nil {
				n.fatal(err)
			}
			return
		}
		select {
		case <-n.ctx.Done():
			return
		case <-changed:
		}
	}
}

// Close stops the node. Proposals that are under way end as Unknown. It
// returns the context's error if raft does not stop in time.
func (n *Node) Close(ctx context.Context) error {
	defer n.closedOnce.Do(func() {
		close(n.closed)
		go n.shared.Close() // an entry may still wait for a raft that has not stopped
	})
	n.saveCatalog(ctx)
	n.cancel()
	if err := wait(ctx, n.raft.Shutdown()); err != nil {
		return fmt.Errorf("raft did not stop: %w", err)
	}
	n.running.Wait()
	n.transport.notifying.Wait()
	return n.closeStores()
}

func (n *Node) closeStores() error {
	errs := []error{n.transport.Close()}
	if n.disk != nil {
		errs = append(errs, n.disk.Close())
	}
	return errors.Join(errs...)
}

// untilClosed makes a future fail when the node is closed. Raft never answers what is in its
// queues when it shuts down. Its futures have a field against that, which it leaves empty in those
// that it hands out, and which only reflection reaches.
func (n *Node) untilClosed(f raft.Future) raft.Future {
	if v := reflect.ValueOf(f); v.Kind() == reflect.Pointer { // otherwise it has failed already
		if field := shutdownField(v.Elem()); field.CanSet() {
			field.Set(reflect.ValueOf(n.closed))
		}
	}
	return f
}

// shutdownFields has the reflect.StructField of ShutdownCh for each type of future, since a search by name is slow.
var shutdownFields sync.Map

// shutdownField returns a future's ShutdownCh, or the zero Value if there is none.
func shutdownField(future reflect.Value) reflect.Value {
	field, known := shutdownFields.Load(future.Type())
	if !known {
		field, known = future.Type().FieldByName("ShutdownCh")
		if !known {
			return reflect.Value{}
		}
		shutdownFields.Store(future.Type(), field)
	}
	return future.FieldByIndex(field.(reflect.StructField).Index)
}

// wait waits for a raft future, which has no deadline of its own.
func wait(ctx context.Context, f raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- f.Error() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
