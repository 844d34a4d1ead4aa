package admin

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/result"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
)

// SalvageColumns are those of the rows of Salvage.
var SalvageColumns = []string{"TabletId", "BackendId", "State", "LostRows", "FirstVersion", "LastVersion", "FirstKey", "LastKey", "File", "KeysFile", "Effect"}

const (
	// salvageTimeout bounds the salvage of one tablet, which reads all of it.
	salvageTimeout = time.Hour
	// repairedWait is how long it waits for the heartbeat that reports the replica as repaired.
	repairedWait = 10 * time.Second
)

// Salvage has a row for each damaged rowset, and each range of missing versions, of a tablet that no replica can make up for. If the
// statement accepts their loss, they are given up and the tablet is in service again.
func (s *Server) Salvage(ctx context.Context, user *access.User, st *ddl.AdminSalvageTablet) ([][]string, error) {
	accept, err := acceptsLoss(st.Properties)
	if err != nil {
		return nil, err
	}
	if err := user.ReadIndex(ctx); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, salvageTimeout)
	defer cancel()
	j, err := s.planSalvage(st.Tablet)
	if err != nil {
		return nil, err
	}
	best, err := j.choose(ctx)
	if err != nil {
		return nil, err
	}
	givesUp, comesBack := accept && len(best.lost) > 0, len(best.lost) == 0 && best.superseded
	if givesUp || comesBack {
		err = j.keepOnly(ctx, best)
	}
	if err != nil {
		return nil, err
	}
	if accept || len(best.lost) == 0 {
		j.awaitRepaired(ctx, best)
	}
	if best.rebuiltIndex {
		user.Warn(fmt.Sprintf("the lost key index of tablet %d was rebuilt from its rows on backend %d (%s)", j.tablet, best.on.ID, best.on.Host))
	}
	return j.rows(best, givesUp || comesBack), nil
}

func acceptsLoss(props []ddl.Property) (accept bool, err error) {
	for _, p := range props {
		if !strings.EqualFold(p.Key, "accept_loss") {
			return false, doriserr.New(doriserr.Analysis, "Unknown property: %s, must be accept_loss", p.Key)
		}
		accept = strings.EqualFold(p.Value, "true")
		if !accept && !strings.EqualFold(p.Value, "false") {
			return false, doriserr.New(doriserr.Analysis, `accept_loss must be "true" or "false", not %q`, p.Value)
		}
	}
	return accept, nil
}

// salvageJob is that of one tablet.
type salvageJob struct {
	*Server
	table                      *meta.Table
	partition, tablet, version int64
	replicas                   []*salvagedReplica
	// truncate is the statement that empties the tablet's partition.
	truncate string
	// id is in the marks of the replicas, once they are superseded.
	id int64
}

type salvagedReplica struct {
	meta.Replica
	on *meta.Backend
	// lost and superseded are as its backend last listed them.
	lost       []*bepb.LostRowset
	superseded bool
	// rebuiltIndex says that a step has rebuilt its key index.
	rebuiltIndex bool
}

// missingVersions counts those that it lacks altogether, whose rows nobody can count.
func (r *salvagedReplica) missingVersions() (n int64) {
	for _, l := range r.lost {
		if l.Missing {
			n += l.End - l.Start + 1
		}
	}
	return n
}

func (r *salvagedReplica) losesLessThan(other *salvagedReplica) bool {
	return cmp.Or(cmp.Compare(r.missingVersions(), other.missingVersions()), cmp.Compare(r.lostRows(), other.lostRows())) < 0
}

func (r *salvagedReplica) lostRows() (n int64) {
	for _, l := range r.lost {
		n += l.Rows
	}
	return n
}

