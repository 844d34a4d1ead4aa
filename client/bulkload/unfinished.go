package bulkload

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"time"
)

// quietTime is how long a file without a last line end must be unchanged to count as finished.
const quietTime = time.Second

// finishedSize is how much of a source to load: all but a last line that is still being written.
func (r *run) finishedSize(ctx context.Context, s *Source, f *form) int64 {
	if !s.IsFile() || s.Upload != "" || f.reading.Decode != nil || f.whole && f.reading.After == nil {
		return noLimit
	}
	file, err := os.Open(s.Name)
	if err != nil {
		return noLimit // the cutter meets the same error
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || info.Size() == 0 { // files of /proc have no size
		return noLimit
	}
	size := info.Size()
	tail := make([]byte, min(size, window))
	if _, err := file.ReadAt(tail, size-int64(len(tail))); err != nil || bytes.HasSuffix(tail, f.delimiter) {
		return size
	}
	if !isOpenForWriting(s.Name, info) {
		r.o.Sleep(ctx, min(quietTime, quietTime-time.Since(info.ModTime())))
		if now, err := file.Stat(); err != nil || now.Size() == size {
			return size
		}
	}
	if i := bytes.LastIndex(tail, f.delimiter); i >= 0 {
		tail = tail[i+len(f.delimiter):]
	} else if size > window {
		return size
	}
	r.warn(s, []string{"its last line is still being written, and is left for the next run"})
	return size - int64(len(tail))
}

// isOpenForWriting finds a writer that buffers, and so pauses within a line. It sees only processes that Linux shows to this user.
func isOpenForWriting(path string, file os.FileInfo) bool {
	if time.Since(file.ModTime()) > 24*time.Hour { // the search is too slow for each file of an archive
		return false
	}
	links, _ := filepath.Glob("/proc/[0-9]*/fd/*") // the pattern is well formed
	for _, link := range links {
		if to, _ := os.Readlink(link); filepath.Base(to) != filepath.Base(path) {
			continue
		}
		mode, err := os.Lstat(link)
		if opened, _ := os.Stat(link); err == nil && mode.Mode()&0o200 != 0 && os.SameFile(opened, file) {
			return true
		}
	}
	return false
}
