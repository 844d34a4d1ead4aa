package testcluster

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"dorisgo/be"
	"dorisgo/fe"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// marker is a value that neither Snappy nor the encodings of Parquet shorten, apart from a prefix that it may share with its neighbour.
func marker(name string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(name)))[:40] }

// decodedFiles returns all files below a directory, each followed by the contents of its Zstandard frames.
func decodedFiles(t *testing.T, dir string) map[string][]byte {
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	must(t, err)
	defer decoder.Close()
	magic, files := []byte{0x28, 0xb5, 0x2f, 0xfd}, map[string][]byte{}
	must(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		var data []byte
		if err == nil && entry.Type().IsRegular() {
			data, err = os.ReadFile(path)
		}
		all := bytes.NewBuffer(slices.Clone(data))
		for _, frame := range bytes.Split(data, magic)[1:] {
			must(t, decoder.Reset(bytes.NewReader(slices.Concat(magic, frame))))
			_, _ = io.Copy(all, decoder) // it fails at what follows the frame
		}
		files[strings.TrimPrefix(path, dir)] = all.Bytes()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}))
	return files
}

func filesWith(files map[string][]byte, value string) (paths []string) {
	for path, data := range files {
		if bytes.Contains(data, []byte(value[8:])) {
			paths = append(paths, path)
		}
	}
	return paths
}

// purgeCases each store $old and $kept in a table (k, v), and then delete or replace $old.
var purgeCases = []struct{ name, table, rows, change string }{
	{"predicate", "(k VARCHAR(50), v STRING)", "('a', $old), ('b', $kept)", "DELETE FROM $t WHERE v = $old"},
	{"query", "(k VARCHAR(50), v STRING)", "('a', $old), ('b', $kept)", "DELETE FROM $t WHERE k LIKE 'a' OR k = 'z'"},
	{"variant", "(k VARCHAR(50), v VARIANT)", "('a', json_object('mail', $old)), ('a', json_object('mail', $kept))", "DELETE FROM $t WHERE v['mail'] = $old"},
	{"deleted", "(k VARCHAR(50), v STRING) UNIQUE KEY(k)", "('a', $old), ('b', $kept)", "DELETE FROM $t WHERE k = 'a'"},
	{"key", "(k VARCHAR(50), v STRING) UNIQUE KEY(k)", "($old, 'a'), ($kept, 'b')", "DELETE FROM $t WHERE k = $old"},
	{"replaced", `(k VARCHAR(50), v STRING) UNIQUE KEY(k) $buckets, "store_row_column" = "true")`, "('a', $old), ('b', $kept)", "INSERT INTO $t VALUES ('a', 'new')"},
	{"aggregated", "(k VARCHAR(50), v STRING REPLACE) AGGREGATE KEY(k)", "('a', $old), ('b', $kept)", "INSERT INTO $t VALUES ('a', 'new')"},
	{"sets", "(k VARCHAR(50), v STRING REPLACE, u BITMAP BITMAP_UNION DEFAULT BITMAP_EMPTY) AGGREGATE KEY(k)", "('a', $old), ('b', $kept)", "INSERT INTO $t (k, v) VALUES ('a', 'new')"},
	{"aggregated_key", "(k VARCHAR(50), v STRING MAX) AGGREGATE KEY(k)", "($old, 'a'), ($kept, 'b')", "DELETE FROM $t WHERE k = $old"},
	{"truncated", "(k VARCHAR(50), v STRING) UNIQUE KEY(k)", "($old, 'a')", "TRUNCATE TABLE $t\nINSERT INTO $t VALUES ($kept, 'b')"},
	{"temporary", "(k VARCHAR(50), d INT NOT NULL DEFAULT 1, v STRING) UNIQUE KEY(k, d) PARTITION BY RANGE(d) (PARTITION p VALUES LESS THAN (2))", "('b', $kept)",
		"ALTER TABLE $t ADD TEMPORARY PARTITION tp VALUES LESS THAN (2)\nINSERT INTO $t TEMPORARY PARTITION (tp) VALUES ('a', 1, $old), ('b', 1, $kept)\n" +
			"INSERT INTO $t TEMPORARY PARTITION (tp) VALUES ('a', 1, 'new')"},
}