func (s *Server) planSalvage(tabletID int64) (j *salvageJob, err error) {
	s.Catalog.View(func(st *meta.State) {
		t, p, tablet := st.FindTablet(tabletID)
		if tablet == nil {
			err = doriserr.New(doriserr.Analysis, "Unknown tablet: %d", tabletID)
			return
		}
		v, _ := st.PartitionVersion(p.ID)
		j = &salvageJob{Server: s, table: t, partition: p.ID, tablet: tabletID, version: v.Committed}
		j.truncate = fmt.Sprintf("TRUNCATE TABLE `%s`.`%s`", st.Database(t.DBID).Name, t.Name)
		if len(t.Partitions) > 1 {
			j.truncate += fmt.Sprintf(" PARTITION (`%s`)", p.Name)
		}
		for _, r := range tablet.Replicas {
			switch be := st.Backend(r.BackendID); {
			case be == nil:
			case !be.Alive:
				err = doriserr.New(doriserr.NoBackend, "backend %d (%s) is not alive, and may have all rows of tablet %d: start it, or drop it first", be.ID, be.Host, tabletID)
			case r.Cloning && st.FirstMissing(p.ID, tabletID, be.ID) == 0:
				err = doriserr.New(doriserr.Blocked, "backend %d (%s) has a complete copy of tablet %d, which takes over if the others are damaged: give nothing up", be.ID, be.Host, tabletID)
			default:
				j.replicas = append(j.replicas, &salvagedReplica{Replica: r, on: be})
			}
		}
	})
	return j, err
}

// ask has a replica take a step, and keeps in r what it lists.
func (j *salvageJob) ask(ctx context.Context, r *salvagedReplica, step bepb.SalvageRequest_Step) error {
	maxMissing := r.missingVersions()
	if step == bepb.SalvageRequest_LIST {
		maxMissing = math.MaxInt64
	}
	reply, err := j.Backends.Salvage(ctx, r.on, &bepb.SalvageRequest{
		PartitionId: j.partition, TabletId: j.tablet, ReplicaId: r.ID, FromClone: r.Cloning, Version: j.version,
		Step: step, SalvageId: j.id, MaxRows: r.lostRows(), MaxMissing: maxMissing,
	})
	if err != nil {
		return fmt.Errorf("backend %d (%s): %w", r.on.ID, r.on.Host, err)
	}
	if step != bepb.SalvageRequest_SUPERSEDE {
		r.lost, r.superseded, r.rebuiltIndex = reply.Lost, reply.Superseded, r.rebuiltIndex || reply.RebuiltIndex
	}
	return nil
}

// choose finds a replica that is in service, or else the one that loses the least. One that is Cloning
// has nothing, and is chosen only if there is no other.
func (j *salvageJob) choose(ctx context.Context) (best *salvagedReplica, _ error) {
	var hopeless error = doriserr.New(doriserr.Corrupt, "no replica of tablet %d is left: restore the table from a backup, or give it up with TRUNCATE TABLE", j.tablet)
	onlyNew := !slices.ContainsFunc(j.replicas, func(r *salvagedReplica) bool { return !r.Cloning })
	for _, r := range j.replicas {
		if r.Cloning && !onlyNew {
			continue
		}
		err := j.ask(ctx, r, bepb.SalvageRequest_LIST)
		switch {
		case doriserr.Is(err, doriserr.Corrupt):
			hopeless = err
		case err != nil || len(r.lost) == 0 && !r.superseded:
			return r, err
		case best == nil || len(r.lost) == 0 || r.losesLessThan(best):
			best = r
		}
	}
	if best == nil {
		return nil, fmt.Errorf("%w. To give up the tablet's whole partition: dorisgo sql -e '%s'", hopeless, j.truncate)
	}
	return best, nil
}

// supersede marks all replicas, so that none can keep rows that the best one gives up. The best one comes
// first: of two salvages that choose different replicas, one then finds its own mark overwritten.
func (j *salvageJob) supersede(ctx context.Context, best *salvagedReplica) error {
	others := slices.DeleteFunc(slices.Clone(j.replicas), func(r *salvagedReplica) bool { return r == best })
	if len(others) == 0 && !best.superseded {
		return nil
	}
	// Until the last replica is marked it may heal, and a clone from it removes a mark. The second round finds that.
	for range 2 {
		j.id = 1 + rand.Int64N(math.MaxInt64)
		for _, r := range append([]*salvagedReplica{best}, others...) {
			if err := j.ask(ctx, r, bepb.SalvageRequest_SUPERSEDE); err != nil {
				return err
			}
		}
	}
	return nil
}

