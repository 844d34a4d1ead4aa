package sim

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/meta"
)

// defineMarks adds a column that only partial updates write. It is the table's only DOUBLE.
func defineMarks(d *drawnTable, _ *rand.Rand) { d.values += ", mark DOUBLE" }

// markKeys sends several partial updates at once, so that they share a draft. They may not insert, and
// some name keys that are gone. The model's other checks see whether the omitted columns stay.
func markKeys(ctx context.Context, a actor) {
	d := a.table
	var sent sync.WaitGroup
	drafts := make([]int64, 4)
	for i := range drafts {
		c := &change{what: a.feature, marks: d.oldKeys(a.rng)}
		l := &load{mode: ungroup, stream: a.rng.IntN(3) == 0, token: a.rng.IntN(8) == 0, into: d.name, newKeys: "ERROR", columns: "day, k, part, mark"}
		sent.Go(func() {
			cl, release := d.takeMarker()
			defer release()
			d.model.begin(c)
			for _, fields := range rowsOf(c.marks, c.id) {
				l.data = append(l.data, fields[:4])
			}
			cl.deliver(ctx, l)
			d.end(c, l.acked, l.inDoubt, fmt.Sprint(l, " ", c.marks))
			if l.acked {
				drafts[i] = cl.draftOf(l)
			}
		})
	}
	sent.Wait()
	drafts = slices.DeleteFunc(drafts, func(id int64) bool { return id == 0 })
	if len(counted(drafts)) < len(drafts) {
		d.c.note(d.name, "partial updates have shared a draft")
	}
}

// draftOf returns the id of the draft that has committed the client's last load, or 0.
func (cl *client) draftOf(l *load) (draft int64) {
	id := cl.streamed.TxnID
	if !l.stream {
		last, _ := cl.query("SHOW LAST INSERT")
		id, _ = strconv.ParseInt(last["TransactionId"], 10, 64) // 0 is no transaction
	}
	cl.c.view(func(st *meta.State) {
		if t := st.Txn(id); t != nil {
			draft = t.DraftID
		}
	})
	return draft
}

// takeMarker returns a client that nobody else uses until release.
func (d *drawnTable) takeMarker() (cl *client, release func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.markers) == 0 {
		d.markers = append(d.markers, d.c.client())
	}
	cl, d.markers = d.markers[0], d.markers[1:]
	cl.database = d.name
	return cl, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.markers = append(d.markers, cl)
	}
}

// checkMarks wants each row to have the mark of a partial update that may have come after the row's write and after
// all other updates, or none if the write may have come last.
func (m *model) checkMarks(rows []storedRow, report reporter) {
	byID, updates := map[int64]*change{}, map[key][]*change{}
	for _, c := range m.changes {
		byID[c.id] = c
		for _, k := range c.marks {
			updates[k] = append(updates[k], c)
		}
	}
	for _, r := range rows {
		last := byID[r.by]
		if last == nil {
			continue // check reports that
		}
		if r.mark != 0 {
			update := byID[r.mark]
			if !slices.Contains(updates[r.key], update) || update.refused || update.ended < last.id {
				report("key %d of %s from change %d should not have the mark %d", r.k, r.day, r.by, r.mark)
				continue
			}
			last = update
		}
		for _, later := range updates[r.key] {
			if later.acked && later.id > max(last.ended, byID[r.by].ended) {
				report("key %d of %s from change %d has the mark %d, and lacks the later update %d", r.k, r.day, r.by, r.mark, later.id)
			}
		}
	}
}

// profiles is a UNIQUE KEY table for partial updates, which has the keys 1 to 3 at first.
type profiles struct {
	*squad
	name string
}

func (s *squad) createProfiles(name, columnB, properties string) profiles {
	s.pilot.mustExec(fmt.Sprintf("CREATE TABLE d.%s (k BIGINT NOT NULL, seq BIGINT, a BIGINT, b %s) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) %s%s)",
		name, columnB, s.c.tableProperties(), properties))
	s.pilot.mustExec(fmt.Sprintf("INSERT INTO d.%s VALUES (1, 5, 0, 0), (2, 5, 0, 0), (3, 5, 0, 0), (99, 5, 0, 0)", name))
	return profiles{s, name}
}

// update is a partial update of one row, such as "k=1 a=2".
func (p profiles) update(row string) load {
	l := load{mode: ungroup, into: p.name, newKeys: "APPEND", data: [][]any{nil}}
	var names []string
	for field := range strings.FieldsSeq(row) {
		name, text, _ := strings.Cut(field, "=")
		names = append(names, strings.Replace(name, "delete", "__DORIS_DELETE_SIGN__", 1))
		l.data[0] = append(l.data[0], sqlCall(text))
	}
	l.columns = strings.Join(names, ", ")
	return l
}