// Each case has a small table, whose rows and index are in Pebble, and a large one, which has files and runs.
func TestDeletedValuesLeaveTheDisks(t *testing.T) {
	t.Parallel()
	for _, urgent := range []bool{true, false} {
		t.Run(fmt.Sprint("urgent=", urgent), func(t *testing.T) {
			t.Parallel()
			frontend := t.TempDir()
			dir := filepath.Dir(frontend) // it has all temporary directories of the test
			c := startWith(t, Options{
				Frontends: 1, Backends: 2,
				TuneFrontend: func(cfg *fe.Config) { cfg.Raft.InMemory, cfg.Raft.Dir = false, frontend },
				TuneBackend: func(cfg *be.Config) {
					cfg.EagerSummaries, cfg.Storage.InlineLimitBytes = true, 16<<10
					cfg.Storage.CompactMaxBytes = 16 << 10 // no ordinary compaction takes a large table
					if !urgent {
						cfg.Storage.StaleSweep = time.Second
					}
				},
			})
			s := connect(t, c, 0)
			s.script("CREATE DATABASE d\nUSE d\nSET read_own_writes = all")
			var tables, changes []string
			for _, tc := range purgeCases {
				for _, size := range []string{"small", "large"} {
					name, definition := tc.name+"_"+size, tc.table
					if !strings.Contains(definition, "$buckets") {
						definition += " $buckets)"
					}
					expand := strings.NewReplacer("$t", name, "$old", "'"+marker(name)+"'", "$kept", "'"+marker(name+" kept")+"'",
						"$buckets", `DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("replication_num" = "2", "group_commit_mode" = "async_mode"`).Replace
					rows := tc.rows
					for i := 0; size == "large" && i < 3000; i++ {
						rows += fmt.Sprintf(", ('other %d', '%d')", i, i%2)
					}
					s.exec(expand("CREATE TABLE $t " + definition))
					s.exec(expand("INSERT INTO $t (k, v) VALUES " + rows))
					tables, changes = append(tables, name), append(changes, expand(tc.change))
					_, err := s.rows("SELECT count(*) FROM " + name)
					must(t, err)
				}
			}
			s.exec("CREATE MATERIALIZED VIEW by_value AS SELECT v, count(*) AS n FROM predicate_large GROUP BY v")
			wantIn := func(folder, table string) {
				if !poll(t, time.Minute, func() bool {
					return slices.ContainsFunc(filesWith(decodedFiles(t, dir), marker(table)), func(path string) bool { return strings.Contains(path, folder) })
				}) {
					t.Fatalf("the search does not find the value of %s in %s", table, folder)
				}
			}
			wantIn("/summaries/", "predicate_large")
			wantIn(".parquet", "variant_large")
			wantIn(".keys", "replaced_large")
			wantIn("/meta/", "key_small")
			if urgent { // otherwise pins and the trash expire by themselves
				for _, table := range []string{"deleted_small", "deleted_large"} {
					_, err := c.FEs[0].Node.Exec.Dispatch.PinFiles(t.Context(), "root", c.table(t, "d", table).ID)
					must(t, err)
					wantIn("/derived/", table)
				}
				moved := fmt.Sprintf("%d-replica-%d", time.Now().UnixMilli(), c.table(t, "d", "key_large").Partitions[0].Tablets[0].ID)
				must(t, os.WriteFile(filepath.Join(c.BEs[0].Roots[0], "trash", moved), []byte(marker("key_large")), 0o600))
			}
			for i, change := range changes {
				s.script(change)
				_, err := s.rows("SELECT count(*) FROM " + tables[i])
				must(t, err)
			}
			if !poll(t, time.Minute, func() bool { return filesWith(decodedFiles(t, dir), marker("truncated_large")) == nil }) {
				t.Fatal("the backends do not drop a truncated partition")
			}

			if urgent {
				errs := make(chan error)
				for _, table := range tables {
					own := connect(t, c, 0)
					go func() { errs <- own.try("ADMIN COMPACT TABLE d." + table) }()
				}
				for range tables {
					must(t, <-errs)
				}
			} else {
				c.purgeAll(t)
			}
			files := decodedFiles(t, dir)
			for _, table := range tables {
				if paths := filesWith(files, marker(table)); paths != nil {
					t.Errorf("the old value of %s is still in %v", table, paths)
				}
				if filesWith(files, marker(table+" kept")) == nil {
					t.Errorf("the search does not find the live value of %s", table)
				}
				s.want(fmt.Sprintf("SELECT count(*) FROM %s WHERE concat(k, v) LIKE '%%%s%%'", table, marker(table+" kept")), "1")
			}
		})
	}
}

