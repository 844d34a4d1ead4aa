package meta

import (
	"fmt"
	"reflect"

	"google.golang.org/protobuf/proto"

	"dorisgo/rpc/metapb"
)

var (
	databaseToPB, databaseFromPB                 = converters[*Database, *metapb.Database]()
	tableToPB, tableFromPB                       = converters[*Table, *metapb.Table]()
	recycledToPB, recycledFromPB                 = converters[*RecycledTable, *metapb.RecycledTable]()
	recycledDatabaseToPB, recycledDatabaseFromPB = converters[*RecycledDatabase, *metapb.RecycledDatabase]()
	backendToPB, backendFromPB                   = converters[*Backend, *metapb.Backend]()
	frontendToPB, frontendFromPB                 = converters[*Frontend, *metapb.Frontend]()
	roleToPB, roleFromPB                         = converters[*Role, *metapb.Role]()
	repositoryToPB, repositoryFromPB             = converters[*Repository, *metapb.Repository]()
	backupJobToPB, backupJobFromPB               = converters[*BackupJob, *metapb.BackupJob]()
	namedLocksToPB, namedLocksFromPB             = converters[*NamedLocks, *metapb.NamedLocks]()
	routineLoadToPB, routineLoadFromPB           = converters[*RoutineLoad, *metapb.RoutineLoad]()
	resourceToPB, resourceFromPB                 = converters[*Resource, *metapb.Resource]()
	policyToPB, policyFromPB                     = converters[*StoragePolicy, *metapb.StoragePolicy]()
	progressToPB, progressFromPB                 = converters[*Progress, *metapb.Progress]()
)

// These write and read the wire form of an object, for other nodes and for backups. Secrets are included.
var (
	EncodeDatabase, DecodeDatabase       = codec(databaseToPB, databaseFromPB)
	EncodeTable, DecodeTable             = codec(tableToPB, tableFromPB)
	EncodeBackend, DecodeBackend         = codec(backendToPB, backendFromPB)
	EncodeFrontend, DecodeFrontend       = codec(frontendToPB, frontendFromPB)
	EncodeUser, DecodeUser               = codec(userToPB, userFromPB)
	EncodeRole, DecodeRole               = codec(roleToPB, roleFromPB)
	EncodeResource, DecodeResource       = codec(resourceForBackends, resourceFromPB)
	EncodeRoutineLoad, DecodeRoutineLoad = codec(routineLoadToPB, routineLoadFromPB)
	EncodeProgress, DecodeProgress       = codec(progressToPB, progressFromPB)
	EncodeRemoval, DecodeRemoval         = codec(removalToPB, removalFromPB)
)

func codec[T, M any, P interface {
	*M
	proto.Message
}](toPB func(T) P, fromPB func(P) T) (func(T) ([]byte, error), func([]byte) (T, error)) {
	encode := func(v T) ([]byte, error) { return marshal(toPB(v)) }
	return encode, func(b []byte) (zero T, _ error) {
		m := P(new(M))
		if err := proto.Unmarshal(b, m); err != nil {
			return zero, fmt.Errorf("cannot decode %s: %w", m.ProtoReflect().Descriptor().Name(), err)
		}
		return fromPB(m), nil
	}
}

// resourceForBackends leaves out what only frontends need.
func resourceForBackends(r *Resource) *metapb.Resource {
	return resourceToPB(&Resource{ID: r.ID, Name: r.Name, Location: r.Location, Properties: r.Properties})
}

// marshal is deterministic: maps are sorted.
func marshal(m proto.Message) ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true}.Marshal(m)
}

func partitionToPB(p *Partition) *metapb.Partition {
	e := p.Exemption
	return &metapb.Partition{
		Id: p.ID, Name: p.Name, Epoch: p.Epoch, Tablets: each(p.Tablets, tabletToPB),
		Refilled: e.Refilled, ExemptionPending: e.Pending, CountedBytes: e.Counted, ExemptBytes: e.Bytes,
		Lower: tupleToPB(p.Lower), Upper: tupleToPB(p.Upper), Values: each(p.Values, tupleToPB), Kept: p.Kept, StoragePolicy: p.StoragePolicy,
	}
}

func partitionFromPB(p *metapb.Partition) *Partition {
	return &Partition{
		ID: p.GetId(), Name: p.GetName(), Epoch: p.GetEpoch(), Tablets: each(p.GetTablets(), tabletFromPB),
		Exemption: Exemption{Refilled: p.GetRefilled(), Pending: p.GetExemptionPending(), Counted: p.GetCountedBytes(), Bytes: p.GetExemptBytes()},
		Bounds:    Bounds{tupleFromPB(p.GetLower()), tupleFromPB(p.GetUpper()), each(p.GetValues(), tupleFromPB)}, Kept: p.GetKept(), StoragePolicy: p.GetStoragePolicy(),
	}
}

