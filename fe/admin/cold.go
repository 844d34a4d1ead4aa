package admin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/query/files"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
	"dorisgo/sql/token"
)

const (
	// probeTimeout bounds the requests that try a resource, and listTimeout that of listBriefly.
	probeTimeout, listTimeout = 45 * time.Second, 5 * time.Second
	// namedStrays is how many folders a warning names.
	namedStrays = 100
	// maxCooldown keeps a cooldown_ttl within a time.Duration.
	maxCooldown = 200 * 365 * 24 * time.Hour
)

// coldStatement runs the statements of docs/cold.md, except SHOW.
func (s *request) coldStatement(ctx context.Context, st *ddl.ColdStatement) error {
	err := s.user.CatchUp(ctx)
	if err != nil {
		return err
	}
	var resource *meta.Resource
	var policy *meta.StoragePolicy
	var noResource, noPolicy error
	s.Catalog.View(func(state *meta.State) {
		resource, noResource = state.Resource(st.Name)
		policy, noPolicy = state.StoragePolicy(st.Name)
	})
	var c meta.Command
	switch kind, _ := ddl.About(st); {
	case kind == "DROP RESOURCE":
		c = &meta.DropResource{Name: st.Name, IfExists: st.Lenient}
		s.warnOfObjectsLeft(ctx, resource)
	case kind == "DROP STORAGE POLICY":
		c = &meta.DropStoragePolicy{Name: st.Name, IfExists: st.Lenient}
	case st.Object == ddl.Resource && st.Verb != "CREATE" && resource == nil:
		err = noResource
	case kind == "ADMIN CLAIM RESOURCE":
		return s.claimResource(ctx, resource)
	case kind == "ALTER STORAGE POLICY" && policy == nil:
		err = noPolicy
	case st.Object == ddl.Resource:
		c, err = s.putResource(ctx, st, resource)
	default:
		c, err = s.putPolicy(st, policy)
	}
	if err != nil {
		return err
	}
	return s.changeForLoads(ctx, c) // the next query must find the new keys on all backends
}

// putResource gets the resource that has the statement's name, or nil.
func (s *request) putResource(ctx context.Context, st *ddl.ColdStatement, old *meta.Resource) (meta.Command, error) {
	r := meta.Resource{Name: st.Name, Properties: map[string]string{}}
	if st.Verb == "ALTER" {
		r.ID, r.Properties = old.ID, maps.Clone(old.Properties)
	}
	given, err := files.ResourceProperties(st.Properties)
	if err != nil {
		return nil, err
	}
	maps.Copy(r.Properties, given)
	maps.DeleteFunc(r.Properties, func(_, v string) bool { return v == "" })
	parsed, err := files.ParseResource(r.Properties)
	if err != nil {
		return nil, err
	}
	if err := s.user.CheckBucket(s.Limits().S3Endpoints, parsed.S3); err != nil {
		return nil, err
	}
	r.Location = parsed.URL()
	if st.Verb == "ALTER" {
		if err := s.checkAddress(ctx, old, &r, parsed); err != nil {
			return nil, err
		}
	}
	for _, key := range files.IgnoredByResources {
		if given[key] != "" {
			s.user.Warn("property " + key + " is ignored: backends choose their connections and timeouts")
		}
	}
	var found *bepb.ResourceReply
	if parsed.Probed && (old == nil || st.Verb == "ALTER") {
		found, err = s.probeResource(ctx, &r, parsed.S3.Endpoint)
	}
	// A folder that already has rows may be in use by a release that writes no tokens.
	if len(found.GetPartitionIds()) == 0 {
		r.Ownership = meta.FolderOwned
	}
	return &meta.PutResource{Resource: r, IfNotExists: st.Lenient}, err
}

// checkAddress refuses an ALTER RESOURCE that would leave objects behind. parsed has the properties of next.
func (s *request) checkAddress(ctx context.Context, old, next *meta.Resource, parsed *files.Resource) error {
	was, err := files.ParseResource(old.Properties)
	switch {
	case err != nil:
		return err
	case next.Location != old.Location:
		return doriserr.New(doriserr.BadProperty, "s3.bucket and s3.root.path of a resource cannot be changed, since its objects would stay behind")
	case parsed.S3.Plain && !was.S3.Plain:
		return doriserr.New(doriserr.BadProperty, "s3.endpoint of a resource cannot be changed from HTTPS to HTTP, which would send its rows unencrypted")
	case parsed.S3.Endpoint == was.S3.Endpoint:
		return nil
	}
	if err := s.checkMoved(ctx, old, next); err != nil {
		return doriserr.New(doriserr.BadProperty, "s3.endpoint cannot be changed to %s: %v", parsed.S3.Endpoint, err)
	}
	return nil
}

