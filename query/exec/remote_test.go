package exec

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// A query can be planned again only until its first row is sent, so the rows of a quick part
// wait for a slow one to begin. The quick part itself must not wait: it holds an engine slot.
func TestForwardWaitsForAllParts(t *testing.T) {
	const blocks = 16
	for _, tc := range []struct {
		name       string
		blockBytes int
		slowErr    error
		// early chunks are sent before the slow part answers.
		early, total int
	}{
		{"the slow part begins", 1, nil, 0, 1 + 2*blocks},
		{"the slow part fails", 1, doriserr.New(doriserr.VersionGone, "gone"), 0, 0},
		{"the spool is full", spoolMemory / blocks, nil, 1 + blocks, 1 + 2*blocks},
	} {
		synctest.Test(t, func(t *testing.T) {
			start, rows := time.Now(), make([]byte, tc.blockBytes)
			e := &Executor{ReadFiles: func(_ context.Context, scan *bepb.FileScan, send sender) error {
				if scan.Function == "slow" {
					if time.Sleep(time.Second); tc.slowErr != nil {
						return tc.slowErr
					}
				}
				err := send(&bepb.QueryChunk{Columns: columnsPB(id1)})
				for i := 0; i < blocks && err == nil; i++ {
					err = send(&bepb.QueryChunk{Block: rows})
				}
				if scan.Function == "quick" && time.Since(start) > 0 {
					t.Errorf("%s: the quick part waited", tc.name)
				}
				return err
			}}
			in := &bepb.QueryTable{}
			for _, pace := range []string{"quick", "slow"} {
				in.Parts = append(in.Parts, &bepb.QueryPart{Query: &bepb.QueryRequest{Files: &bepb.FileScan{Function: pace}}})
			}
			early, total := 0, 0
			err := e.Query(t.Context(), &bepb.QueryRequest{Tables: []*bepb.QueryTable{in}}, func(*bepb.QueryChunk) error {
				if total++; time.Since(start) == 0 {
					early++
				}
				return nil
			})
			if (err == nil) != (tc.slowErr == nil) || early != tc.early || total != tc.total {
				t.Errorf("%s: %d of %d chunks came early, want %d of %d; error %v", tc.name, early, total, tc.early, tc.total, err)
			}
		})
	}
}
