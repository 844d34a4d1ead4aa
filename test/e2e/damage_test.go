package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"dorisgo/client"
	"dorisgo/client/admin"
	"dorisgo/test/effort"
)

// TestEveryDamage zeroes, cuts, removes and flips each file of a standalone, and replaces it by
// older copies. The node heals, or reports the loss with a command that brings it back into service.
func TestEveryDamage(t *testing.T) {
	effort.Needs(t, effort.Full)
	f := fillNode(t)
	t.Run("killed", func(t *testing.T) { f.sweep(t, f.killed, f.damages(f.killed)) })
	// After a stop, files are damaged in the same ways, so the ways that leave no trace are enough.
	traceless := slices.DeleteFunc(f.damages(f.stopped), func(d damage) bool {
		return d.kind != "removed" && d.kind != "zeroed" && d.kind != "from the same run"
	})
	t.Run("stopped", func(t *testing.T) { f.sweep(t, f.stopped, traceless) })
}

// TestSomeDamage is a fixed sample of TestEveryDamage.
func TestSomeDamage(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	f := fillNode(t)
	all := f.damages(f.killed)
	var sample []damage
	for _, want := range []struct{ pattern, kind string }{
		{"fe/raft.tail", "zeroed"},
		{"be/storage/wal/*/*/*", "from before the last load"},
		{"be/storage/BACKEND", "flipped in the middle"},
		{"be/storage/IDENTITY", "zeroed"},
		{"be/storage/meta", "removed"},
		{"be/storage/wal/IDENTITY", "cut"},
	} {
		i := slices.IndexFunc(all, func(d damage) bool {
			matches, _ := path.Match(want.pattern, d.path)
			return matches && d.kind == want.kind
		})
		if i < 0 {
			t.Fatalf("the sweep has no case %v", want)
		}
		sample = append(sample, all[i])
	}
	f.sweep(t, f.killed, sample)
}

// randomPart is what differs in a file's name from one run to the next.
var randomPart = regexp.MustCompile(`[0-9a-f][0-9a-f_.-]{22,}[0-9a-f]`)

func (f *filledNode) sweep(t *testing.T, img image, damages []damage) {
	for _, d := range damages {
		name := strings.ReplaceAll(randomPart.ReplaceAllString(d.path, "ID"), "/", ":")
		t.Run(name+" "+d.kind, func(t *testing.T) {
			t.Parallel()
			r := &rescue{TB: t, filled: f, damage: d, node: newAlone(t, sweepSettings...), batches: slices.Clone(f.batches), exported: map[int]bool{}}
			img.with(d.path, d.instead).writeTo(t, r.node.dir)
			r.start()
			r.settle()
			r.write()
			r.settle()
		})
	}
}

// mayCost reports whether the damage can have reached a batch. Most files can cost no rows at all.
func (f *filledNode) mayCost(d damage, b rowBatch) bool {
	older := strings.HasPrefix(d.kind, "from ")
	for dir, table := range f.tables {
		if below(d.path, dir) {
			return b.table == table && !strings.HasSuffix(d.path, ".keys") && !(older && b.old)
		}
	}
	switch {
	case below(d.path, "be/storage/wal"):
		return b.inWAL() && path.Base(d.path) != "IDENTITY"
	case d.path == "be/storage/data":
		return (b.count >= 1000 || b.inWAL()) && !(older && b.old)
	case strings.Contains(d.path, "/marker.") || strings.Contains(d.path, "/OPTIONS-") || path.Base(d.path) == "LOCK":
		return false
	case strings.HasSuffix(d.path, ".log"):
		return !b.old
	case below(d.path, "fe"):
		return b == f.lastVisible
	case below(d.path, "be/storage/meta") || below("be/storage", d.path):
		return !(older && b.old)
	}
	return false
}

// rescue is an operator who does to a damaged node what its messages say, and nothing else.
type rescue struct {
	testing.TB
	filled *filledNode
	damage damage
	node   *alone
	db     *session
	// batches are all that were acknowledged, and lost those of them that the last reading did not find in full.
	batches, lost []rowBatch
	// exported has the ids of the rows that the operator has saved.
	exported map[int]bool
	// accepted says that the operator has agreed to a loss.
	accepted bool
}

var (
	lossFlag = regexp.MustCompile(`--accept-loss=[0-9a-f-]+`)
	// lastCommand ends the message of a refused start.
	lastCommand = regexp.MustCompile(`(dorisgo fe recover --accept-loss|\brm /|\bmv /)[^\n]*`)
)

