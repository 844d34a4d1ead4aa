package duck

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/block/extsort"
)

// instance is one in-memory DuckDB database with locked settings. It is
// reference-counted: the DB holds one reference while the instance is in
// service, each open connection holds one, and the last one closes it.
type instance struct {
	db mapping.Database
	// tempDir is its own directory in Options.TempDir, made on first use: all instances
	// give their spill files the same names. It is empty if Options.TempDir is.
	tempDir string
	// memory is Options.MemoryLimitBytes, and spare Options.spare.
	memory int64
	spare  bool
	// disabled counts, for each list of optimizers, the reasons to keep the list off. optimizersMu guards it.
	disabled     map[string]int
	optimizersMu sync.Mutex

	refs   atomic.Int32
	closed chan struct{}
}

// tempDirPrefix is also that of sorts, so that RemoveLeftovers finds their files too.
const tempDirPrefix = extsort.FilePrefix

// RemoveLeftovers removes what a crash left in an Options.TempDir. No DB may be using the
// directory.
func RemoveLeftovers(tempDir string) error {
	names, err := fs.Glob(os.DirFS(tempDir), tempDirPrefix+"*")
	for _, name := range names {
		err = errors.Join(err, os.RemoveAll(filepath.Join(tempDir, name)))
	}
	return err
}

func openInstance(o Options) (*instance, error) {
	if o.spare {
		defer passCap()()
	}
	if o.TempDir != "" {
		o.TempDir = filepath.Join(o.TempDir, tempDirPrefix+rand.Text())
	}
	var db mapping.Database
	var msg string
	if mapping.OpenExt("", &db, mapping.Config{}, &msg) == mapping.StateError {
		return nil, fmt.Errorf("duck: cannot open an instance: %s", msg)
	}
	in := &instance{db: db, tempDir: o.TempDir, memory: o.MemoryLimitBytes, spare: o.spare, disabled: map[string]int{}, closed: make(chan struct{})}
	in.retain()
	defer in.release()
	if list := o.disabledOptimizers(); list != "" {
		in.disabled[list] = 1
	}
	c, err := in.connect()
	if err != nil {
		return nil, err
	}
	defer c.close()
	if err := c.capAllocators(); err != nil {
		return nil, err
	}
	if err := registerFunctions(c); err != nil {
		return nil, err
	}
	for _, s := range o.settings() {
		if err := c.exec(context.Background(), s); err != nil {
			return nil, fmt.Errorf("duck: %s: %w", s, err)
		}
	}
	in.retain()
	return in, nil
}

func (in *instance) retain() { in.refs.Add(1) }

func (in *instance) release() {
	if left := in.refs.Add(-1); left == 0 {
		mapping.Close(&in.db)
		_ = os.RemoveAll(in.tempDir) // or else RemoveLeftovers does
		close(in.closed)
	}
}

// connect opens a connection, which holds a reference to the instance.
func (in *instance) connect() (*conn, error) {
	c := &conn{in: in, fed: map[string]*fedRelation{}}
	if mapping.Connect(in.db, &c.raw) == mapping.StateError {
		mapping.Disconnect(&c.raw)
		return nil, &engineError{"FATAL Error: cannot connect to the instance"}
	}
	in.retain()
	c.publish()
	return c, nil
}