// launch has some updates wait for one draft, in their order. Every third one is a Stream Load.
func (p profiles) launch(rows []string, changes ...func(int, *load)) *flight {
	s := &squad{c: p.c, pilot: p.pilot, clients: p.clients[:len(rows)]}
	return s.launch(p.name, p.update("k=99 a=0"), append(changes, func(i int, l *load) {
		own := p.update(rows[i])
		l.columns, l.data = own.columns, own.data
		time.Sleep(6 * time.Millisecond)
	})...)
}

// want compares the rows of the keys from 1 on, each as "seq a b" and the other columns.
func (p profiles) want(rows []string, more ...string) {
	p.c.t.Helper()
	for i, want := range rows {
		row, err := p.pilot.query(fmt.Sprintf("SELECT * FROM d.%s WHERE k = %d", p.name, i+1))
		var got []string
		for _, column := range append([]string{"seq", "a", "b"}, more...) {
			if text, found := row[column]; found {
				got = append(got, cmp.Or(text, "NULL"))
			}
		}
		if err != nil || strings.Join(got, " ") != want {
			p.c.problem("key %d of %s has %q (%v), want %q", i+1, p.name, got, err, want)
		}
	}
}

func TestPartialUpdatesShareDrafts(t *testing.T) {
	s := looping
	s.beKeys = []string{"max_row_bytes=1048576"}
	simulate(t, s, func(c *cluster) {
		s := c.squad(6)
		for _, scenario := range []func(*squad){updateOneKey, missAKey, filterAKey, outgrowARow, followAsyncRows, besideAsyncRows} {
			scenario(s)
		}
	})
}

const bySequence = `, "function_column.sequence_col" = "seq"`

// Members write the same keys, and some delete them. They have the effect of separate transactions, also if the draft fails.
func updateOneKey(s *squad) {
	rows := []string{"k=1 a=1", "k=2 delete=1", "k=1 b=2", "k=2 a=3", "k=1 seq=4 a=4", "k=3 delete=1"}
	for i, tc := range []struct {
		properties string
		want       []string
	}{
		{"", []string{"4 4 2", "NULL 3 7", ""}},
		{bySequence, []string{"5 1 2", "5 3 7", ""}},
		{bySequence + `, "store_row_column" = "true"`, []string{"5 1 2", "5 3 7", ""}},
	} {
		p := s.createProfiles(fmt.Sprint("one_key", i), `BIGINT DEFAULT "7"`, tc.properties)
		p.launch(rows).wantShared()
		p.want(tc.want)

		// This draft is refused. Its members then commit in any order.
		f := p.launch([]string{"k=1 a=8", "k=2 delete=1", "k=1 b=9"})
		f.delay(commitRequest, time.Second)
		s.c.client().mustExec(fmt.Sprintf(`ALTER TABLE d.%s ADD COLUMN c INT DEFAULT "6"`, p.name))
		f.wantBegun()

		p.launch([]string{"k=1 seq=6", "k=3 seq=6 c=1", "k=3 a=2"}).wantShared()
		p.want([]string{"6 8 9 6", "", "6 2 7 1"}, "c")
	}
}

// A member that may not insert its key fails alone.
func missAKey(s *squad) {
	p := s.createProfiles("required", "BIGINT NOT NULL", "")
	f := p.launch([]string{"k=4 a=1", "k=5 a=2 b=2", "k=6 a=3", "k=1 a=4", "k=7 a=5 b=5", "k=2 a=6"}, func(i int, l *load) {
		if i == 1 {
			l.newKeys = "ERROR"
		}
	})
	f.wantAnswers(3, "ok")
	f.wantVersions(1)
	for i, text := range []string{"should have default value", "Can't append new rows", "too many filtered rows"} {
		if !refused(f.errs[i]) || !strings.Contains(describe(f.errs[i]), text) {
			f.problem("%s is %s", f.loads[i], describe(f.errs[i]))
		}
	}
	for i := 3; i < len(f.loads); i++ {
		id, label := f.answer(i)
		if row, err := s.pilot.query(fmt.Sprint("SHOW TRANSACTION FROM d WHERE id = ", id)); row["Label"] != label {
			f.problem("transaction %d should have the label %s: %v, %v", id, label, row, err)
		}
	}
	p.want([]string{"5 4 0", "5 6 0", "5 0 0", "", "", "", "NULL 5 5"})
}