// Nothing is written after the deletes. The small table has its index in Pebble, and the large one in runs.
func TestADeletedKeyLeavesAQuietTableWithASequenceColumn(t *testing.T) {
	t.Parallel()
	c := startWith(t, Options{Frontends: 1, Backends: 1, TuneBackend: func(cfg *be.Config) {
		cfg.Storage.InlineLimitBytes, cfg.Storage.StaleSweep = 16<<10, time.Second
	}})
	s := connect(t, c, 0)
	s.script("CREATE DATABASE d\nUSE d")
	for table, others := range map[string]int{"small": 1, "large": 3000, "replaced": 1} {
		rows := fmt.Sprintf("('%s', 2)", marker(table))
		for i := range others {
			rows += fmt.Sprintf(", ('other %d', 2)", i)
		}
		s.exec("CREATE TABLE " + table + ` (k VARCHAR(50), v INT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1
			PROPERTIES ("replication_num" = "1", "function_column.sequence_col" = "v")`)
		s.exec("INSERT INTO " + table + " VALUES " + rows)
	}
	deleted := []string{"small", "large"}
	for _, table := range deleted {
		s.exec(fmt.Sprintf("DELETE FROM %s WHERE k = '%s'", table, marker(table)))
	}
	s.exec("UPDATE replaced SET v = 3 WHERE k = 'other 0'")
	var compactions sync.WaitGroup
	for table, kept := range map[string]bool{"small": true, "large": true, "replaced": false} {
		own := connect(t, c, 0)
		compactions.Go(func() {
			err := own.try("ADMIN COMPACT TABLE d." + table)
			if kept != (err != nil) || kept && !strings.Contains(err.Error(), "still has the keys of its recent deletes") {
				t.Errorf("the compaction of %s returns %v", table, err)
			}
		})
	}
	compactions.Wait()
	for _, table := range deleted {
		s.exec(fmt.Sprintf("INSERT INTO %s VALUES ('%s', 1)", table, marker(table)))
		s.want("SELECT count(*) FROM "+table+" WHERE v = 1", "0")
		if filesWith(decodedFiles(t, c.BEs[0].Roots[0]), marker(table)) == nil {
			t.Errorf("the search does not find the key of %s", table)
		}
	}

	leader := c.FEs[0].Node.Raft
	for range 2 {
		_, err := leader.Propose(t.Context(), &meta.Tick{DeltaMs: txn.DeleteKeepMs, Term: leader.Term()})
		must(t, err)
	}
	c.purgeAll(t)
	files := decodedFiles(t, c.BEs[0].Roots[0])
	for _, table := range deleted {
		if paths := filesWith(files, marker(table)); paths != nil {
			t.Errorf("the key of %s is still in %v", table, paths)
		}
	}
	s.exec("ADMIN COMPACT TABLE large")
}

// purgeAll does what the leader does every few days.
func (c *Cluster) purgeAll(t *testing.T) {
	purger := c.FEs[0].Node.Admin.Purger
	var backends []*meta.Backend
	purger.View(func(st *meta.State) { backends = st.LiveBackends() })
	must(t, errors.Join(purger.All(t.Context(), backends)...))
}

// The WAL of a dead backend has an older row of a key that is deleted meanwhile.
func TestAPurgeKeepsTheDeletesThatAWALNeeds(t *testing.T) {
	t.Parallel()
	c := startWith(t, Options{Frontends: 1, Backends: 3, Faults: true, TuneBackend: func(cfg *be.Config) { cfg.Storage.StaleSweep = -1 }})
	s := connect(t, c, 0)
	created(s, "d", "k INT", `UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1
		PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "3600000", "group_commit_wal_replicas" = "1")`)
	s.exec("INSERT INTO t VALUES (1)")
	c.awaitHealthy(t, "t", 3)
	s.exec("SET group_commit = async_mode")
	holder := c.holder(t, "d", s.insert("INSERT INTO t VALUES (2), (3)").label)
	dead := slices.IndexFunc(c.BEs, func(b *Backend) bool { return b.Node.ID == holder })
	c.KillBackend(dead)
	s.exec("SET group_commit = off_mode")
	if !poll(t, time.Minute, func() bool { return s.try("INSERT INTO t (k, __DORIS_DELETE_SIGN__) VALUES (2, 1)") == nil }) {
		t.Fatal("the delete does not pass the group")
	}
	c.awaitMoves(t, "the backend counts as dead", func(st *meta.State) bool { return !st.IsAlive(holder) })
	c.purgeAll(t)
	s.refused("ADMIN COMPACT TABLE t", "is not alive")
	must(t, c.StartBackend(t.Context(), dead))
	s.eventually(time.Minute, "SELECT k FROM t ORDER BY k", "1", "3")
	c.awaitHealthy(t, "t", 3)
	c.sameRows(t, "t", 2)
}