// keepOnly puts one replica back into service without the rows that it has listed, and has the others cloned from it.
func (j *salvageJob) keepOnly(ctx context.Context, best *salvagedReplica) error {
	if err := j.supersede(ctx, best); err != nil {
		return fmt.Errorf("the salvage of tablet %d has given up no rows, and must be repeated: %w", j.tablet, err)
	}
	if err := j.ask(ctx, best, bepb.SalvageRequest_ACCEPT_LOSS); err != nil {
		return fmt.Errorf("the salvage of tablet %d may have given up %d rows (see the backend's log), and must be repeated: %w", j.tablet, best.lostRows(), err)
	}
	if len(best.lost) > 0 {
		j.Logger.Error("rows are LOST: a damaged tablet was salvaged", "table_id", j.table.ID, "tablet_id", j.tablet, "backend_id", best.on.ID, "rows", best.lostRows(), "missing_versions", best.missingVersions())
	}
	return nil
}

// awaitRepaired lets the client's next statement find the tablet in service.
func (j *salvageJob) awaitRepaired(ctx context.Context, r *salvagedReplica) {
	ctx, cancel := context.WithTimeout(ctx, repairedWait)
	defer cancel()
	for range retry.NowAndEvery(ctx, 50*time.Millisecond) {
		var missing int64
		j.Catalog.View(func(st *meta.State) { missing = st.FirstMissing(j.partition, j.tablet, r.on.ID) })
		if missing == 0 {
			return
		}
	}
}

func (j *salvageJob) rows(r *salvagedReplica, accepted bool) (rows [][]string) {
	state := "DAMAGED"
	if accepted {
		state = "GIVEN UP"
	}
	text := func(n int64) string { return strconv.FormatInt(n, 10) }
	for _, l := range r.lost {
		effect := j.effect(l)
		if other := j.elsewhere(l); other != "" && !accepted {
			effect += "; " + other + ": copy its directory of the tablet before you accept the loss"
		}
		count := text(l.Rows)
		if l.Missing {
			count = result.Null
		}
		rows = append(rows, []string{
			text(j.tablet), text(r.on.ID), state, count, text(l.Start), text(l.End), cmp.Or(string(l.FirstKey), result.Null), cmp.Or(string(l.LastKey), result.Null),
			cmp.Or(l.Path, result.Null), cmp.Or(l.KeysPath, result.Null), effect,
		})
	}
	return rows
}

// elsewhere names another backend that has the rows of a lost rowset, or else one that may. It is empty if none does.
func (j *salvageJob) elsewhere(l *bepb.LostRowset) (text string) {
	for _, r := range j.replicas {
		switch {
		case len(r.lost) > 0 && !slices.ContainsFunc(r.lost, func(d *bepb.LostRowset) bool { return d.Start <= l.End && l.Start <= d.End }):
			return fmt.Sprintf("backend %d (%s) has them in sound files, and other damage", r.on.ID, r.on.Host)
		case len(r.lost) == 0:
			text = fmt.Sprintf("backend %d (%s) may have them in an incomplete replica or on a failed disk", r.on.ID, r.on.Host)
		}
	}
	return text
}

// effect says what the loss of a rowset does to the table.
func (j *salvageJob) effect(l *bepb.LostRowset) string {
	switch {
	case j.table.Keys == meta.UniqueKeys && (l.Unpublished || l.Missing):
		return "these changes never take effect: their keys keep their older rows"
	case j.table.Keys == meta.UniqueKeys:
		return "these keys count as deleted: no older row comes back"
	case j.table.Keys == meta.AggregateKeys:
		return "their keys keep what other loads gave them: sums are too low, and replaced values may come back"
	}
	return "these rows are gone"
}
