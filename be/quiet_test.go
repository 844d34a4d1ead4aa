package be

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
)

func TestAFullDiskIsLoggedOnceAMinute(t *testing.T) {
	for err, want := range map[error]int{
		fmt.Errorf("write: %w", syscall.ENOSPC):         2,
		doriserr.New(doriserr.ExceededLimit, "no room"): 2,
		io.ErrUnexpectedEOF:                             120,
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			log := quiet(slog.New(slog.NewTextHandler(&out, nil)))
			for i := range 120 {
				log.With("tablet_id", i).Warn("flush failed", "err", err)
				time.Sleep(time.Second)
			}
			if got := strings.Count(out.String(), "\n"); got != want || want == 2 && !strings.Contains(out.String(), "lines_left_out=59") {
				t.Errorf("%v: %d lines, want %d:\n%s", err, got, want, &out)
			}
		})
	}
}
