package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
)

// RoutineLoad is a job that loads a Kafka topic.
type RoutineLoad struct {
	DB    string `json:"database"`
	Name  string `json:"name"`
	Table string `json:"table"`
	Topic string `json:"topic"`
	State string `json:"state"`
	// Lag is the number of messages that are not loaded, nil if it is not known.
	Lag        *int64 `json:"lag"`
	LoadedRows int64  `json:"loaded_rows"`
	ErrorRows  int64  `json:"error_rows"`
	// Message is why the job is paused, or else its latest failure or warning.
	Message string `json:"message"`
}

// RoutineLoads lists the jobs that have not ended and that the user may see: those of the session's
// database, or all if it has none.
func RoutineLoads(ctx context.Context, c Runner) ([]RoutineLoad, error) {
	rows, err := ask(ctx, c, "SHOW ROUTINE LOAD")
	jobs := []RoutineLoad{}
	for _, r := range rows {
		var cells struct {
			Topic                 string
			LoadedRows, ErrorRows int64
		}
		var lags map[string]int64
		for column, into := range map[string]any{"DataSourceProperties": &cells, "Statistic": &cells, "Lag": &lags} {
			if err := json.Unmarshal([]byte(r[column]), into); err != nil {
				return nil, fmt.Errorf("cannot read the column %s of SHOW ROUTINE LOAD: %w", column, err)
			}
		}
		j := RoutineLoad{
			DB: r["DbName"], Name: r["Name"], Table: r["TableName"], Topic: cells.Topic, State: r["State"],
			LoadedRows: cells.LoadedRows, ErrorRows: cells.ErrorRows, Message: cmp.Or(r["ReasonOfStateChanged"], r["OtherMsg"]),
		}
		for _, lag := range lags {
			j.Lag = cmp.Or(j.Lag, new(int64))
			*j.Lag += lag
		}
		jobs = append(jobs, j)
	}
	return jobs, err
}

// HideRows drops the reasons and warnings of routine loads and direct writes, which may quote rows.
func (s *Status) HideRows() {
	for i := range s.RoutineLoads {
		s.RoutineLoads[i].Message = ""
	}
	for i, p := range s.Problems {
		if strings.HasPrefix(p.What, "routine load ") {
			s.Problems[i].What, _, _ = strings.Cut(p.What, ": ")
		}
	}
	for i, n := range s.Notices {
		if strings.HasPrefix(n.What, "direct writes to ") {
			s.Notices[i].What, _, _ = strings.Cut(n.What, ": ")
		}
	}
}

func writeRoutineLoads(w io.Writer, jobs []RoutineLoad) {
	if len(jobs) == 0 {
		return
	}
	fmt.Fprintln(w, "ROUTINE LOADS")
	t := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	for _, j := range jobs {
		lag := "lag not known"
		if j.Lag != nil {
			lag = fmt.Sprintf("%d messages behind", *j.Lag)
		}
		fmt.Fprintf(t, "  %s.%s\t%s\t%s into %s\t%s\n", j.DB, j.Name, j.State, j.Topic, j.Table, lag)
	}
	t.Flush()
}
