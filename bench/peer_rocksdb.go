package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

var rocksDB = &Peer{
	Name: "rocksdb", title: "RocksDB", program: "db_bench", does: inserts, syncs: true, measure: measureRocksDB,
	note: "runs inside db_bench, without a network, on random keys and values of a row's size.",
}

var (
	rocksDBTotals  = regexp.MustCompile(`fillrandom .* ([\d.]+ seconds \d+) operations`)
	rocksDBVersion = regexp.MustCompile(`RocksDB: +version (\S+)`)
)

// measureRocksDB writes as many bytes for a key as a row has in CSV: db_bench takes no rows of ours.
func measureRocksDB(ctx context.Context, program string, c Ingest, o Options, r *Result) (err error) {
	dir, err := os.MkdirTemp("", "dorisgo-bench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	const sample, key = 1000, 16
	w := writer{source: NewGenerator(c.Table, o.Seed), format: CSV}
	steps := "fillrandom"
	if o.IdleWait > 0 {
		steps += ",flush,waitforcompaction"
	}
	ctx, cancel := context.WithTimeout(ctx, o.Duration+o.IdleWait+o.Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, "--benchmarks="+steps, "--db="+dir, "--sync=1", "--num=100000000",
		fmt.Sprint("--threads=", c.Connections), fmt.Sprint("--batch_size=", c.Rows), fmt.Sprint("--seed=", o.Seed),
		fmt.Sprint("--key_size=", key), fmt.Sprint("--value_size=", len(w.appendRows(nil, sample))/sample-key),
		fmt.Sprint("--duration=", int(math.Ceil(o.Duration.Seconds()))), "--ops_between_duration_checks=10", "--progress_reports=0")
	var printed bytes.Buffer
	cmd.Stdout, cmd.Stderr = &printed, &printed
	start := time.Now()
	if err := cmd.Start(); err != nil {
		return err
	}
	memory := startSampler(ctx, func() gauges { return gauges{rss: rssOf(cmd.Process.Pid)} })
	err = cmd.Wait()
	memory.finish(r)
	out := printed.Bytes()
	if err != nil {
		return fmt.Errorf("db_bench: %w: %s", errors.Join(err, ctx.Err()), out[max(0, len(out)-2000):])
	}
	elapsed, err := parseRocksDB(out, r)
	if err != nil {
		return err
	}
	r.Start, r.End, r.Connections = start.UnixMilli(), start.Add(elapsed).UnixMilli(), c.Connections
	r.charge(cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime())
	r.unchecked = true
	size, err := DirBytes(dir, ".sst")
	if o.IdleWait > 0 { // otherwise rows are still in the log
		r.DiskBytes = per(float64(size), r.Count)
	}
	return err
}

func parseRocksDB(out []byte, r *Result) (time.Duration, error) {
	m := rocksDBTotals.FindSubmatch(out)
	if m == nil {
		return 0, fmt.Errorf("db_bench printed no totals; it may be too old: %s", out[max(0, len(out)-2000):])
	}
	var seconds float64
	if _, err := fmt.Sscanf(string(m[1]), "%f seconds %d", &seconds, &r.Count); err != nil {
		return 0, fmt.Errorf("db_bench printed %s: %w", m[0], err)
	}
	r.Rate = float64(r.Count) / seconds
	r.VisibleRate = r.Rate
	if m := rocksDBVersion.FindSubmatch(out); m != nil {
		r.Version = string(m[1])
	}
	return time.Duration(seconds * float64(time.Second)), nil
}

// DirBytes adds up the files below a directory whose names end in a suffix.
func DirBytes(dir, suffix string) (size int64, err error) {
	err = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || !strings.HasSuffix(path, suffix) {
			return err
		}
		info, err := e.Info()
		if err == nil {
			size += info.Size()
		}
		return err
	})
	return size, err
}
