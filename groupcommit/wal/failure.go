package wal

import (
	"time"

	"dorisgo/internal/fsutil"
)

// failureLasts is how long a directory's error is reported if no write follows, since nothing then tells whether it has passed.
const failureLasts = 2 * time.Minute

// Failure is the last error of a directory that has stored no frame since.
type Failure struct {
	Path string
	Err  error
	at   time.Time
}

// fail notes the error of a write. A lack of file descriptors says nothing about the disk.
func (d *dir) fail(err error) {
	if !fsutil.Starved(err) {
		d.failure.Store(&Failure{Path: d.path, Err: err, at: time.Now()})
	}
}

// Failures lists the directories whose writes fail.
func (m *Manager) Failures() (list []Failure) {
	for _, d := range m.dirs {
		if f := d.failure.Load(); f != nil && time.Since(f.at) < failureLasts {
			list = append(list, *f)
		}
	}
	return list
}
