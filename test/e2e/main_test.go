package e2e

import (
	"flag"
	"fmt"
	"io"
	"io/fs"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/go-sql-driver/mysql"
)

// binary is the path of the dorisgo under test.
var binary string

var givenBinary = flag.String("dorisgo", "", "the binary to test, built from these sources; without it the tests build one")

func TestMain(m *testing.M) {
	// The tests wait for others most of their time.
	_ = flag.Set("test.parallel", strconv.Itoa(max(4, 2*runtime.GOMAXPROCS(0)))) // a flag of package testing
	flag.Parse()
	// The driver reports each connection that a crash cuts.
	_ = mysql.SetLogger(log.New(io.Discard, "", 0)) // only nil is refused
	code := run(m)
	if code == 0 && anyLate() {
		code = exitLate
	}
	os.Exit(code)
}

func run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "dorisgo-e2e-")
	if err == nil {
		defer os.RemoveAll(dir)
		binary, err = findOrBuild(dir)
	}
	if err == nil { // for the nodes that generate a cluster token
		err = os.Setenv("XDG_CONFIG_HOME", dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}

// findOrBuild returns the binary that was given, or one that it builds in dir.
func findOrBuild(dir string) (string, error) {
	if *givenBinary != "" {
		return filepath.Abs(*givenBinary)
	}
	path := filepath.Join(dir, "dorisgo")
	build := exec.Command("go", "build", "-ldflags=-s -w", "-o", path, "./cmd/dorisgo")
	build.Dir, build.Env = "../..", append(os.Environ(), "CGO_ENABLED=1")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("cannot build the binary: %w\n%s", err, out)
	}
	return path, nil
}

// readSources opens each source directory, so that the go command runs these tests again when any
// package of the binary has changed. It remembers what a test opens, but not what TestMain does.
var readSources = sync.OnceValue(func() error {
	const root = "../.."
	return filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		if name := d.Name(); path != root && (strings.HasPrefix(name, ".") || name == "bin" || name == "data" || name == "testdata") {
			return filepath.SkipDir
		}
		return nil
	})
})