// start starts the node, with what each refusal asks for.
func (r *rescue) start() {
	r.Helper()
	p := r.node.process
	plain := p.args
	for range 4 {
		before, _ := os.ReadFile(p.log) // there is none at the first start
		p.launch()
		select {
		case <-p.running.Ready():
			p.args, r.db = plain, connect(r, r.node.address(""))
			r.db.run("SET query_timeout = 10")
			return
		case <-p.running.Ended():
			p.endExpected = true
		case <-time.After(readyTime):
			r.Fatal("the node neither starts nor refuses to")
		}
		log, _ := os.ReadFile(p.log)
		_, refusal, _ := strings.Cut(string(log[len(before):]), "\nerror: ")
		r.Log("refused:", refusal)
		command, flags := lastCommand.FindString(refusal), lossFlag.FindAllString(refusal, -1)
		switch {
		case p.running.ProcessState.ExitCode() != 1:
			r.Fatalf("the start ends with %s", p.running.ProcessState)
		case command != "":
			r.mustRun(command)
		case len(flags) > 0:
			p.args, r.accepted = slices.Concat(p.args, flags), true
		default:
			r.Fatal("the refusal names no way out")
		}
	}
	r.Fatal("the node does not start, although each refusal was followed")
}

// run runs a command as it was printed. Only the node's port is added.
func (r *rescue) run(command string) (ok bool, output string) {
	r.Helper()
	if asksCluster.MatchString(command) {
		command += " -P " + strconv.Itoa(r.node.mysql)
	}
	out, err := exec.Command("sh", "-c", `dorisgo() { "$0" "$@"; }; `+command, binary).CombinedOutput()
	r.accepted = r.accepted || err == nil && givesUp.MatchString(command)
	r.Logf("%s: %v\n%s", command, err, short(string(out)))
	return err == nil, string(out)
}

func (r *rescue) mustRun(command string) {
	r.Helper()
	if ok, out := r.run(command); !ok {
		r.Fatalf("%s fails: %s", command, out)
	}
}

var (
	asksCluster = regexp.MustCompile(`^dorisgo (sql|tablet|orphans) `)
	givesUp     = regexp.MustCompile(`--accept-loss|CLEAN LABEL|TRUNCATE`)
	salvageCure = regexp.MustCompile(`dorisgo (tablet salvage \d+|wal salvage \S+)`)
	sqlCure     = regexp.MustCompile(`dorisgo sql -e (".*"|'.*')`)
	exportCure  = regexp.MustCompile(`then remove the file: dorisgo wal export (\S+)`)
	inDoubt     = regexp.MustCompile(`\S+\.doubtful$`)
	orphansCure = regexp.MustCompile(`(dorisgo orphans export .*), then run (dorisgo orphans drop .*?)\. `)
)

// cure follows the advice of the status, which may still list what was cured a moment ago. Any other advice is to wait.
func (r *rescue) cure(p admin.Problem) {
	r.Helper()
	if command := salvageCure.FindString(p.Cure); command != "" {
		ok, out := r.run(command + " --accept-loss")
		if next := sqlCure.FindString(out); !ok && next != "" {
			r.mustRun(next)
		}
	} else if command := sqlCure.FindString(p.Cure); command != "" {
		r.mustRun(command)
	} else if m := exportCure.FindStringSubmatch(p.Cure); m != nil {
		r.export("dorisgo wal export " + m[1])
		r.mustRun("rm -f " + m[1])
		r.accepted = true
	} else if files := inDoubt.FindString(p.What); files != "" {
		r.export("dorisgo wal export " + files)
		r.mustRun("rm -f " + files)
	} else if m := orphansCure.FindStringSubmatch(p.Cure); m != nil {
		r.export(m[1])
		r.run(m[2] + " --accept-loss")
	}
}

// export notes the ids in the rows that a command prints.
func (r *rescue) export(command string) {
	r.Helper()
	_, out := r.run(command)
	for line := range strings.Lines(out) {
		first, _, _ := strings.Cut(line, ",")
		if id, err := strconv.Atoi(strings.Trim(first, `"`)); err == nil {
			r.exported[id] = true
		}
	}
}

// Run implements admin.Runner.
func (r *rescue) Run(ctx context.Context, stmt string) (*client.Result, error) {
	return client.Run(ctx, r.db.conn, stmt)
}

// settle follows the status until all is well, each table can be read, and no more is lost than was
// damaged. That takes time: WALs are replayed, and the status learns of files and orphans by heartbeats.
func (r *rescue) settle() {
	r.Helper()
	eventually(r, convergeTime, "the node is in service", func() (bool, string) {
		wals := slices.DeleteFunc(append(r.node.wals(r), r.node.quarantined(r)...), func(file string) bool { return path.Ext(file) == ".empty" })
		readErr := r.read()
		status, err := admin.Look(r.Context(), r)
		if err != nil {
			return false, err.Error()
		}
		err = errors.Join(readErr, r.checkLoss())
		for _, p := range status.Problems {
			r.cure(p)
		}
		return err == nil && status.Healthy && len(wals) == 0, fmt.Sprintf("%v, WALs %v, problems %q", err, wals, status.Problems)
	})
}

