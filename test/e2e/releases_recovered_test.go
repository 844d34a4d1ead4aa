package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dorisgo/test/effort"
)

// recoveredArchive has a standalone's directory after `fe recover`, with rows in doubt. Releases before 0.7.0 have none.
const recoveredArchive = "recovered.tar.gz"

// TestReleasedDataInDoubt: rows in doubt stay out of their table and can be exported, whether or not the release had
// saved them in a file yet.
func TestReleasedDataInDoubt(t *testing.T) {
	t.Parallel()
	archives, err := filepath.Glob(filepath.Join(releasesDir, "*", recoveredArchive))
	if err != nil || len(archives) == 0 {
		t.Fatalf("archives: %v, %v", archives, err)
	}
	for _, archive := range archives {
		dir := filepath.Dir(archive)
		t.Run(filepath.Base(dir), func(t *testing.T) {
			t.Parallel()
			p := openRecovered(t, binary, archive)
			p.expect(filepath.Join(dir, "recovered-answers.txt"))
			if !effort.Below(effort.Full) { // the backend waits a minute for a replay
				p.checkPendingDoubts()
			}
			p.stop()
		})
	}
}

// recordRecovered writes that archive and its recordings into the folder of a new release.
func recordRecovered(t *testing.T, exe, dir string) {
	t.Helper()
	p := newPlayer(t, exe)
	p.start()
	p.record("recovered-fill.txt", filepath.Join(dir, "recovered-filled.txt"))
	p.kill()
	if files := p.doubtfulFiles(); len(files) != 1 {
		t.Fatalf("only the rows of the first recovery should be in a file: %v", files)
	}
	archive := filepath.Join(dir, recoveredArchive)
	runTar(t, "-czf", archive, "-C", p.base, "data")

	p = openRecovered(t, exe, archive)
	p.record("recovered-ask.txt", filepath.Join(dir, "recovered-answers.txt"))
	p.checkPendingDoubts()
}

func openRecovered(t *testing.T, exe, archive string) *player {
	t.Helper()
	p := newPlayer(t, exe)
	runTar(t, "--no-same-owner", "-xzf", archive, "-C", p.base)
	p.start()
	return p
}

// checkPendingDoubts wants the rows that the archive has only as a pending rowset.
func (p *player) checkPendingDoubts() {
	p.t.Helper()
	if rows := p.play("doubtful 2"); !strings.Contains(rows, "pending") {
		p.t.Errorf("the files in doubt have only\n%s", rows)
	}
}

// saveMeta copies the frontend's directory, and recoverMeta goes on from that copy.
func (p *player) saveMeta() {
	p.stop()
	must(p.t, os.CopyFS(filepath.Join(p.base, "saved"), os.DirFS(p.metaDir)))
	p.root = nil
	p.start()
}

func (p *player) recoverMeta() {
	p.kill()
	must(p.t, os.RemoveAll(p.metaDir))
	must(p.t, os.Rename(filepath.Join(p.base, "saved"), p.metaDir))
	p.command("fe", "recover", "--accept-loss", "--set", "meta_dir="+p.metaDir)
	p.root = nil
	p.start()
}

// command returns the output of the player's own binary.
func (p *player) command(args ...string) string {
	p.t.Helper()
	var told strings.Builder
	cmd := exec.CommandContext(p.t.Context(), p.exe, args...)
	cmd.Stderr = &told
	out, err := cmd.Output()
	if err != nil {
		p.t.Fatalf("%v: %v\n%s", args, err, &told)
	}
	return string(out)
}

func (p *player) doubtfulFiles() []string {
	files, err := filepath.Glob(filepath.Join(p.walDir(), "tmp", "*.doubtful"))
	must(p.t, err)
	return files
}

// exportDoubtful waits for a number of files, and returns the sorted lines of their export.
func (p *player) exportDoubtful(count string) string {
	p.t.Helper()
	want, err := strconv.Atoi(count)
	must(p.t, err)
	var files []string
	eventually(p.t, 3*time.Minute, count+" files with rows in doubt", func() (bool, string) {
		files = p.doubtfulFiles()
		return len(files) >= want, fmt.Sprint(files)
	})
	rows := p.command(append([]string{"wal", "export"}, files[:want]...)...)
	return fmt.Sprintf("%q\n", slices.Sorted(strings.Lines(rows)))
}
