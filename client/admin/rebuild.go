package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"dorisgo/client"
)

// rotatedName finds the cluster in the name of a snapshot that a Rotation has made.
var rotatedName = regexp.MustCompile(`-([0-9a-f]{8})-\d{8}-\d{6}$`)

// cluster is empty unless a Rotation has made the snapshot.
func (s Snapshot) cluster() string {
	if found := rotatedName.FindStringSubmatch(s.Name); found != nil {
		return found[1]
	}
	return ""
}

func (s Snapshot) global() bool { return s.Status == "OK" && s.DB == "" }

// Rebuild restores into a new cluster what a Rotation has saved of a lost one, and goes on where an earlier call has stopped.
// o is a restore, whose Snapshot is the global one, or empty for the newest.
func Rebuild(ctx context.Context, c *client.Conn, o BackupOrder, progress io.Writer) (done []BackupJob, err error) {
	own, err := clusterHash(ctx, c)
	if err != nil {
		return nil, err
	}
	all, err := Snapshots(ctx, c, o.Repository)
	if err != nil {
		return nil, err
	}
	global, err := chooseGlobal(all, o.Snapshot, own)
	if err != nil {
		return nil, err
	}
	statement := fmt.Sprintf("RESTORE GLOBAL SNAPSHOT %s FROM %s", name(global.Name), name(o.Repository))
	if _, err := ask(ctx, c, "%s PROPERTIES ('hold' = 'true')", statement); err != nil {
		return nil, err
	}
	fmt.Fprintln(progress, "restored the accounts and settings of", global.Name)
	snapshots := snapshotsOf(all, global, progress)
	var failures []error
	for _, db := range strings.Fields(strings.NewReplacer(".*,", "", ".*", "").Replace(global.Tables)) {
		o.DB = db
		o.Snapshot = snapshots[db]
		if job, err := o.resume(ctx, c, progress); err != nil {
			failures = append(failures, fmt.Errorf("cannot restore database %s: %w", db, err))
		} else {
			done = append(done, *job)
		}
	}
	if len(failures) > 0 {
		return done, fmt.Errorf("%w\nOnly root can log in until the rebuild ends. Run this command again, or end it without these databases: %s", errors.Join(failures...), statement)
	}
	_, err = ask(ctx, c, "%s", statement)
	return done, err
}

// chooseGlobal finds a global snapshot by its name, or else the newest of the only other cluster. The new cluster's schedule may have run already.
func chooseGlobal(all []Snapshot, named, own string) (Snapshot, error) {
	newest := map[string]Snapshot{}
	for _, s := range all {
		if s.global() && s.cluster() != "" && (s.Name == named || named == "" && s.cluster() != own) {
			newest[s.cluster()] = s
		}
	}
	var names []string
	for _, cluster := range slices.Sorted(maps.Keys(newest)) {
		if len(newest) == 1 {
			return newest[cluster], nil
		}
		names = append(names, newest[cluster].Name)
	}
	if len(names) > 0 {
		return Snapshot{}, fmt.Errorf("the repository has backups of several clusters: name one of the snapshots %s", strings.Join(names, ", "))
	}
	return Snapshot{}, errors.New("found no such backup of another cluster, which `dorisgo backup rotate` makes if it is given no database: " +
		"see `dorisgo backup list`, and restore single databases with `dorisgo backup restore`")
}

// snapshotsOf names the snapshot of each database that goes with a global one: the last before its cluster's next global one.
func snapshotsOf(all []Snapshot, global Snapshot, progress io.Writer) map[string]string {
	names := map[string]string{}
	for _, s := range all {
		switch {
		case s.cluster() != global.cluster():
		case s.Status != "OK":
			fmt.Fprintf(progress, "warning: snapshot %s is passed over: %s\n", s.Name, s.Status)
		case s.global() && s.Timestamp > global.Timestamp:
			return names
		default:
			names[s.DB] = s.Name
		}
	}
	return names
}

// resume is Run for a restore, unless one into the database has finished or is running.
func (o *BackupOrder) resume(ctx context.Context, c *client.Conn, progress io.Writer) (*BackupJob, error) {
	jobs, err := ask(ctx, c, "SHOW RESTORE FROM %s WHERE State != 'CANCELLED'", name(o.DB))
	switch {
	case err != nil:
		return nil, err
	case len(jobs) > 0:
		o.Snapshot = jobs[len(jobs)-1]["Label"]
		return o.await(ctx, c, "RESTORE", nil, progress)
	case o.Snapshot == "":
		return nil, errors.New("the repository has no snapshot of it")
	}
	fmt.Fprintln(progress, "restoring", o.Snapshot)
	return o.Run(ctx, c, progress)
}
