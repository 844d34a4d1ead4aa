package e2e

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestLoadCommandOnATerminal: the password is asked for without an echo while the
// rows come from standard input, and a bar is drawn.
func TestLoadCommandOnATerminal(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	s := connect(t, a.address(""))
	s.run("CREATE DATABASE bulk")
	s.run("CREATE TABLE bulk.t (id INT) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
	s.run("CREATE USER loader IDENTIFIED BY 'a typed secret'")
	s.run("GRANT LOAD_PRIV ON *.*.* TO loader")
	ptm, pts := openTerminal(t)
	cmd := exec.Command(binary, "load", "--url", fmt.Sprintf("127.0.0.1:%d", a.feHTTP), "--db", "bulk", "--table", "t", "-u", "loader", "-W", "-")
	rows, w := io.Pipe()
	cmd.Stdin, cmd.Stderr = rows, pts
	var out bytes.Buffer
	cmd.Stdout = &out
	// The terminal is descriptor 2 of the child.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true, Ctty: 2}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	pts.Close()
	seen, drawn := make(chan string, 1), make(chan struct{})
	go func() {
		var text strings.Builder
		buf := make([]byte, 4096)
		asked, bar := false, false
		for {
			n, err := ptm.Read(buf)
			text.Write(buf[:n])
			if !asked && strings.Contains(text.String(), "Password of loader: ") {
				asked = true
				awaitNoEcho(t, ptm)
				_, _ = io.WriteString(ptm, "a typed secret\n") // what follows shows whether it came
			}
			if !bar && (strings.Contains(text.String(), "loading") || strings.Contains(text.String(), "rows/s")) {
				bar = true
				close(drawn)
			}
			if err != nil {
				seen <- text.String()
				return
			}
		}
	}()
	go func() {
		for i := range 20 {
			fmt.Fprintf(w, "%d\n", i)
		}
		select {
		case <-drawn:
		case <-time.After(statementTime):
		}
		w.Close()
	}()
	if err := cmd.Wait(); err != nil {
		t.Errorf("%s\n%s", err, out.String())
	}
	screen := <-seen
	select {
	case <-drawn:
	default:
		t.Error("no bar was drawn")
	}
	if strings.Contains(screen, "secret") {
		t.Errorf("the terminal shows %q", screen)
	}
	if !strings.Contains(out.String(), "Success: 20 rows loaded") || s.value("SELECT count(*) FROM bulk.t") != "20" {
		t.Errorf("%s", out.String())
	}
}

// awaitNoEcho waits until a terminal shows nothing of what is typed.
func awaitNoEcho(tb testing.TB, ptm *os.File) {
	tb.Helper()
	for end := time.Now().Add(statementTime); time.Now().Before(end); time.Sleep(time.Millisecond) {
		if t, err := unix.IoctlGetTermios(int(ptm.Fd()), unix.TCGETS); err == nil && t.Lflag&unix.ECHO == 0 {
			return
		}
	}
	tb.Error("the terminal echoes while the password is asked for")
}

// openTerminal makes a pseudo terminal: what drives it, and the terminal itself.
func openTerminal(tb testing.TB) (ptm, pts *os.File) {
	tb.Helper()
	ptm, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { ptm.Close() })
	n, err := unix.IoctlGetInt(int(ptm.Fd()), unix.TIOCGPTN)
	if err != nil {
		tb.Fatal(err)
	}
	if err := unix.IoctlSetPointerInt(int(ptm.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		tb.Fatal(err)
	}
	if pts, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|unix.O_NOCTTY, 0); err != nil {
		tb.Fatal(err)
	}
	return ptm, pts
}