// A Stream Load that has left a draft still counts the rows that it filters.
func filterAKey(s *squad) {
	p := s.createProfiles("filtered", "BIGINT NOT NULL", "")
	l := p.update("k=1 a=1")
	l.stream, l.headers = true, map[string]string{"max_filter_ratio": "0.5"}
	l.data = append(l.data, []any{4, 1})
	s.pilot.mustSend(&l)
	s.c.view(func(st *meta.State) {
		if t := st.Txn(s.pilot.streamed.TxnID); t.LoadedRows != 1 || t.FilteredRows != 1 {
			s.c.problem("a load with one new key has loaded %d rows, and filtered %d", t.LoadedRows, t.FilteredRows)
		}
	})
	p.want([]string{"5 1 0", "5 0 0", "5 0 0", ""})
}

// Two members fit into a row alone, but not together.
func outgrowARow(s *squad) {
	p := s.createProfiles("large", "BIGINT", "")
	s.pilot.mustExec("ALTER TABLE d.large ADD COLUMN (x STRING, y STRING)")
	large := strconv.Quote(strings.Repeat("v", 600<<10))
	f := p.launch([]string{"k=1 x=" + large, "k=1 y=" + large, "k=1 a=1"})
	f.wantVersions(1)
	if f.errs[0] != nil || !strings.Contains(describe(f.errs[1]), "max_row_bytes") || f.errs[2] != nil {
		f.problem("the errors are %v", f.errs)
	}
	p.want([]string{"5 1 0 NULL"}, "y")
}

// A draft builds on the acknowledged rows, although in a table with a sequence column no commit waits for them.
func followAsyncRows(s *squad) {
	for i, properties := range []string{"", bySequence} {
		p := s.createProfiles(fmt.Sprint("follows", i), "BIGINT", properties)
		s.pilot.mustExec(fmt.Sprintf(`ALTER TABLE d.%s SET ("group_commit_interval_ms" = "3000")`, p.name))
		time.Sleep(time.Second)
		s.pilot.mustSend(&load{mode: async, into: p.name, columns: "k, seq, a, b", data: [][]any{{1, 6, 1, 1}}})
		if versions := s.flood(p.update("k=1 a=2"), 1); versions > 3 { // the group's, and those of at most two drafts
			s.c.problem("behind an async group, %d partial updates took %d versions", len(s.clients), versions)
		}
		time.Sleep(4 * time.Second)
		p.want([]string{"6 2 1"})
	}
}

func besideAsyncRows(s *squad) {
	const rounds = 5
	p := s.createProfiles("beside", "BIGINT", "")
	s.pilot.mustExec(`ALTER TABLE d.beside SET ("group_commit_interval_ms" = "auto")`)
	var done atomic.Bool
	var writer sync.WaitGroup
	writer.Go(func() {
		for cl := s.c.client(); !done.Load(); time.Sleep(5 * time.Millisecond) {
			cl.mustSend(&load{mode: async, into: p.name, columns: "k, seq, a, b", data: [][]any{{9, 6, 1, 1}}})
		}
	})
	time.Sleep(100 * time.Millisecond)
	s.flood(p.update("k=1 a=2"), rounds)
	done.Store(true)
	writer.Wait()
	alone := 0
	s.c.view(func(st *meta.State) {
		for _, t := range st.Txns(st.DatabaseByName("d").ID) {
			if st.Table(t.TableID) != nil && st.Table(t.TableID).Name == p.name && t.Group == nil && t.DraftID == 0 {
				alone++
			}
		}
	})
	if alone > len(s.clients) {
		s.c.problem("beside async rows, %d of %d partial updates shared no commit", alone, rounds*len(s.clients))
	}
}

// An async load is acknowledged while a partial update runs, and its only WAL goes down. The update must not bring the old values back.
func TestAPartialUpdateWaitsForALaterGroup(t *testing.T) {
	simulate(t, oneCopy, func(c *cluster) {
		s := c.squad(1)
		p := s.createProfiles("passed", "BIGINT", "")
		writeWhole := func(b int) (origin *node) {
			logged := c.before(1, event{kind: walSync}, func(*op) {})
			s.pilot.mustSend(&load{mode: async, into: p.name, columns: "k, seq, a, b", data: [][]any{{1, 5, 0, b}}})
			return logged.wait().node
		}
		origin := writeWhole(1)
		update := p.update("k=1 a=2")
		update.stream, update.lasts = true, time.Second
		update.at = c.otherBackend(origin)
		var sent sync.WaitGroup
		sent.Go(func() {
			if err := s.clients[0].send(&update); !refused(err) || !strings.Contains(err.Error(), "that backend is down") {
				c.problem("the update is %s", describe(err))
			}
		})
		time.Sleep(update.lasts / 2)
		writeWhole(3).kill()
		sent.Wait()
		c.heal()
		c.until(time.Minute, "the group is replayed", func() bool {
			row, _ := s.pilot.query("SELECT b FROM d.passed WHERE k = 1")
			return row["b"] == "3"
		})
	})
}
