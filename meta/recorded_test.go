package meta

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"pgregory.net/rapid"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
	"dorisgo/test/effort"
)

var record = flag.Bool("record", false, "record logs at the newest feature level, unless a release has it")

// releasedLevel is the newest feature level that a release has.
const releasedLevel = 7

// A file of recorded logs is compressed; each log is the number of its entries, these
// with their lengths, and the hash of what they came to.

// outcome applies a log and hashes its answers and the state that it leads to.
func outcome(t *testing.T, log [][]byte) []byte {
	t.Helper()
	s, h := New(), sha256.New()
	for i, data := range log {
		commands, err := DecodeEntry(data)
		if err != nil {
			t.Fatalf("entry %d: %v", i, err)
		}
		for _, c := range commands {
			res, err := s.Apply(uint64(i)+1, c)
			answer, encErr := EncodeResult(res)
			if encErr != nil {
				t.Fatal(encErr)
			}
			h.Write(answer)
			fmt.Fprint(h, err != nil, doriserr.KindOf(err))
			if res.Next != nil { // EncodeResult leaves it out
				fmt.Fprint(h, res.Next.ID)
			}
		}
	}
	sum, err := s.Snapshot().Hash()
	if err != nil {
		t.Fatal(err)
	}
	h.Write(sum[:])
	return h.Sum(nil)
}

// TestRecordedLogs: this build answers each recorded log as the build did that recorded it,
// and comes to the same state.
func TestRecordedLogs(t *testing.T) {
	if *record {
		recordLogs(t)
	}
	for level := uint32(1); level <= FeatureLevel; level++ {
		path := filepath.Join("testdata", fmt.Sprintf("logs-level%d.gz", level))
		logs := readLogs(t, path)
		if len(logs) == 0 {
			t.Errorf("%s has no logs", path)
		}
		if effort.Below(effort.Broad) {
			logs = logs[:(len(logs)+7)/8]
		}
		for i, l := range logs {
			if !bytes.Equal(outcome(t, l.commands), l.outcome) {
				t.Errorf(`log %d of %s has another outcome: Apply decides otherwise than a build that may run beside this one.
Keep the old way for levels up to %d, which are released (level.go, rules.go). Record a later one again:
go test ./meta -run TestRecordedLogs -record`, i, path, releasedLevel)
				break
			}
		}
	}
}

type recordedLog struct {
	commands [][]byte
	outcome  []byte
}

func readLogs(t *testing.T, path string) (logs []recordedLog) {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	r := bufio.NewReader(z)
	read := func(n uint64) []byte {
		b := make([]byte, n)
		if _, err := io.ReadFull(r, b); err != nil {
			t.Fatal(err)
		}
		return b
	}
	for {
		n, err := binary.ReadUvarint(r)
		if errors.Is(err, io.EOF) {
			return logs
		}
		if err != nil {
			t.Fatal(err)
		}
		var l recordedLog
		for range n {
			size, err := binary.ReadUvarint(r)
			if err != nil {
				t.Fatal(err)
			}
			l.commands = append(l.commands, read(size))
		}
		l.outcome = read(sha256.Size)
		logs = append(logs, l)
	}
}

// recordLogs writes what the model tests send in some runs, and some walks through the catalog.
func recordLogs(t *testing.T) {
	if FeatureLevel <= releasedLevel {
		t.Fatalf("level %d is released and its logs are frozen: raise FeatureLevel", FeatureLevel)
	}
	var out bytes.Buffer
	z := gzip.NewWriter(&out)
	runs := rapid.Custom(func(t *rapid.T) [][]byte { return runModel(t).log })
	witnessed := rapid.Custom(func(t *rapid.T) [][]byte { return runWitnesses(t).log })
	logs := append(walkHistories(t), walkTTL(t))
	for seed := range 234 {
		var log [][]byte
		switch {
		case seed < 100:
			log = runs.Example(seed)
		case seed < 150:
			log = witnessed.Example(seed)
		case seed < 220:
			log = walkCatalog(t, uint64(seed))
		case seed == 220:
			log = walkClone(t)
		case seed == 221:
			log = walkMove(t)
		case seed == 222:
			log = walkAhead(t, nil)
		case seed == 223:
			log = walkAhead(t, &txn.GroupRecord{LifeMs: 5000})
		default:
			log = routineLogs(t).Example(seed)
		}
		logs = append(logs, log)
	}
	logs = append(logs, walkClaims(t), walkSeriesKey(t), walkMaterializedViews(t))
	logs = append(logs, walkRetention(t), walkViewRace(t))
	logs = append(logs, walkInstants(t), walkFolder(t).log)
	logs = append(logs, walkLocks(t), walkDrafts(t))
	logs = append(logs, walkExpired(t), walkSites(t))
	logs = append(logs, walkRenamedViews(t))
	logs = append(logs, walkRequired(t), walkQuotas(t), walkWholeQuota(t), walkAccounts(t), walkCold(t))
	logs = append(logs, walkRestoresInto(t)...)
	logs = append(logs, level5EdgeLogs(t)...)
	logs = append(logs, level6EdgeLogs(t)...)
	logs = append(logs, walkExemptions(t)...)
	logs = append(logs, seriesLog(t), walkPartial(t), readingLog(t))
	logs = append(logs, walkChunks(t), walkEndedLogins(t))
	logs = append(logs, walkFloor(t).log)
	logs = append(logs, walkRebuild(t), walkAgingDeletes(t).log)
	for _, log := range append(logs, level3Logs(t)...) {
		b := binary.AppendUvarint(nil, uint64(len(log)))
		for _, data := range log {
			b = append(binary.AppendUvarint(b, uint64(len(data))), data...)
		}
		if _, err := z.Write(append(b, outcome(t, log)...)); err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(fmt.Sprintf("testdata/logs-level%d.gz", FeatureLevel), out.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
}
