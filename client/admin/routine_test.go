package admin

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"dorisgo/client"
)

// oneJob is a frontend whose only job has this Lag.
type oneJob string

func (lag oneJob) Run(context.Context, string) (*client.Result, error) {
	return &client.Result{
		Columns: []string{"DbName", "Name", "TableName", "State", "DataSourceProperties", "Statistic", "Lag"},
		Rows:    [][]*string{{new("d"), new("j"), new("t"), new("RUNNING"), new(`{"topic":"events"}`), new(`{"loadedRows":7}`), new(string(lag))}},
	}, nil
}

func TestAJobsLagIsThatOfAllPartitions(t *testing.T) {
	for lag, want := range map[oneJob]string{
		`{"0":3,"1":4}`: "7 messages behind",
		`{"0":0}`:       "0 messages behind",
		`{}`:            "lag not known",
	} {
		jobs, err := RoutineLoads(t.Context(), lag)
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		(&Status{RoutineLoads: jobs}).WriteText(&out)
		if !strings.Contains(out.String(), "d.j  RUNNING  events into t  "+want) {
			t.Errorf("%s:\n%s", lag, &out)
		}
	}
}

// A paused job's reason quotes a message, which anybody may have sent.
func TestAProblemIsOneLineOfText(t *testing.T) {
	var out strings.Builder
	writeProblems(&out, []Problem{{"a\x1b[2J\nb", "c"}})
	if out.String() != "PROBLEMS\n  a [2J b\n    c\n" {
		t.Errorf("%q", &out)
	}
}

func TestHideRows(t *testing.T) {
	s := &Status{
		RoutineLoads: []RoutineLoad{{Message: "Src line: private"}},
		Problems:     []Problem{{"routine load d.j is paused: Src line: private", "resume"}, {"backend b: down", "start"}},
	}
	s.HideRows()
	if got := fmt.Sprint(s.RoutineLoads[0].Message, s.Problems); got != "[{routine load d.j is paused resume} {backend b: down start}]" {
		t.Error(got)
	}
}
