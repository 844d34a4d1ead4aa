package backup

import (
	"context"
	"slices"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// Timestamp is a snapshot's moment in UTC, as backup_timestamp has it.
func Timestamp(m *bepb.Manifest) string {
	return time.UnixMilli(m.MomentMs).UTC().Format("2006-01-02-15-04-05")
}

// Tables are a snapshot's tables and views.
func Tables(m *bepb.Manifest) (tables []*meta.Table, err error) {
	for _, encoded := range m.Tables {
		t, err := meta.DecodeTable(encoded)
		if err != nil {
			return nil, err
		}
		tables = append(tables, t)
	}
	return tables, nil
}

func address(repo *meta.Repository) *bepb.RepositoryAddress {
	return &bepb.RepositoryAddress{Location: repo.Location, Properties: repo.Properties}
}

// Repository finds a repository by name.
func (j *Jobs) Repository(name string) (repo *meta.Repository, err error) {
	j.Node.View(func(st *meta.State) { repo, err = st.Repository(name) })
	return repo, err
}

func (j *Jobs) writable(name string) (*meta.Repository, error) {
	repo, err := j.Repository(name)
	if err == nil && repo.ReadOnly {
		return nil, refuse("Repository %s is read only", name)
	}
	return repo, err
}

// use sends a request to the first backend that answers.
func (j *Jobs) use(ctx context.Context, repo *meta.Repository, q *bepb.RepositoryRequest) (reply *bepb.RepositoryReply, err error) {
	backends := meta.Read(j.Node, (*meta.State).Backends)
	q.Repository = address(repo)
	err = j.Router.Health().Ask(ctx, backends, func(be *meta.Backend) error {
		return j.call(be, func(c bepb.BackendClient) (err error) {
			reply, err = c.UseRepository(ctx, q)
			return err
		})
	})
	return reply, err
}

// Prepare makes sure that a new repository can be used.
func (j *Jobs) Prepare(ctx context.Context, repo *meta.Repository) error {
	q := &bepb.RepositoryRequest{Action: bepb.RepositoryRequest_PREPARE}
	if repo.ReadOnly {
		q.Action = bepb.RepositoryRequest_LIST
	}
	_, err := j.use(ctx, repo, q)
	return err
}

// Snapshots are the sorted names of a repository's snapshots.
func (j *Jobs) Snapshots(ctx context.Context, repo *meta.Repository) ([]string, error) {
	reply, err := j.use(ctx, repo, &bepb.RepositoryRequest{Action: bepb.RepositoryRequest_LIST})
	return reply.GetSnapshots(), err
}

// Manifest is nil if there is no such snapshot.
func (j *Jobs) Manifest(ctx context.Context, repo *meta.Repository, snapshot string) (*bepb.Manifest, error) {
	reply, err := j.use(ctx, repo, &bepb.RepositoryRequest{Action: bepb.RepositoryRequest_READ, Snapshot: snapshot})
	return reply.GetManifest(), err
}

// find reads a snapshot that is to be restored.
func (j *Jobs) find(ctx context.Context, repository, snapshot string) (*meta.Repository, *bepb.Manifest, error) {
	repo, err := j.Repository(repository)
	if err != nil {
		return nil, nil, err
	}
	m, err := j.Manifest(ctx, repo, snapshot)
	if err == nil && m == nil {
		err = noSnapshot(snapshot, repo)
	}
	return repo, m, err
}

// Drop removes a snapshot, and all files that no other one needs.
func (j *Jobs) Drop(ctx context.Context, repository, snapshot string, ifExists bool) error {
	repo, err := j.writable(repository)
	if err != nil {
		return err
	}
	// This only spares jobs a failure: leases keep the snapshots whole.
	j.Node.View(func(st *meta.State) { err = st.CheckRepositoryIdle(repository) })
	var reply *bepb.RepositoryReply
	if err == nil {
		reply, err = j.use(ctx, repo, &bepb.RepositoryRequest{Action: bepb.RepositoryRequest_DROP, Snapshot: snapshot})
	}
	if err != nil {
		j.DropFailedMs.Store(time.Now().UnixMilli())
		return err
	}
	j.DropFailedMs.Store(0)
	if !ifExists && !slices.Contains(reply.Snapshots, snapshot) {
		return noSnapshot(snapshot, repo)
	}
	return nil
}

func noSnapshot(name string, repo *meta.Repository) error {
	return refuse("snapshot %s does not exist: see SHOW SNAPSHOT ON %s", name, repo.Name)
}
