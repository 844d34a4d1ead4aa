package duck

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
)

// Options are the limits of one DB. They are fixed for its lifetime.
type Options struct {
	// Dirs are the directories that SQL may read and ExportParquet may write,
	// absolute paths. Nothing else is reachable.
	Dirs []string
	// TempDir takes what does not fit into MemoryLimitBytes; an absolute path.
	// Empty: nothing is spilled and such a query fails.
	TempDir string
	// SpillLimitBytes bounds what is in TempDir; 0 means nearly all of its disk.
	SpillLimitBytes int64
	// MemoryLimitBytes bounds DuckDB's buffers (they are outside GOMEMLIMIT).
	// 0 means 1 GiB.
	MemoryLimitBytes int64
	// Threads that one query may use at the same time; 0 means 2.
	Threads int
	// MaxConcurrent is how many queries may be open; later ones wait. 0 means 8.
	MaxConcurrent int
	// Unoptimized turns the optimizer off. A plan then holds no values that were computed from its constants.
	Unoptimized bool
	// Writes returns a count that grows with each write of rows on the node. Long queries and background
	// scans make way for those writes. It may be nil.
	Writes func() int64
	// Logger hears of replaced instances; nil discards.
	Logger *slog.Logger
	// small is for queries over a few rows of one feed (small.go). All Threads count as those of callers, so DuckDB starts none.
	small bool
	// spare is for queries that found no memory (spare.go), and may go a little beyond CapProcess. Threads must be 1.
	spare bool
}

func (o Options) withDefaults() Options {
	if o.Writes == nil {
		o.Writes = func() int64 { return 0 }
	}
	if o.MemoryLimitBytes <= 0 {
		o.MemoryLimitBytes = 1 << 30
	}
	if o.Threads <= 0 {
		o.Threads = 2
	}
	if o.MaxConcurrent <= 0 {
		o.MaxConcurrent = 8
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return o
}

func (o Options) validate() error {
	for _, d := range append([]string{o.TempDir}, o.Dirs...) {
		if d != "" && !filepath.IsAbs(d) {
			return fmt.Errorf("duck: directory %q is not absolute", d)
		}
	}
	return nil
}

// settings are the statements that shut the doors of a new instance, in order:
// the last one locks all of them.
func (o Options) settings() []string {
	dirs := make([]string, 0, len(o.Dirs))
	for _, d := range o.Dirs {
		dirs = append(dirs, quoteString(filepath.Clean(d)+"/"))
	}
	spill := "90% of available disk space"
	if o.SpillLimitBytes > 0 {
		spill = fmt.Sprintf("%dB", o.SpillLimitBytes)
	}
	callers := 1
	if o.small {
		callers = o.Threads
	}
	return []string{
		"SET autoinstall_known_extensions=false",
		"SET autoload_known_extensions=false",
		"SET allow_community_extensions=false",
		"SET temp_directory=" + quoteString(o.TempDir),
		"SET max_temp_directory_size=" + quoteString(spill),
		fmt.Sprintf("SET memory_limit='%dB'", o.MemoryLimitBytes),
		fmt.Sprintf("SET threads=%d; SET external_threads=%d", o.Threads, callers),
		// Files are local. Threads that read ahead would be outside of Threads, and read what a LIMIT does not need.
		// Without such threads no scan may wait for a task: a recursive query would wait for its own thread.
		"SET async_threads=0",
		"SET GLOBAL disable_parquet_prefetching=true",
		"SET GLOBAL debug_physical_table_scan_execution_strategy='SYNCHRONOUS'",
		// Doris and MySQL: a division by zero fails no query. Templates that divide by a count rely on it.
		"SET error_on_division_by_zero=false",
		// Doris and MySQL: NULL is the smallest value.
		"SET default_null_order='NULLS_FIRST_ON_ASC_LAST_ON_DESC'",
		// No result may depend on the time zone of the machine.
		"SET GLOBAL TimeZone='UTC'",
		"SET disabled_optimizers=" + quoteString(o.disabledOptimizers()),
		fmt.Sprintf("SET enable_optimizer=%t", !o.Unoptimized),
		"SET preserve_insertion_order=true",
		// Files are immutable and the page cache has them already.
		"SET enable_external_file_cache=false",
		"SET allowed_directories=[" + strings.Join(dirs, ", ") + "]",
		"SET enable_external_access=false",
		"SET allowed_configs=" + ownSettings,
		"SET lock_configuration=true",
	}
}

// quoteString makes a SQL string literal.
func quoteString(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

// quoteIdent makes a SQL identifier.
func quoteIdent(s string) string { return `"` + strings.ReplaceAll(s, `"`, `""`) + `"` }
