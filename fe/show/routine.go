package show

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/meta/routine"
	"dorisgo/sql/ddl"
)

// masked stands for a secret.
const masked = "******"

// routineLoads are the jobs that a statement asks for. Without a database they are those of all.
func (s *request) routineLoads(st *ddl.Show) ([]access.RoutineLoad, error) {
	jobs := s.user.RoutineLoads(cmp.Or(st.DB, s.user.Vars.DB), st.All)
	if st.Name == "" {
		return jobs, nil
	}
	jobs = slices.DeleteFunc(jobs, func(j access.RoutineLoad) bool { return j.Name != st.Name })
	if len(jobs) == 0 {
		return nil, doriserr.New(doriserr.Analysis, "There is no routine load job named %s on a table that you may load. SHOW ALL also has those that have ended", st.Name)
	}
	return jobs, nil
}

func showRoutineLoads(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	r := &Result{like: 1, Columns: strings.Fields(`Id Name CreateTime PauseTime EndTime DbName TableName IsMultiTable State DataSourceType CurrentTaskNum
		JobProperties DataSourceProperties CustomProperties Statistic Progress Lag ReasonOfStateChanged ErrorLogUrls OtherMsg User Comment`)}
	jobs, err := s.routineLoads(st)
	for _, j := range jobs {
		status := s.Routines.Status(j.RoutineLoad)
		state, paused, ended := j.State.String(), result.Null, result.Null
		switch {
		case j.State.Ended():
			ended = s.localTime(j.ChangedMs)
		case j.State.Paused():
			paused = s.localTime(j.ChangedMs)
		case len(status.Tasks) == 0:
			state = "NEED_SCHEDULE"
		}
		// Doris shows the last offset that was read.
		progress, partitions := map[int32]string{}, []string{}
		for _, c := range j.Cursors {
			progress[c.Partition], partitions = itoa(c.Next-1), append(partitions, itoa(c.Partition))
			if c.Next == 0 {
				progress[c.Partition] = "OFFSET_ZERO"
			}
		}
		source := map[string]string{"topic": j.Source[routine.Topic], "brokerList": j.Source[routine.Brokers], "currentKafkaPartitions": strings.Join(partitions, ",")}
		custom := map[string]string{}
		for key, value := range shownSource(j.RoutineLoad) {
			if name, ok := strings.CutPrefix(key, routine.ClientPrefix); ok {
				custom[name] = value
			}
		}
		reason, urls := j.Reason, strings.Join(j.ErrorURLs, ", ")
		if !s.user.SeesRows(j.User, j.On) {
			reason, urls, status.Message = withoutMessages(reason), "", withoutMessages(status.Message)
		}
		r.Rows = append(r.Rows, []string{
			itoa(j.ID), j.Name, s.localTime(j.CreatedMs), paused, ended, j.On.DB, j.On.Table, "false", state, "KAFKA", itoa(len(status.Tasks)),
			asJSON(jobProperties(j.RoutineLoad, len(status.Tasks))), asJSON(source), asJSON(custom), asJSON(statistic(j.RoutineLoad, status.Failures)),
			asJSON(progress), asJSON(status.Lag), reason, urls, status.Message, j.User, j.Comment,
		})
	}
	return r, err
}

// harmless matches the part of a job's reason or failure that is known to quote no message.
var harmless = regexp.MustCompile(`^(?:(?:paused by user |stopped by user |its table was dropped|it was restored |the metadata went back |cannot read topic |topic ).*` +
	`|too many bad rows: \d+ of \d+|cannot load the message at offset \d+ of [-\w.]+\[\d+\])`)

// withoutMessages is a job's reason, failure or warning for a user who must not see its messages.
func withoutMessages(text string) string {
	switch part := harmless.FindString(text); part {
	case text:
		return text
	case "":
		return withheld
	default:
		return part + ": " + withheld
	}
}

// asJSON is {} for no entries.
func asJSON[K comparable, V any](m map[K]V) string {
	text, _ := json.Marshal(m, json.Deterministic(true), jsontext.AllowInvalidUTF8(true), jsontext.EscapeForJS(true)) // of texts and numbers
	return string(text)
}

func shownSource(j *meta.RoutineLoad) map[string]string {
	source := routine.Merged(j.Source)
	for key := range j.Secrets {
		source[key] = masked
	}
	return source
}

// jobProperties has the clauses too, under Doris' names.
func jobProperties(j *meta.RoutineLoad, tasks int) map[string]string {
	all := routine.WithDefaults(j.Properties)
	for name, clause := range map[string]string{
		"columnToColumnExpr": "columns", "precedingFilter": routine.PrecedingFilter, "whereExpr": "where", "partitions": "partitions", "delete": "delete",
	} {
		all[name] = cmp.Or(j.Clauses[clause], "*")
	}
	all["merge_type"], all["current_concurrent_number"] = cmp.Or(j.Clauses["merge_type"], "APPEND"), itoa(tasks)
	all["column_separator"], all["line_delimiter"] = "'"+cmp.Or(j.Clauses["column_separator"], "\t")+"'", "\n"
	all["sequence_col"] = j.Clauses["function_column.sequence_col"]
	return all
}