// checkMoved wants the cluster's folder at the endpoint of next. It writes nothing there.
func (s *request) checkMoved(ctx context.Context, old, next *meta.Resource) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	before, errOld := s.listBriefly(ctx, old) // often the old address is gone
	found, err := s.UseResource(ctx, next, &bepb.ResourceRequest{Action: bepb.ResourceRequest_LIST})
	if err != nil {
		return err
	}
	needed := meta.Read(s.Catalog, (*meta.State).ColdPartitions)
	for _, id := range found.PartitionIds {
		delete(needed, id)
	}
	for _, id := range before {
		if needed[id] != "" {
			return fmt.Errorf("it lacks the objects of partition %d, so first copy all of %s there", id, old.Location)
		}
	}
	known := len(found.PartitionIds) > 0 // the folder is named after the cluster
	if !known && len(old.Tokens) > 0 {
		tokens, err := s.UseResource(ctx, next, &bepb.ResourceRequest{Action: bepb.ResourceRequest_PLACE_TOKEN})
		if err != nil {
			return err
		}
		known = slices.ContainsFunc(tokens.OtherTokens, func(name string) bool { return slices.Contains(old.Tokens, name) })
	}
	if !known {
		return fmt.Errorf("it has no objects of this cluster, so first copy all of %s there", old.Location)
	}
	if errOld != nil {
		s.user.Warn("the old endpoint cannot be listed, so the new one was not checked for missing partitions")
	}
	return nil
}

// listBriefly returns the partitions that have objects in a resource, for a statement that can do without them.
func (s *request) listBriefly(ctx context.Context, r *meta.Resource) ([]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	reply, err := s.UseResource(ctx, r, &bepb.ResourceRequest{Action: bepb.ResourceRequest_LIST})
	return reply.GetPartitionIds(), err
}

// probeResource tries a resource on all backends, and lists the cluster's folder there.
func (s *request) probeResource(ctx context.Context, r *meta.Resource, endpoint string) (*bepb.ResourceReply, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, probeTimeout, doriserr.New(doriserr.Analysis, "%s does not answer", endpoint))
	defer cancel()
	if _, err := s.UseResource(ctx, r, &bepb.ResourceRequest{Action: bepb.ResourceRequest_PROBE}); err != nil {
		return nil, fmt.Errorf("backends must be able to list, write, read and delete objects in %s: %w", r.Location, err)
	}
	return s.UseResource(ctx, r, &bepb.ResourceRequest{Action: bepb.ResourceRequest_LIST})
}

func (s *request) claimResource(ctx context.Context, r *meta.Resource) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	strays, err := s.ClaimResource(ctx, r)
	if err != nil {
		return fmt.Errorf("cannot claim the folder in %s: %w", r.Location, err)
	}
	if len(strays) > 0 {
		s.user.Warn(fmt.Sprintf("%d folders in %s belong to partitions that this cluster neither has nor recorded as erased, such as %v. "+
			"They stay: delete them yourself unless another cluster or an orphan needs them", len(strays), r.Location, strays[:min(len(strays), namedStrays)]))
	}
	return nil
}

func (s *request) warnOfObjectsLeft(ctx context.Context, r *meta.Resource) {
	if r == nil {
		return
	}
	if left, err := s.listBriefly(ctx, r); err != nil || len(left) > 0 {
		s.user.Warn("nothing deletes the objects that are left in " + r.Location + " any more: delete them yourself, or create the resource again for a day")
	}
}

// putPolicy gets the policy that has the statement's name, or nil.
func (s *request) putPolicy(st *ddl.ColdStatement, old *meta.StoragePolicy) (meta.Command, error) {
	bad := func(format string, args ...any) (meta.Command, error) {
		return nil, doriserr.New(doriserr.BadProperty, format, args...)
	}
	for _, key := range slices.Sorted(maps.Keys(st.Properties)) {
		if !slices.Contains([]string{"storage_resource", "cooldown_ttl", "cooldown_datetime"}, key) {
			return bad("property %.64q is not supported by a storage policy, which takes storage_resource, and cooldown_ttl or cooldown_datetime", key)
		}
	}
	p := meta.StoragePolicy{Name: st.Name, Resource: st.Properties["storage_resource"]}
	if st.Verb == "ALTER" {
		if p.Resource != "" && p.Resource != old.Resource {
			return bad("the storage_resource of a policy cannot be changed, since its objects would stay behind")
		}
		p.ID, p.Resource = old.ID, old.Resource
	}
	switch ttl, at := strings.ToLower(strings.TrimSpace(st.Properties["cooldown_ttl"])), st.Properties["cooldown_datetime"]; {
	case p.Resource == "":
		return bad("Missing [storage_resource] in properties")
	case (ttl == "") == (at == ""):
		return bad("a storage policy needs either cooldown_ttl or cooldown_datetime")
	case at != "":
		t, err := time.ParseInLocation(time.DateTime, at, s.user.Vars.Location())
		p.AtMs = t.UnixMilli()
		if err != nil || p.AtMs <= 0 {
			return bad("invalid cooldown_datetime '%.40s': write a time after 1970, such as 2030-01-01 00:00:00", at)
		}
	default:
		seconds, err := strconv.ParseUint(ttl, 10, 64)
		p.AfterS = int64(cmp.Or(seconds, uint64(prop.TTLDuration(ttl).Seconds())))
		if err != nil && p.AfterS <= 0 || seconds > uint64(maxCooldown.Seconds()) {
			return bad("invalid cooldown_ttl '%.40s': write seconds, or hours, days, weeks or years up to 200y, such as 3600, 12h or 7d", ttl)
		}
	}
	return &meta.PutStoragePolicy{Policy: p, IfNotExists: st.Lenient}, nil
}