// read reads all tables and sets lost. No answer may have a foreign row or a row twice, nor lack
// visible rows whose loss nobody has accepted.
func (r *rescue) read() error {
	r.Helper()
	var errs []error
	tables := map[string][]rowBatch{}
	for _, b := range r.batches {
		tables[b.table] = append(tables[b.table], b)
	}
	r.lost = nil
	for _, table := range slices.Sorted(maps.Keys(tables)) {
		rows, err := r.db.try("SELECT id FROM db." + table)
		if err != nil && !unknownTable(err) {
			errs = append(errs, err)
			continue
		}
		found := map[int]bool{}
		for _, row := range rows {
			found[int(number(r, row[0]))] = true
		}
		own := 0
		for _, b := range tables[table] {
			had := own
			for id := b.first; id < b.first+b.count; id++ {
				if found[id] {
					own++
				}
			}
			if own-had == b.count {
				continue
			}
			r.lost = append(r.lost, b)
			if !r.accepted && !b.inWAL() {
				r.Fatalf("a query succeeds with %d rows of %+v", own-had, b)
			}
		}
		if own != len(rows) {
			r.Fatalf("table %s has %d rows that are not its own, or are doubled", table, len(rows)-own)
		}
	}
	return errors.Join(errs...)
}

func unknownTable(err error) bool {
	e, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && (e.Number == 1049 || e.Number == 1051 || e.Number == 1146)
}

// checkLoss compares what the last reading lacked with what was damaged.
func (r *rescue) checkLoss() error {
	if len(r.lost) > 0 && !r.accepted {
		return fmt.Errorf("nothing has reported the loss of %+v", r.lost)
	}
	for _, b := range r.lost {
		saved := r.exported[b.first] && r.exported[b.first+b.count-1]
		if !saved && (!slices.Contains(r.filled.batches, b) || !r.filled.mayCost(r.damage, b)) {
			return fmt.Errorf("%+v is lost, although the damage has not touched it", b)
		}
	}
	if len(r.lost) > 1 && !r.lost[0].inWAL() && strings.HasSuffix(r.damage.path, ".parquet") {
		return fmt.Errorf("one file has cost several loads: %+v", r.lost)
	}
	return nil
}

// write gives rows to a new table and to all old ones, and looks at what is derived from their rows.
func (r *rescue) write() {
	r.Helper()
	r.db.run("CREATE DATABASE IF NOT EXISTS db")
	r.db.run(createSweptTable("fresh", "DUPLICATE"))
	if rows := r.db.run("SELECT id FROM db.fresh"); len(rows) > 0 {
		r.Fatalf("a new table has the rows %v", rows)
	}
	if table := r.filled.tables["be/storage/data/"+r.db.column("SHOW TABLETS FROM db.fresh", "TabletId")]; table != "" {
		r.Errorf("a new table has the tablet id of table %s", table)
	}
	tables := r.db.columnOf("SHOW TABLES FROM db", "Tables_in_db")
	// Each key is looked up in the key index, which would otherwise keep its damage to itself.
	for _, b := range r.filled.batches {
		if b.table == "uniq" && !slices.Contains(r.lost, b) {
			r.insist(b.insert())
		}
	}
	for i, table := range tables {
		if table == "counts" {
			r.insist("SELECT sum(n) FROM db.counts")
			if view, rows := r.db.value("SELECT coalesce(sum(n), 0) FROM db.counts"), r.db.value("SELECT count(id) FROM db.dup"); view != rows {
				r.Errorf("the view counts %s of %s rows", view, rows)
			}
			continue
		}
		b := rowBatch{table: table, first: 10 * (1 + i), count: 3}
		r.insist(b.insert())
		r.batches = append(r.batches, b)
		if n := r.insist(fmt.Sprintf("SELECT count(*) FROM db.%s WHERE id < 10000", table)); n[0][0] != "3" {
			r.Errorf("table %s shows %s of the 3 rows that it has just taken", table, n[0][0])
		}
	}
}

// insist runs a statement that may be the first to meet the damage, and then repeats it once the node is in service.
func (r *rescue) insist(stmt string) [][]string {
	r.Helper()
	rows, err := r.db.try(stmt)
	if err == nil {
		return rows
	}
	r.Logf("%s: %s", short(stmt), err)
	r.settle()
	return r.db.run(stmt)
}
