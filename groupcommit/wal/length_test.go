package wal

import (
	"errors"
	"io"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// TestALostEndIsNoticed: each of these files would pass for one that a crash has left.
func TestALostEndIsNoticed(t *testing.T) {
	for name, damage := range map[string]func(file []byte, lastFrame int){
		"zeroed, or an older copy": func(file []byte, lastFrame int) { clear(file[lastFrame:]) },
		"half zeroed":              func(file []byte, lastFrame int) { clear(file[lastFrame+frameHeader+2:]) },
		"flipped":                  func(file []byte, lastFrame int) { file[lastFrame+frameHeader+2] ^= 1 },
	} {
		fs := vfs.NewMem()
		m := openTest(t, fs, "/a")
		w, err := m.Create(t.Context(), testHeader(7), nil)
		err = errors.Join(err, w.Append(t.Context(), reqID(1), 1, payload(1)))
		lastFrame := w.Bytes()
		if err := errors.Join(err, w.Append(t.Context(), reqID(2), 1, payload(2)), w.Close()); err != nil {
			t.Fatal(err)
		}
		end := func() error {
			r, _, err := m.OpenReader(w.Path())
			for err == nil {
				_, err = r.Next()
			}
			r.Close()
			return err
		}
		if err := end(); err != io.EOF {
			t.Fatalf("the intact file ends with %v", err)
		}
		file := readFile(t, fs, w.Path())
		damage(file, int(lastFrame))
		writeFile(t, fs, w.Path(), file)
		if torn, ok := errors.AsType[*TornError](end()); !ok || !torn.Cut || torn.Offset != lastFrame {
			t.Errorf("%s: the file ends with %v", name, end())
		}
		writeFile(t, fs, lengthPath(fs, w.Path()), []byte("twelve bytes"))
		if torn, ok := errors.AsType[*TornError](end()); ok && torn.Cut {
			t.Errorf("%s: a damaged length file is believed", name)
		}
	}
}

func TestLengthFilesGoWithTheirWALs(t *testing.T) {
	fs := vfs.NewMem()
	m, err := Open(fs, []string{"/a"}, Options{})
	var paths []string
	for txn := range int64(4) {
		w, createErr := m.Create(t.Context(), testHeader(txn), nil)
		err, paths = errors.Join(err, createErr, w.Close()), append(paths, w.Path())
	}
	_, quarantineErr := m.Quarantine(paths[1], Damaged)
	if err := errors.Join(err, quarantineErr, m.Remove(paths[0]), fs.Remove(paths[2]), m.Close()); err != nil {
		t.Fatal(err)
	}
	running, _ := fs.List("/a/lengths")
	openTest(t, fs, "/a")
	if restarted, _ := fs.List("/a/lengths"); len(running) != 2 || len(restarted) != 1 || restarted[0] != flatName(fs, paths[3]) {
		t.Errorf("there are %v, and %v after a start", running, restarted)
	}
}