func (s *request) setPartitionPolicy(t *meta.Table, st *ddl.SetPartitionPolicy) (meta.Command, error) {
	if !t.Partitioned() { // its one partition has the table's policy
		_, unknown := t.Named(st.Partitions)
		c, err := s.alterTable(&ddl.AlterTableSet{Name: st.Name, Properties: []ddl.Property{{Key: prop.StoragePolicy, Value: st.Policy}}})
		return c, cmp.Or(unknown, err)
	}
	if t.Props.StoragePolicy == "" && st.Partitions == nil {
		s.user.Warn("partitions that are created later get no storage policy: ALTER TABLE ... SET gives them one too")
	}
	s.warnOfPolicy(t, !t.Cools() && st.Policy != "")
	return &meta.SetPartitionPolicy{TableID: t.ID, Partitions: st.Partitions, Policy: st.Policy}, nil
}

// preferTablePolicy does what Doris does with a new table that has a policy, and others for its partitions.
func (s *request) preferTablePolicy(t *meta.Table) {
	if t.Props.StoragePolicy == "" {
		return
	}
	var ignored bool
	for _, p := range t.Partitions {
		ignored = ignored || t.PolicyOf(p) != t.Props.StoragePolicy
		p.StoragePolicy = ""
	}
	if ignored {
		s.user.Warn("all partitions get the table's storage policy: use ALTER TABLE ... MODIFY PARTITION to give some another one")
	}
}

// warnOfPolicy tells what a table gives up with its first storage policy.
func (s *request) warnOfPolicy(t *meta.Table, first bool) {
	if !first {
		return
	}
	if !t.Partitioned() {
		s.user.Warn("table " + t.Name + " has no partitions, so it cools only when it has had no write for the whole cooldown_ttl")
	}
	if t.Keys == meta.UniqueKeys {
		s.user.Warn("the cold partitions of table " + t.Name + " keep their key index on the backends' disks, and refuse partial updates")
	}
}

// hasColdRows goes by the backends' last reports, which only the leader has.
func (s *request) hasColdRows(ctx context.Context, t *meta.Table) bool {
	if !t.Cools() {
		return false
	}
	if !s.Cluster.Follows() {
		return s.Cluster.Reports.Size(t.Partitions...).ColdBytes > 0
	}
	reply, err := s.Cluster.AskLeader(ctx, s.user, fmt.Sprintf("SHOW DATA FROM %s.%s", token.AppendName(nil, s.databaseName(t)), token.AppendName(nil, t.Name)), ChangeTimeout)
	if err != nil || len(reply.Rows) == 0 {
		return true
	}
	cells := reply.Rows[0].Cells
	return !strings.HasPrefix(cells[len(cells)-1], "0.000") // RemoteSize
}

// checkColdRewrite refuses a schema change that would copy cold rows to the backends' disks, which are not sized for them.
func (s *request) checkColdRewrite(ctx context.Context, t, def *meta.Table, distributed bool) error {
	rewrites := s.needsRewrite(t, def, distributed)
	if rewrites && s.hasColdRows(ctx, t) {
		return doriserr.New(doriserr.Unsupported, "this change rewrites table %s, which has rows in S3: create a new table with the same storage policy, and fill it partition by partition with INSERT ... SELECT", t.Name)
	}
	for _, d := range t.Dropped {
		if rewrites && d.InBin() && t.PolicyOf(d.Partition) != "" {
			return doriserr.New(doriserr.Unsupported, "this change also rewrites partition %s in the recycle bin, which may have rows in S3: "+
				"erase it first with DROP CATALOG RECYCLE BIN WHERE 'PartitionId' = %d", d.Partition.Name, d.Partition.ID)
		}
	}
	return nil
}
