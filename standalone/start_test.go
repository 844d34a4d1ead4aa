package standalone

import (
	"log/slog"
	"strings"
	"sync"
	"testing"

	sqlclient "dorisgo/client"
	"dorisgo/internal/launch"
)

// logHook calls itself with each line of a log, on the goroutine that logs.
type logHook func(line string)

func (h logHook) Write(p []byte) (int, error) {
	h(string(p))
	return len(p), nil
}

// TestANewStandaloneLetsNobodyInBeforeItsBackend: a script that waits for SELECT 1 goes on to CREATE TABLE.
func TestANewStandaloneLetsNobodyInBeforeItsBackend(t *testing.T) {
	port, err := launch.FreePort(t.Context())
	must(t, err)
	logIn := func() error {
		c, err := sqlclient.Connect(t.Context(), []sqlclient.Address{{Host: "127.0.0.1", Port: port, User: "root"}})
		if err != nil {
			return err
		}
		return c.Close()
	}
	var early error
	var first sync.Once
	hook := logHook(func(line string) {
		if strings.Contains(line, "node=be") {
			first.Do(func() { early = logIn() })
		}
	})
	start(t, nil, func(c *Config) { c.MySQLPort, c.Logger = port, slog.New(slog.NewTextHandler(hook, nil)) })
	if early == nil {
		t.Error("a client got in while the backend started")
	}
	must(t, logIn())
}
