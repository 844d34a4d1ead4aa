package admin

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"dorisgo/client"
	"dorisgo/doriserr"
	"dorisgo/internal/retry"
)

// Snapshot is a backup in a repository.
type Snapshot struct {
	Name      string `json:"name"`
	Timestamp string `json:"timestamp"`
	DB        string `json:"database"`
	Tables    string `json:"tables"`
	Size      Bytes  `json:"bytes"`
	Status    string `json:"status"`
}

// Repositories are the names of the repositories.
func Repositories(ctx context.Context, c Runner) ([]string, error) {
	return list(ctx, c, "SHOW REPOSITORIES", func(r row) string { return r["RepoName"] })
}

// Snapshots lists a repository, oldest first.
func Snapshots(ctx context.Context, c *client.Conn, repository string) ([]Snapshot, error) {
	return list(ctx, c, "SHOW SNAPSHOT ON "+name(repository)+" ORDER BY Timestamp", func(r row) Snapshot {
		return Snapshot{r["Snapshot"], r["Timestamp"], r["Database"], r["Tables"], Bytes(r.number("Bytes")), r["Status"]}
	})
}

// DropSnapshot deletes a snapshot and lists those that are left.
func DropSnapshot(ctx context.Context, c *client.Conn, repository, snapshot string) ([]Snapshot, error) {
	if _, err := ask(ctx, c, "DROP SNAPSHOT %s ON %s", name(snapshot), name(repository)); err != nil {
		return nil, err
	}
	return Snapshots(ctx, c, repository)
}

// BackupOrder is a backup or restore to run.
type BackupOrder struct {
	Restore                  bool
	Repository, Snapshot, DB string
	// Tables are NAME or, in a restore, NAME=NEW_NAME. Without any, all are taken.
	Tables []string
	// Replicas is 0 for the default.
	Replicas int
	Timeout  time.Duration
}

// BackupJob is a finished backup or restore.
type BackupJob struct {
	ID       int64  `json:"id"`
	Snapshot string `json:"snapshot"`
	DB       string `json:"database"`
	Created  string `json:"create_time"`
	Finished string `json:"finish_time"`
}

func (o *BackupOrder) statement() (verb, text string) {
	verb, direction := "BACKUP", "TO"
	if o.Restore {
		verb, direction = "RESTORE", "FROM"
	}
	text = fmt.Sprintf("%s SNAPSHOT %s.%s %s %s", verb, name(o.DB), name(o.Snapshot), direction, name(o.Repository))
	var tables []string
	for _, t := range o.Tables {
		if old, alias, renamed := strings.Cut(t, "="); renamed && o.Restore {
			tables = append(tables, name(old)+" AS "+name(alias))
		} else {
			tables = append(tables, name(t))
		}
	}
	if len(tables) > 0 {
		text += " ON (" + strings.Join(tables, ", ") + ")"
	}
	text += fmt.Sprintf(" PROPERTIES ('timeout' = '%d'", o.Timeout/time.Second)
	if o.Replicas != 0 {
		text += fmt.Sprintf(", 'replication_num' = '%d'", o.Replicas)
	}
	return verb, text + ")"
}

// Run starts the job and waits for its end, also across a change of frontends.
func (o *BackupOrder) Run(ctx context.Context, c *client.Conn, progress io.Writer) (*BackupJob, error) {
	verb, text := o.statement()
	_, failure := c.Run(ctx, text)
	if failure != nil && !client.Is(failure, doriserr.IncompleteBackup) {
		return nil, failure
	}
	_ = TellWarnings(ctx, c, progress) //nolint:errcheck // the next statement reports a lost connection
	return o.await(ctx, c, verb, failure, progress)
}

// await waits for the end of the job. failure is the error of its statement.
func (o *BackupOrder) await(ctx context.Context, c *client.Conn, verb string, failure error, progress io.Writer) (*BackupJob, error) {
	ctx, cancel := context.WithTimeout(ctx, o.Timeout+time.Minute)
	defer cancel()
	for told := ""; ; {
		job, err := o.latest(ctx, c, verb)
		state := strings.TrimSpace(job["State"] + " " + job["Progress"] + " " + job["TaskErrMsg"])
		switch {
		case err != nil:
			if again := c.Again(ctx); again != nil {
				err = again
			}
			state = err.Error()
		case job == nil:
			return nil, fmt.Errorf("the cluster no longer remembers the job of snapshot %s", o.Snapshot)
		case job["State"] == "FINISHED" && failure != nil: // under a leader of 0.8.0
			return nil, failure
		case job["State"] == "FINISHED":
			return &BackupJob{job.number("JobId"), o.Snapshot, o.DB, job["CreateTime"], job["FinishedTime"]}, nil
		case job["State"] == "CANCELLED":
			return nil, fmt.Errorf("job %s failed: %s", job["JobId"], job["Status"])
		}
		if state != told {
			told = state
			fmt.Fprintln(progress, state)
		}
		if !retry.Sleep(ctx, 250*time.Millisecond) {
			return nil, fmt.Errorf("%w: the job may still run, see SHOW %s FROM %s", ctx.Err(), verb, name(o.DB))
		}
	}
}

func (o *BackupOrder) latest(ctx context.Context, c *client.Conn, verb string) (job row, err error) {
	rows, err := ask(ctx, c, "SHOW %s FROM %s", verb, name(o.DB))
	for _, r := range rows {
		if r["SnapshotName"] == o.Snapshot || r["Label"] == o.Snapshot {
			job = r
		}
	}
	return job, err
}