func statistic(j *meta.RoutineLoad, failures int64) map[string]any {
	c := &j.Counts
	perSecond := func(n int64) int64 { return int64(1000 * float64(n) / float64(max(c.Ms, 1))) }
	return map[string]any{
		"totalRows": c.Rows(), "loadedRows": c.Loaded, "errorRows": c.Errors, "errorRowsAfterResumed": j.WindowErrors, "unselectedRows": c.Unselected,
		"receivedBytes": c.Bytes, "taskExecuteTimeMs": c.Ms, "receivedBytesRate": perSecond(c.Bytes), "loadRowsRate": perSecond(c.Loaded),
		"committedTaskNum": c.Batches, "abortedTaskNum": failures, "runningTxns": []int64{},
		"unconvertedValues": c.Unconverted, "emptyMessages": c.Empty, "missedMessages": c.Missed,
	}
}

// showRoutineTasks has a task's latest transaction, since a task runs many. The column JobName, by which
// the statement chooses, is not among Doris'.
func showRoutineTasks(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	r := &Result{Columns: strings.Fields("TaskId TxnId TxnStatus JobId CreateTime ExecuteStartTime Timeout BeId DataSourceProperties JobName")}
	jobs, err := s.routineLoads(st)
	for _, j := range jobs {
		for _, task := range s.Routines.Status(j.RoutineLoad).Tasks {
			txnID, txnState, offsets := int64(-1), result.Null, map[int32]int64{}
			for _, n := range task.Partitions {
				c := j.Cursor(n)
				offsets[n] = c.Next
				if c.TxnID != 0 {
					txnID, txnState = max(txnID, c.TxnID), "VISIBLE"
				}
			}
			s.Catalog.View(func(state *meta.State) {
				if t := state.Txn(txnID); t != nil {
					txnState = t.Status()
				}
			})
			settings, _ := routine.ParseSettings(j.Properties) // checked when they were set
			started := s.localTime(task.Started.UnixMilli())
			r.Rows = append(r.Rows, []string{
				fmt.Sprintf("%d-%d-%d", j.ID, j.Epoch, task.BackendID), itoa(txnID), txnState, itoa(j.ID), started, started,
				itoa(int64(settings.Interval / time.Second)), itoa(task.BackendID), asJSON(offsets), j.Name,
			})
		}
	}
	return r, err
}

// showCreateRoutineLoad gives the statement of a job that continues where this one stands.
func showCreateRoutineLoad(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"JobId", "JobName", "CreateStmt"}, like: 1}
	jobs, err := s.routineLoads(st)
	for _, j := range jobs {
		var partitions, offsets []string
		for _, c := range j.Cursors {
			partitions, offsets = append(partitions, itoa(c.Partition)), append(offsets, itoa(c.Next))
		}
		source := shownSource(j.RoutineLoad)
		source["kafka_partitions"], source["kafka_offsets"] = strings.Join(partitions, ", "), strings.Join(offsets, ", ")
		delete(source, routine.DefaultOffsets)
		create := &ddl.PutRoutineLoad{Name: j.Name, Table: j.On.Table, Clauses: j.Clauses, Properties: j.Properties, Source: source, Comment: &j.Comment}
		r.Rows = append(r.Rows, []string{itoa(j.ID), j.Name, create.String()})
	}
	return r, err
}

// stalledRoutineLoads has a problem for each job that an error has paused, or that keeps failing.
func (s *Server) stalledRoutineLoads(user *access.User) (list []Problem) {
	var jobs []access.RoutineLoad
	s.Catalog.View(func(st *meta.State) {
		for _, j := range st.RoutineLoadsOf(0) {
			jobs = append(jobs, access.RoutineLoad{RoutineLoad: j, On: st.RoutineScope(j)})
		}
	})
	for _, j := range jobs {
		name, reason, status := j.On.DB+"."+j.Name, j.Reason, s.Routines.Status(j.RoutineLoad)
		if user == nil || !user.SeesRows(j.User, j.On) {
			reason, status.Failing = withoutMessages(reason), withoutMessages(status.Failing)
		}
		p := Problem{Kind: problemRoutineLoad, On: j.On, What: fmt.Sprintf("routine load %s is paused: %s", name, reason)}
		switch {
		case j.State == meta.RoutineWaiting:
			p.Cure = "remove the reason, mostly brokers that are down or refuse the login. To give the job up: STOP ROUTINE LOAD FOR " + name
		case j.State == meta.RoutineFailed:
			p.Cure = fmt.Sprintf("remove the reason, then RESUME ROUTINE LOAD FOR %s. To leave it paused: PAUSE ROUTINE LOAD FOR %[1]s", name)
		case j.State == meta.RoutineRunning && status.Failing != "":
			p.What, p.Cure = fmt.Sprintf("routine load %s keeps failing: %s", name, status.Failing), "remove the reason. The job goes on by itself"
		default:
			continue
		}
		list = append(list, p)
	}
	return list
}
