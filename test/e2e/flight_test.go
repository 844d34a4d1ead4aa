package e2e

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestFlightPort: the flag wins over the key, and programs can find the port that it opens.
func TestFlightPort(t *testing.T) {
	t.Parallel()
	a := newAlone(t, noFaults, "arrow_flight_sql_port=-1")
	a.args = append(a.args, "--flight-port", "0")
	a.start()
	ports, err := os.ReadFile(filepath.Join(a.dir, "ports.json"))
	found := regexp.MustCompile(`"flight": *(\d+)`).FindSubmatch(ports)
	if found == nil {
		t.Fatalf("ports.json has %s: %v", ports, err)
	}
	c, err := net.Dial("tcp", "127.0.0.1:"+string(found[1]))
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
	r, err := http.Get(fmt.Sprintf("http://root:@127.0.0.1:%d/api/bootstrap", a.feHTTP))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if body, err := io.ReadAll(r.Body); !strings.Contains(string(body), fmt.Sprintf(`"arrowFlightSqlPort":%s,`, found[1])) {
		t.Errorf("with the port %s, /api/bootstrap says %s: %v", found[1], body, err)
	}
}
