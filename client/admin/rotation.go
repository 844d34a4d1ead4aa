package admin

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"dorisgo/client"
	"dorisgo/doriserr"
	"dorisgo/internal/retry"
)

// Rotation backs up databases into snapshots named PREFIX-DATABASE-CLUSTER-TIME, and deletes the oldest of these.
type Rotation struct {
	Repository, Prefix string
	// Databases is empty for the whole cluster: a global snapshot, whose DATABASE is empty, and all databases that have tables or views.
	Databases []string
	// Keep is how many snapshots of each database stay, the new one included.
	Keep int
	// Timeout bounds each database's backup.
	Timeout time.Duration

	// cluster is the clusterHash.
	cluster string
}

// Rotated is the outcome for one database.
type Rotated struct {
	DB       string `json:"database"`
	Snapshot string `json:"snapshot"`
	Deleted  string `json:"deleted"`
}

// rotationTime is the end of a snapshot's name, in UTC. Such names sort by time.
const rotationTime = "20060102-150405"

// Deletions are repeated for busyWait, which outlasts the lock that a crashed backup leaves in a repository.
const busyWait, busyPause = 12 * time.Minute, 3 * time.Second

var (
	rotationPrefix = regexp.MustCompile(`^[-\w]{1,40}$`)
	notInSnapshot  = regexp.MustCompile(`[^-\w]`)
)

// Check refuses a prefix or a number that Run cannot use.
func (r *Rotation) Check() error {
	if r.Keep < 1 {
		return fmt.Errorf("cannot keep %d snapshots: give 1 or more", r.Keep)
	}
	if !rotationPrefix.MatchString(r.Prefix) {
		return fmt.Errorf("invalid prefix %q: use up to 40 ASCII letters, digits, _ and -", r.Prefix)
	}
	return nil
}

// stem begins the names of a database's snapshots. A hash tells apart the names that had to be changed.
func (r *Rotation) stem(db string) string {
	short := fmt.Sprintf("%.50s", notInSnapshot.ReplaceAllString(db, "_"))
	if short != db {
		short += fmt.Sprintf("_%.4x", sha256.Sum256([]byte(db)))
	}
	return fmt.Sprintf("%s-%s-%s-", r.Prefix, short, r.cluster)
}

// clusterHash tells a cluster's snapshots from those of others that share its repository.
func clusterHash(ctx context.Context, c *client.Conn) (hash string, err error) {
	frontends, err := ask(ctx, c, "SHOW FRONTENDS")
	for _, f := range frontends {
		hash = fmt.Sprintf("%.4x", sha256.Sum256([]byte(f["ClusterId"])))
	}
	return hash, err
}

// Run backs up each database, even if an earlier one fails. It deletes a database's old snapshots only after the new one is complete.
func (r *Rotation) Run(ctx context.Context, c *client.Conn, progress io.Writer) (done []Rotated, err error) {
	if err := r.Check(); err != nil {
		return nil, err
	}
	if r.cluster, err = clusterHash(ctx, c); err != nil {
		return nil, err
	}
	databases, err := r.smallestFirst(ctx, c)
	if err != nil {
		return nil, err
	}
	if len(r.Databases) == 0 {
		databases = slices.Insert(databases, 0, "")
	}
	snapshots := sync.OnceValues(func() ([]Snapshot, error) { return Snapshots(ctx, c, r.Repository) })
	var failures []error
	var pruneErr error
	for _, db := range databases {
		order := BackupOrder{Repository: r.Repository, Snapshot: r.stem(db) + time.Now().UTC().Format(rotationTime), DB: db, Timeout: r.Timeout}
		if err := order.save(ctx, c, progress); err != nil {
			failures = append(failures, err)
			_ = c.Again(ctx) //nolint:errcheck // the session may be broken; the next statement reports if it still is
			continue
		}
		made := Rotated{DB: db, Snapshot: order.Snapshot}
		if pruneErr == nil { // a later success would end the alert about a failed deletion
			pruneErr = r.prune(ctx, c, snapshots, &made)
		}
		done = append(done, made)
	}
	// The wait comes last, so that it holds up no backup.
	for end := time.Now().Add(busyWait); client.Is(pruneErr, doriserr.RepositoryBusy) && time.Now().Before(end) && retry.Sleep(ctx, busyPause); {
		pruneErr = nil
		for i := 0; i < len(done) && pruneErr == nil; i++ {
			pruneErr = r.prune(ctx, c, snapshots, &done[i])
		}
	}
	return done, errors.Join(append(failures, pruneErr)...)
}

// save backs up a database, or else what is global.
func (o *BackupOrder) save(ctx context.Context, c *client.Conn, progress io.Writer) error {
	if o.DB != "" {
		if _, err := o.Run(ctx, c, progress); err != nil {
			return fmt.Errorf("cannot back up database %s: %w", o.DB, err)
		}
		return nil
	}
	if _, err := ask(ctx, c, "BACKUP GLOBAL SNAPSHOT %s TO %s", name(o.Snapshot), name(o.Repository)); err != nil {
		return fmt.Errorf("cannot back up the accounts and settings: %w", err)
	}
	return TellWarnings(ctx, c, progress)
}

// prune deletes a database's surplus snapshots, and notes them in made. It may be repeated.
func (r *Rotation) prune(ctx context.Context, c *client.Conn, snapshots func() ([]Snapshot, error), made *Rotated) error {
	all, err := snapshots()
	if err != nil {
		return fmt.Errorf("cannot find the old snapshots: %w", err)
	}
	made.Deleted = ""
	for _, old := range r.surplus(all, *made) {
		if _, err := ask(ctx, c, "DROP SNAPSHOT IF EXISTS %s ON %s", name(old), name(r.Repository)); err != nil {
			return fmt.Errorf("cannot delete the old snapshot %s: %w", old, err)
		}
		made.Deleted = strings.TrimPrefix(made.Deleted+", "+old, ", ")
	}
	return nil
}

// surplus never has the snapshot just made, even if a wrong clock has given others later names.
func (r *Rotation) surplus(all []Snapshot, made Rotated) (names []string) {
	stem := r.stem(made.DB)
	for _, s := range all {
		stamp, ours := strings.CutPrefix(s.Name, stem)
		if _, err := time.Parse(rotationTime, stamp); ours && err == nil && s.DB == made.DB && s.Name != made.Snapshot {
			names = append(names, s.Name)
		}
	}
	slices.Sort(names)
	return names[:max(0, len(names)+1-r.Keep)]
}

// smallestFirst orders the databases so that one that outlasts the caller's deadline holds up no smaller one.
// Named databases without tables come last: a later success would end the alert about a misspelled name.
func (r *Rotation) smallestFirst(ctx context.Context, c *client.Conn) (names []string, err error) {
	const query = "SELECT /*+ SET_VAR(sql_select_limit = 9223372036854775807) */ table_schema AS db " + // a global limit would hide databases
		"FROM information_schema.tables WHERE table_schema NOT IN ('information_schema', 'mysql') GROUP BY table_schema"
	rows, err := ask(ctx, c, query+" ORDER BY sum(data_length), table_schema")
	if err != nil { // sizes come from the leader, and are not worth a missed backup
		rows, err = ask(ctx, c, query)
	}
	for _, row := range rows {
		if len(r.Databases) == 0 || slices.Contains(r.Databases, row["db"]) {
			names = append(names, row["db"])
		}
	}
	for _, db := range r.Databases {
		if !slices.Contains(names, db) {
			names = append(names, db)
		}
	}
	return names, err
}
