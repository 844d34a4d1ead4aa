package probe

import (
	"context"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Disk writes to the disk of a directory, through a file that has no name once it is open. One goroutine uses it at a time.
type Disk struct {
	FS   vfs.FS
	Dir  string
	file vfs.File
}

// Touch is a Prober's Ask for disks. It returns when the disk has answered a durable write. An error is an answer
// too, since the code that stores rows reports a full or failing disk.
func Touch(_ context.Context, d *Disk) (struct{}, error) {
	d.write()
	return struct{}{}, nil
}

func (d *Disk) write() {
	if d.file == nil {
		name := d.FS.PathJoin(d.Dir, "PROBE")
		file, err := d.FS.Create(name, vfs.WriteCategoryUnspecified)
		if err != nil {
			return
		}
		d.file = file
		_ = d.FS.Remove(name)
	}
	if _, err := d.file.WriteAt([]byte{1}, 0); err == nil {
		_ = d.file.SyncData()
	}
}

// Close frees the file.
func (d *Disk) Close() {
	if d.file != nil {
		d.file.Close()
	}
}