func tabletToPB(t *Tablet) *metapb.Tablet {
	return &metapb.Tablet{Id: t.ID, Bucket: int32(t.Bucket), Replicas: each(t.Replicas, func(r Replica) *metapb.Replica {
		return &metapb.Replica{Id: r.ID, BackendId: r.BackendID, FromClone: r.Cloning, Cloned: r.Cloned, Since: r.Since}
	})}
}

func tabletFromPB(p *metapb.Tablet) *Tablet {
	return &Tablet{ID: p.GetId(), Bucket: int(p.GetBucket()), Replicas: each(p.GetReplicas(), func(r *metapb.Replica) Replica {
		return Replica{ID: r.GetId(), BackendID: r.GetBackendId(), Cloning: r.GetFromClone(), Cloned: r.GetCloned(), Since: r.GetSince()}
	})}
}

func partitioningToPB(p Partitioning) *metapb.Partitioning {
	if p.Kind == "" {
		return nil
	}
	return &metapb.Partitioning{Kind: string(p.Kind), Columns: each(p.Columns, func(i int) int32 { return int32(i) }), Auto: p.Auto, Unit: string(p.Unit)}
}

func partitioningFromPB(p *metapb.Partitioning) Partitioning {
	return Partitioning{PartitionKind(p.GetKind()), each(p.GetColumns(), func(i int32) int { return int(i) }), p.GetAuto(), TimeUnit(p.GetUnit())}
}

func spanToPB(s Span) *metapb.Span { return &metapb.Span{From: []byte(s.From), To: []byte(s.To)} }

func spanFromPB(p *metapb.Span) Span { return Span{string(p.GetFrom()), string(p.GetTo())} }

func tupleToPB(t Tuple) *metapb.Tuple {
	if t.Key == "" && t.Literals == nil {
		return nil
	}
	return &metapb.Tuple{Key: []byte(t.Key), Literals: t.Literals}
}

func tupleFromPB(p *metapb.Tuple) Tuple { return Tuple{string(p.GetKey()), p.GetLiterals()} }

func userToPB(u *User) *metapb.User {
	p := &metapb.User{Name: u.Name, NativeHash: u.NativeHash, Sha2Hash: u.SHA2Hash, PasswordIndex: u.PasswordIndex, Roles: u.Roles}
	if !reflect.ValueOf(u.Account).IsZero() {
		p.Account = accountToPB(u.Account)
	}
	for _, g := range u.Grants {
		if g.Scope == (Scope{}) { // where earlier builds have all
			p.Grants = g.Privileges
			continue
		}
		p.GrantsOn = append(p.GrantsOn, grantToPB(g))
	}
	return p
}

func userFromPB(p *metapb.User) *User {
	u := &User{Name: p.GetName(), NativeHash: p.GetNativeHash(), SHA2Hash: p.GetSha2Hash(), PasswordIndex: p.GetPasswordIndex(), Roles: p.GetRoles()}
	u.Account = accountFromPB(p.GetAccount())
	if len(p.GetGrants()) > 0 {
		u.Grants = append(u.Grants, Grant{Privileges: p.GetGrants()})
	}
	u.Grants = append(u.Grants, each(p.GetGrantsOn(), grantFromPB)...)
	return u
}

func grantToPB(g Grant) *metapb.Grant {
	return &metapb.Grant{Db: g.DB, Table: g.Table, Privileges: g.Privileges}
}

func grantFromPB(p *metapb.Grant) Grant {
	return Grant{Scope{p.GetDb(), p.GetTable()}, p.GetPrivileges()}
}

func createUserToPB(c *CreateUser) *metapb.CreateUser {
	return &metapb.CreateUser{User: userToPB(&c.User), IfNotExists: c.IfNotExists}
}

func createUserFromPB(p *metapb.CreateUser) *CreateUser {
	return &CreateUser{User: *userFromPB(p.User), IfNotExists: p.IfNotExists}
}

func setGrantsToPB(c *SetGrants) *metapb.SetGrants {
	return &metapb.SetGrants{
		Name: c.Name, Grants: c.Grant.Privileges, Change: uint32(c.Change), Db: c.Grant.DB, Table: c.Grant.Table,
		Role: c.Role,
	}
}

func setGrantsFromPB(p *metapb.SetGrants) *SetGrants {
	return &SetGrants{
		Name: p.Name, Role: p.Role, Grant: Grant{Scope{p.Db, p.Table}, p.Grants}, Change: GrantChange(p.Change),
	}
}
