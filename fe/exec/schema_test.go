package exec

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"dorisgo/client"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

func TestInformationSchema(t *testing.T) { runScript(t, "testdata/information_schema.txt") }

func TestDefinitions(t *testing.T) { runScript(t, "testdata/definitions.txt") }

// runScript runs the statements of a file as the user that each of its commands
// names. There is no backend that could answer.
func runScript(t *testing.T, path string) {
	w, session := start(t)
	sessions := map[string]func(string) (*client.Result, error){}
	datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
		if sessions[d.Cmd] == nil {
			sessions[d.Cmd] = session(d.Cmd)
		}
		var out strings.Builder
		for stmt := range strings.SplitSeq(strings.TrimSuffix(strings.TrimSpace(d.Input), ";"), ";\n") {
			r, err := sessions[d.Cmd](stmt)
			if err != nil {
				fmt.Fprintf(&out, "%s\n", err)
				continue
			}
			for _, row := range r.Rows {
				out.WriteString(line(row) + "\n")
			}
			w.report()
		}
		return out.String()
	})
}

// report has each replica report ten rows of a hundred bytes.
func (w *world) report() {
	w.View(func(st *meta.State) {
		for _, t := range st.Tables(0) {
			for _, p := range t.Partitions {
				for _, tablet := range p.Tablets {
					for _, r := range tablet.Replicas {
						w.reports.NoteReplicas(r.BackendID, &fepb.ReplicaState{TabletId: tablet.ID, ReplicaId: r.ID, Through: 1, Rows: 10, Bytes: 100})
					}
				}
			}
		}
	})
}

func line(row []*string) string {
	cells := make([]string, len(row))
	for i, c := range row {
		cells[i] = "NULL"
		if c != nil {
			cells[i] = *c
		}
	}
	return strings.Join(cells, "|")
}

// leaderShow is the leader, with the same answer to each SHOW.
type leaderShow struct {
	away
	statements []string
	rows       [][]string
	err        error
}

func (l *leaderShow) Show(_ context.Context, r *fepb.ShowRequest) (*fepb.ShowReply, error) {
	l.statements = append(l.statements, r.Statement)
	reply := &fepb.ShowReply{}
	for _, row := range l.rows {
		reply.Rows = append(reply.Rows, &fepb.Row{Cells: row})
	}
	return reply, l.err
}

func TestAnUnreportedNewTableHasASize(t *testing.T) {
	_, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", createT3)
	if got := line(must(t, run, "SELECT table_rows, data_length FROM information_schema.tables WHERE table_name = 't3'").Rows[0]); got != "0|0" {
		t.Errorf("sizes are %s", got)
	}
}

// TestSizesComeFromTheLeader: a frontend that does not lead has no sizes.
func TestSizesComeFromTheLeader(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", createT3)
	w.follows = true
	asked := &leaderShow{rows: [][]string{{"t3", "Doris", "", "", "20", "10", "200"}}}
	w.server.Cluster.Frontends = asked
	const sizes = "SELECT table_rows, data_length FROM information_schema.tables WHERE table_name = 't3'"
	if got := line(must(t, run, sizes).Rows[0]); got != "20|200" {
		t.Errorf("sizes are %s", got)
	}
	must(t, run, "SELECT table_name FROM information_schema.tables")
	if len(asked.statements) != 1 || !strings.HasSuffix(asked.statements[0], "*/ SHOW TABLE STATUS FROM `db`") {
		t.Errorf("the leader was asked %q", asked.statements)
	}
	asked.err = doriserr.New(doriserr.NotLeader, "nobody")
	if got := line(must(t, run, sizes).Rows[0]); got != "NULL|NULL" {
		t.Errorf("sizes without a leader are %s", got)
	}
	if got := must(t, run, "SHOW WARNINGS").Rows; len(got) != 1 || *got[0][2] != "the cluster has no leader: what backends report to it is missing" {
		t.Errorf("warnings: %v", got)
	}
}
