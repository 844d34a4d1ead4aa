package disk

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/mend"
)

// pebbleLogger sends Pebble's log lines to slog: its running commentary as
// debug, errors as errors, and what it calls fatal to the root.
type pebbleLogger struct {
	log  *slog.Logger
	fail func(msg string)
}

// Infof implements pebble.Logger.
func (l pebbleLogger) Infof(format string, args ...any) {
	if l.log.Enabled(context.Background(), slog.LevelDebug) {
		l.log.Debug("pebble: " + fmt.Sprintf(format, args...))
	}
}

// Errorf implements pebble.Logger.
func (l pebbleLogger) Errorf(format string, args ...any) {
	l.log.Error("pebble: " + fmt.Sprintf(format, args...))
}

// Fatalf implements pebble.Logger. Pebble continues when it returns, so the root
// must be out of service by then, and fencedFS must keep Pebble away from its files.
func (l pebbleLogger) Fatalf(format string, args ...any) {
	l.fail("pebble: " + fmt.Sprintf(format, args...))
}

func pebbleEvents(r *Root) *pebble.EventListener {
	log := r.Log.With("root", r.Path)
	return &pebble.EventListener{
		// Without it, damage is fatal.
		DataCorruption: func(i pebble.DataCorruptionInfo) {
			if err := r.checkTable(i.Path, func() bool { return true }); err != nil && r.Err() == nil && !mend.IOError(err) {
				log.Error("cannot check a file of the key-value store", "path", i.Path, "err", err)
			}
		},
		BackgroundError: func(err error) {
			if !pebble.IsCorruptionError(err) && r.Err() == nil { // otherwise the cause is in the log already
				log.Error("pebble: background error", "err", err)
			}
		},
		ManifestCreated: func(i pebble.ManifestCreateInfo) { r.newManifest.Store(uint64(i.FileNum)) },
		ManifestDeleted: func(i pebble.ManifestDeleteInfo) { r.removedManifest.Store(uint64(i.FileNum)) },
		FlushEnd:        func(pebble.FlushInfo) { r.Flushes.Add(1) },
		DiskSlow:        func(i pebble.DiskSlowInfo) { log.Warn("pebble: disk is slow", "info", i.String()) },
		CompactionEnd:   func(pebble.CompactionInfo) { r.stall.notify() },
		WriteStallBegin: func(i pebble.WriteStallBeginInfo) { r.beginStall(&r.stall.forFlush, i.Reason) },
		WriteStallEnd:   func() { r.endStall(&r.stall.forFlush) },
	}
}
