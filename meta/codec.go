package meta

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"dorisgo/meta/txn"
	"dorisgo/rpc/metapb"
)

// ErrUnknownCommand means that a log entry was written by a newer build. The
// node must stop: to skip it would let the states of the FEs diverge.
var ErrUnknownCommand = errors.New("command of unknown type or newer version")

// EncodeCommand is a command as a raft log entry of a cluster with the feature level: no
// build that knows less will read it.
func EncodeCommand(c Command, level uint32) ([]byte, error) {
	p := &metapb.Command{Version: level}
	if st, ok := c.(*Statement); ok {
		if err := checkStatement(st.Command); err != nil {
			return nil, err
		}
		p.Request = &metapb.Request{Frontend: st.Frontend, BootEpoch: st.BootEpoch, Seq: st.Seq, Done: st.Done}
		c = st.Command
	}
	switch c := c.(type) {
	case *InitCluster:
		p.Body = &metapb.Command_InitCluster{InitCluster: &metapb.InitCluster{ClusterId: c.ClusterID, MetaEpoch: c.MetaEpoch, Config: c.Config, NativeHash: c.NativeHash, Sha2Hash: c.SHA2Hash}}
	case *CreateDatabase:
		p.RequestId = idToPB(c.RequestID)
		p.Body = &metapb.Command_CreateDatabase{CreateDatabase: &metapb.CreateDatabase{Name: c.Name, IfNotExists: c.IfNotExists}}
	case *DropDatabase:
		p.RequestId = idToPB(c.RequestID)
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_DropDatabase{DropDatabase: &metapb.DropDatabase{Name: c.Name, IfExists: c.IfExists, Force: c.Force}}
	case *CreateTable:
		p.RequestId = idToPB(c.RequestID)
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_CreateTable{CreateTable: &metapb.CreateTable{Db: c.DB, Table: tablePB(c.Table), IfNotExists: c.IfNotExists}}
	case *DropTable:
		p.RequestId = idToPB(c.RequestID)
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_DropTable{DropTable: &metapb.DropTable{Db: c.DB, Name: c.Name, TableId: c.TableID, IfExists: c.IfExists, Force: c.Force}}
	case *AlterTable:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_AlterTable{AlterTable: &metapb.AlterTable{Table: tablePB(c.Table), Distributed: c.Distributed, TimeoutMs: c.TimeoutMs, InitialsFit: c.InitialsFit}}
	case *AdvanceRewrite:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_AdvanceRewrite{AdvanceRewrite: advanceToPB(c)}
	case *CancelRewrite:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_CancelRewrite{CancelRewrite: &metapb.CancelRewrite{TableId: c.TableID, JobId: c.JobID, Reason: c.Reason}}
	case *RenameTables:
		p.Body = &metapb.Command_RenameTables{RenameTables: &metapb.RenameTables{Renames: each(c.Renames, renameToPB)}}
	case *ReserveIDs:
		p.Body = &metapb.Command_ReserveIds{ReserveIds: &metapb.ReserveIDs{TableId: c.TableID, Through: c.Through}}
	case *PutView:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_PutView{PutView: &metapb.PutView{Db: c.DB, View: tablePB(c.View), Mode: uint32(c.Mode)}}
	case *DropView:
		p.Body = &metapb.Command_DropView{DropView: &metapb.DropView{Db: c.DB, Name: c.Name, IfExists: c.IfExists}}
	case *RecoverTable:
		p.RequestId = idToPB(c.RequestID)
		p.Body = &metapb.Command_RecoverTable{RecoverTable: &metapb.RecoverTable{Db: c.DB, Name: c.Name, Id: c.ID, As: c.As}}
	case *RecoverDatabase:
		p.Body = &metapb.Command_RecoverDatabase{RecoverDatabase: &metapb.RecoverDatabase{Id: c.ID, Name: c.Name, As: c.As}}
	case *RecoverPartition:
		p.Body = &metapb.Command_RecoverPartition{RecoverPartition: &metapb.RecoverPartition{TableId: c.TableID, Id: c.ID, Name: c.Name, As: c.As}}
	case *EraseRecycled:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_EraseRecycled{EraseRecycled: &metapb.EraseRecycled{Id: c.ID}}
	case *AddPartitions:
		p.Body = &metapb.Command_AddPartitions{AddPartitions: &metapb.AddPartitions{TableId: c.TableID, Partitions: each(c.Partitions, partitionToPB), IfNotExists: c.IfNotExists, IfFree: c.IfFree}}
	case *DropPartitions:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_DropPartitions{DropPartitions: &metapb.DropPartitions{TableId: c.TableID, Names: c.Names, IfExists: c.IfExists, Force: c.Force, ExpectModIndex: c.ExpectModIndex}}
	case *AlterTableProps:
		p.RequestId = idToPB(c.RequestID)
		p.Body = &metapb.Command_AlterTableProps{AlterTableProps: &metapb.AlterTableProps{TableId: c.TableID, Props: propertiesToPB(&c.Props), ExpectModIndex: c.ExpectModIndex}}
	case *RaiseTableEpoch:
		p.RequestId = idToPB(c.RequestID)
		p.Body = &metapb.Command_RaiseTableEpoch{RaiseTableEpoch: &metapb.RaiseTableEpoch{TableId: c.TableID}}
	case *TruncateTable:
		p.RequestId = idToPB(c.RequestID)
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_TruncateTable{TruncateTable: &metapb.TruncateTable{TableId: c.TableID, Epoch: c.Epoch, Partitions: c.Partitions}}
	case *SetGlobalVar:
		p.Body = &metapb.Command_SetGlobalVar{SetGlobalVar: &metapb.SetGlobalVar{Name: c.Name, Value: c.Value}}
	case *SetConfig:
		p.Body = &metapb.Command_SetConfig{SetConfig: &metapb.SetConfig{Key: c.Key, Value: c.Value}}
	case *CreateRepository:
		p.Body = &metapb.Command_CreateRepository{CreateRepository: repositoryToPB(&c.Repository)}
	case *DropRepository:
		p.Body = &metapb.Command_DropRepository{DropRepository: &metapb.DropRepository{Name: c.Name}}
	case *BeginBackupJob:
		p.Body = &metapb.Command_BeginBackupJob{BeginBackupJob: backupJobToPB(&c.Job)}
	case *EndBackupJob:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_EndBackupJob{EndBackupJob: &metapb.EndBackupJob{JobId: c.JobID, Error: c.Error}}
	case *StageRestore:
		p.Body = &metapb.Command_StageRestore{StageRestore: &metapb.StageRestore{JobId: c.JobID, Ids: c.IDs}}
	case *CommitRestore:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_CommitRestore{CommitRestore: &metapb.CommitRestore{JobId: c.JobID, FirstId: c.FirstID, Tables: each(c.Tables, tableToPB), Versions: c.Versions, Forgotten: c.Forgotten, BootEpochs: c.BootEpochs}}
	case *CreateUser:
		p.RequestId = idToPB(c.RequestID)
		p.Body = &metapb.Command_CreateUser{CreateUser: &metapb.CreateUser{User: userToPB(&c.User), IfNotExists: c.IfNotExists}}
	case *DropUser:
		p.RequestId = idToPB(c.RequestID)
		p.Body = &metapb.Command_DropUser{DropUser: &metapb.DropUser{Name: c.Name, IfExists: c.IfExists}}
	case *SetPassword:
		p.Body = &metapb.Command_SetPassword{SetPassword: &metapb.SetPassword{Name: c.Name, NativeHash: c.NativeHash, Sha2Hash: c.SHA2Hash}}
	case *SetGrants:
		p.RequestId = idToPB(c.RequestID)
		p.Body = &metapb.Command_SetGrants{SetGrants: &metapb.SetGrants{Name: c.Name, Grants: c.Grant.Privileges, Change: uint32(c.Change), Db: c.Grant.DB, Table: c.Grant.Table, Role: c.Role}}
	case *CreateRole:
		p.Body = &metapb.Command_CreateRole{CreateRole: &metapb.CreateRole{Name: c.Name, IfNotExists: c.IfNotExists}}
	case *DropRole:
		p.Body = &metapb.Command_DropRole{DropRole: &metapb.DropRole{Name: c.Name, IfExists: c.IfExists}}
	case *SetRoles:
		p.Body = &metapb.Command_SetRoles{SetRoles: &metapb.SetRoles{User: c.User, Roles: c.Roles, Revoke: c.Revoke}}
	case *RegisterBackend:
		p.RequestId = idToPB(c.RequestID)
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_RegisterBackend{RegisterBackend: &metapb.RegisterBackend{Uuid: c.UUID, Host: c.Host, HttpPort: int32(c.HTTPPort), RpcPort: int32(c.RPCPort), HeartbeatPort: int32(c.HeartbeatPort), Version: c.Version, Dirs: each(c.Dirs, dirToPB), AcceptLoss: c.AcceptLoss, LastBootEpoch: c.LastBootEpoch, WalsReported: c.WALsReported, Wals: c.WALs, Replicas: c.Replicas, WalLabels: c.WALLabels, WalFirst: c.WALFirst, Durable: each(c.Durable, durableToPB), FeatureLevel: c.FeatureLevel}}
	case *SetBackendAlive:
		p.Body = &metapb.Command_SetBackendAlive{SetBackendAlive: &metapb.SetBackendAlive{Id: c.ID, BootEpoch: c.BootEpoch, Alive: c.Alive, ErrMsg: c.ErrMsg}}
	case *DecommissionBackend:
		p.Body = &metapb.Command_DecommissionBackend{DecommissionBackend: &metapb.DecommissionBackend{Id: c.ID, Cancel: c.Cancel}}
	case *ModifyBackend:
		p.Body = &metapb.Command_ModifyBackend{ModifyBackend: &metapb.ModifyBackend{Id: c.ID, Tags: each(c.Tags, tagToPB)}}
	case *DropBackend:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_DropBackend{DropBackend: &metapb.DropBackend{Id: c.ID, Force: c.Force}}
	case *RegisterFrontend:
		p.RequestId = idToPB(c.RequestID)
		p.Body = &metapb.Command_RegisterFrontend{RegisterFrontend: &metapb.RegisterFrontend{Frontend: frontendToPB(&c.Frontend)}}
	case *SettlePartition:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_SettlePartition{SettlePartition: &metapb.SettlePartition{PartitionId: c.PartitionID, Through: c.Through, Decided: c.Decided, Forget: c.Forget, Groups: c.Groups, Whole: each(c.Whole, func(w WholeTablet) *metapb.WholeTablet {
			return &metapb.WholeTablet{TabletId: w.TabletID, Backends: w.Backends}
		})}}
	case *AddFrontend:
		p.Body = &metapb.Command_AddFrontend{AddFrontend: &metapb.AddFrontend{RaftAddr: c.RaftAddr, Observer: c.Observer}}
	case *DropFrontend:
		p.Body = &metapb.Command_DropFrontend{DropFrontend: &metapb.DropFrontend{Id: c.ID}}
	case *RaiseFeatureLevel:
		if err := checkLevel(c.Level); err != nil {
			return nil, err
		}
		p.Body = &metapb.Command_RaiseFeatureLevel{RaiseFeatureLevel: &metapb.RaiseFeatureLevel{Level: c.Level}}
	case *CompareState:
		p.Body = &metapb.Command_CompareState{CompareState: &metapb.CompareState{}}
	case *BeginTxn:
		p.RequestId = idToPB(c.RequestID)
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_BeginTxn{BeginTxn: &metapb.BeginTxn{DbId: c.DBID, TableId: c.TableID, TableEpoch: c.TableEpoch, SchemaVersion: c.SchemaVersion, Label: c.Label, Owner: ownerToPB(c.Owner), Group: groupToPB(c.Group), TimeoutMs: c.TimeoutMs, Source: uint32(c.Source), Coordinator: c.Coordinator, Uses: each(c.Uses, useToPB), Barrier: c.Barrier}}
	case *CommitTxn:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_CommitTxn{CommitTxn: &metapb.CommitTxn{TxnId: c.TxnID, Owner: ownerToPB(c.Owner), Partitions: each(c.Partitions, partCommitToPB), LoadedRows: c.LoadedRows, FilteredRows: c.FilteredRows, TwoPhase: c.TwoPhase, PrecommitTimeoutMs: c.PrecommitTimeoutMs, Lost: c.Lost, Bases: each(c.Bases, baseToPB),
			CopiedShadow: c.Copied.ShadowID, CopiedTablet: c.Copied.TabletID, CopiedMore: c.Copied.More, Tokens: c.Claim.Tokens, Repeats: c.Claim.Repeats, Holders: c.Claim.Holders}}
	case *FinishTwoPhase:
		p.WallMs = c.WallMs
		p.RequestId = idToPB(c.RequestID)
		p.Body = &metapb.Command_FinishTwoPhase{FinishTwoPhase: &metapb.FinishTwoPhase{DbId: c.DBID, TxnId: c.TxnID, Label: c.Label, Commit: c.Commit}}
	case *AbortTxn:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_AbortTxn{AbortTxn: &metapb.AbortTxn{TxnId: c.TxnID, Owner: ownerToPB(c.Owner), Reason: c.Reason, Force: c.Force}}
	case *TakeOver:
		p.Body = &metapb.Command_TakeOver{TakeOver: &metapb.TakeOver{TxnId: c.TxnID, BackendId: c.BackendID, BootEpoch: c.BootEpoch, Attempt: c.Attempt}}
	case *PublishDone:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_PublishDone{PublishDone: &metapb.PublishDone{TxnId: c.TxnID, BackendIds: c.BackendIDs}}
	case *ReleaseGroups:
		p.Body = &metapb.Command_ReleaseGroups{ReleaseGroups: &metapb.ReleaseGroups{BackendId: c.BackendID, BootEpoch: c.BootEpoch, TxnIds: c.TxnIDs}}
	case *ReleaseLost:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_ReleaseLost{ReleaseLost: &metapb.ReleaseLost{TxnId: c.TxnID}}
	case *ReportDurable:
		p.Body = &metapb.Command_ReportDurable{ReportDurable: &metapb.ReportDurable{BackendId: c.BackendID, BootEpoch: c.BootEpoch, Versions: each(c.Versions, durableToPB), Counted: c.Counted}}
	case *ReportReplica:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_ReportReplica{ReportReplica: &metapb.ReportReplica{Event: uint32(c.Event), TabletId: c.TabletID, BackendId: c.BackendID, BootEpoch: c.BootEpoch, TxnId: c.TxnID, RowsetId: idToPB(c.RowsetID), Version: c.Version, ReplicaId: c.ReplicaID}}
	case *AddReplica:
		p.RequestId = idToPB(c.RequestID)
		p.Body = &metapb.Command_AddReplica{AddReplica: &metapb.AddReplica{TabletId: c.TabletID, BackendId: c.BackendID}}
	case *DropReplica:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_DropReplica{DropReplica: &metapb.DropReplica{TabletId: c.TabletID, ReplicaId: c.ReplicaID}}
	case *Tick:
		p.WallMs = c.WallMs
		p.Body = &metapb.Command_Tick{Tick: &metapb.Tick{DeltaMs: c.DeltaMs, Term: c.Term}}
	case *CleanLabel:
		p.Body = &metapb.Command_CleanLabel{CleanLabel: &metapb.CleanLabel{DbId: c.DBID, Label: c.Label}}
	default:
		return nil, fmt.Errorf("cannot encode command %T", c)
	}
	return marshal(p)
}

// DecodeCommand reads a raft log entry. Damage and what a newer build wrote
// are errors, the latter wrapping ErrUnknownCommand.
func DecodeCommand(data []byte) (Command, error) {
	p := &metapb.Command{}
	if err := proto.Unmarshal(data, p); err != nil {
		return nil, fmt.Errorf("cannot decode a command of %d bytes: %w", len(data), err)
	}
	if p.GetVersion() == 0 {
		return nil, fmt.Errorf("%w: it has no version", ErrUnknownCommand)
	}
	if err := checkLevel(p.GetVersion()); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnknownCommand, err)
	}
	if newer(p.ProtoReflect()) {
		return nil, fmt.Errorf("%w: fields that this build does not know", ErrUnknownCommand)
	}
	c, err := commandFromPB(p)
	r := p.GetRequest()
	if err != nil || r == nil {
		return c, err
	}
	if err := checkStatement(c); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnknownCommand, err)
	}
	return &Statement{Frontend: r.GetFrontend(), BootEpoch: r.GetBootEpoch(), Seq: r.GetSeq(), Done: r.GetDone(), Command: c}, nil
}

func commandFromPB(p *metapb.Command) (Command, error) {
	switch v := p.GetBody().(type) {
	case *metapb.Command_InitCluster:
		b := v.InitCluster
		return &InitCluster{ClusterID: b.GetClusterId(), MetaEpoch: b.GetMetaEpoch(), Config: b.GetConfig(), NativeHash: b.GetNativeHash(), SHA2Hash: b.GetSha2Hash()}, nil
	case *metapb.Command_CreateDatabase:
		b := v.CreateDatabase
		return &CreateDatabase{RequestID: idFromPB(p.GetRequestId()), Name: b.GetName(), IfNotExists: b.GetIfNotExists()}, nil
	case *metapb.Command_DropDatabase:
		b := v.DropDatabase
		return &DropDatabase{RequestID: idFromPB(p.GetRequestId()), WallMs: p.GetWallMs(), Name: b.GetName(), IfExists: b.GetIfExists(), Force: b.GetForce()}, nil
	case *metapb.Command_CreateTable:
		b := v.CreateTable
		return &CreateTable{RequestID: idFromPB(p.GetRequestId()), WallMs: p.GetWallMs(), DB: b.GetDb(), Table: tableOrNil(b.GetTable()), IfNotExists: b.GetIfNotExists()}, nil
	case *metapb.Command_DropTable:
		b := v.DropTable
		return &DropTable{RequestID: idFromPB(p.GetRequestId()), WallMs: p.GetWallMs(), DB: b.GetDb(), Name: b.GetName(), TableID: b.GetTableId(), IfExists: b.GetIfExists(), Force: b.GetForce()}, nil
	case *metapb.Command_AlterTable:
		return &AlterTable{WallMs: p.GetWallMs(), Table: tableOrNil(v.AlterTable.GetTable()), Distributed: v.AlterTable.GetDistributed(), TimeoutMs: v.AlterTable.GetTimeoutMs(), InitialsFit: v.AlterTable.GetInitialsFit()}, nil
	case *metapb.Command_AdvanceRewrite:
		return advanceFromPB(v.AdvanceRewrite, p.GetWallMs()), nil
	case *metapb.Command_CancelRewrite:
		b := v.CancelRewrite
		return &CancelRewrite{WallMs: p.GetWallMs(), TableID: b.GetTableId(), JobID: b.GetJobId(), Reason: b.GetReason()}, nil
	case *metapb.Command_RenameTables:
		return &RenameTables{Renames: each(v.RenameTables.GetRenames(), renameFromPB)}, nil
	case *metapb.Command_ReserveIds:
		return &ReserveIDs{TableID: v.ReserveIds.GetTableId(), Through: v.ReserveIds.GetThrough()}, nil
	case *metapb.Command_PutView:
		b := v.PutView
		return &PutView{WallMs: p.GetWallMs(), DB: b.GetDb(), View: tableOrNil(b.GetView()), Mode: ViewMode(b.GetMode())}, nil
	case *metapb.Command_DropView:
		b := v.DropView
		return &DropView{DB: b.GetDb(), Name: b.GetName(), IfExists: b.GetIfExists()}, nil
	case *metapb.Command_RecoverTable:
		b := v.RecoverTable
		return &RecoverTable{RequestID: idFromPB(p.GetRequestId()), DB: b.GetDb(), Name: b.GetName(), ID: b.GetId(), As: b.GetAs()}, nil
	case *metapb.Command_RecoverDatabase:
		b := v.RecoverDatabase
		return &RecoverDatabase{ID: b.GetId(), Name: b.GetName(), As: b.GetAs()}, nil
	case *metapb.Command_RecoverPartition:
		b := v.RecoverPartition
		return &RecoverPartition{TableID: b.GetTableId(), ID: b.GetId(), Name: b.GetName(), As: b.GetAs()}, nil
	case *metapb.Command_EraseRecycled:
		return &EraseRecycled{WallMs: p.GetWallMs(), ID: v.EraseRecycled.GetId()}, nil
	case *metapb.Command_AddPartitions:
		b := v.AddPartitions
		return &AddPartitions{TableID: b.GetTableId(), Partitions: each(b.GetPartitions(), partitionFromPB), IfNotExists: b.GetIfNotExists(), IfFree: b.GetIfFree()}, nil
	case *metapb.Command_DropPartitions:
		b := v.DropPartitions
		return &DropPartitions{WallMs: p.GetWallMs(), TableID: b.GetTableId(), Names: b.GetNames(), IfExists: b.GetIfExists(), Force: b.GetForce(), ExpectModIndex: b.GetExpectModIndex()}, nil
	case *metapb.Command_AlterTableProps:
		b := v.AlterTableProps
		return &AlterTableProps{RequestID: idFromPB(p.GetRequestId()), TableID: b.GetTableId(), Props: propertiesFromPB(b.GetProps()), ExpectModIndex: b.GetExpectModIndex()}, nil
	case *metapb.Command_RaiseTableEpoch:
		b := v.RaiseTableEpoch
		return &RaiseTableEpoch{RequestID: idFromPB(p.GetRequestId()), TableID: b.GetTableId()}, nil
	case *metapb.Command_TruncateTable:
		b := v.TruncateTable
		return &TruncateTable{RequestID: idFromPB(p.GetRequestId()), WallMs: p.GetWallMs(), TableID: b.GetTableId(), Epoch: b.GetEpoch(), Partitions: b.GetPartitions()}, nil
	case *metapb.Command_SetGlobalVar:
		b := v.SetGlobalVar
		return &SetGlobalVar{Name: b.GetName(), Value: b.GetValue()}, nil
	case *metapb.Command_SetConfig:
		b := v.SetConfig
		return &SetConfig{Key: b.GetKey(), Value: b.GetValue()}, nil
	case *metapb.Command_CreateRepository:
		return &CreateRepository{*repositoryFromPB(v.CreateRepository)}, nil
	case *metapb.Command_DropRepository:
		return &DropRepository{v.DropRepository.GetName()}, nil
	case *metapb.Command_BeginBackupJob:
		return &BeginBackupJob{*backupJobFromPB(v.BeginBackupJob)}, nil
	case *metapb.Command_EndBackupJob:
		return &EndBackupJob{JobID: v.EndBackupJob.GetJobId(), WallMs: p.GetWallMs(), Error: v.EndBackupJob.GetError()}, nil
	case *metapb.Command_StageRestore:
		return &StageRestore{JobID: v.StageRestore.GetJobId(), IDs: v.StageRestore.GetIds()}, nil
	case *metapb.Command_CommitRestore:
		b := v.CommitRestore
		return &CommitRestore{JobID: b.GetJobId(), FirstID: b.GetFirstId(), WallMs: p.GetWallMs(), Tables: each(b.GetTables(), tableFromPB), Versions: b.GetVersions(), Forgotten: b.GetForgotten(), BootEpochs: b.GetBootEpochs()}, nil
	case *metapb.Command_CreateUser:
		b := v.CreateUser
		return &CreateUser{RequestID: idFromPB(p.GetRequestId()), User: *userFromPB(b.GetUser()), IfNotExists: b.GetIfNotExists()}, nil
	case *metapb.Command_DropUser:
		b := v.DropUser
		return &DropUser{RequestID: idFromPB(p.GetRequestId()), Name: b.GetName(), IfExists: b.GetIfExists()}, nil
	case *metapb.Command_SetPassword:
		b := v.SetPassword
		return &SetPassword{Name: b.GetName(), NativeHash: b.GetNativeHash(), SHA2Hash: b.GetSha2Hash()}, nil
	case *metapb.Command_SetGrants:
		b := v.SetGrants
		if b.GetChange() > uint32(GrantRemove) {
			return nil, fmt.Errorf("%w: change %d of set_grants", ErrUnknownCommand, b.GetChange())
		}
		return &SetGrants{
			RequestID: idFromPB(p.GetRequestId()), Name: b.GetName(), Role: b.GetRole(),
			Grant: Grant{Scope{b.GetDb(), b.GetTable()}, b.GetGrants()}, Change: GrantChange(b.GetChange()),
		}, nil
	case *metapb.Command_CreateRole:
		b := v.CreateRole
		return &CreateRole{Name: b.GetName(), IfNotExists: b.GetIfNotExists()}, nil
	case *metapb.Command_DropRole:
		b := v.DropRole
		return &DropRole{Name: b.GetName(), IfExists: b.GetIfExists()}, nil
	case *metapb.Command_SetRoles:
		b := v.SetRoles
		return &SetRoles{User: b.GetUser(), Roles: b.GetRoles(), Revoke: b.GetRevoke()}, nil
	case *metapb.Command_RegisterBackend:
		b := v.RegisterBackend
		return &RegisterBackend{RequestID: idFromPB(p.GetRequestId()), WallMs: p.GetWallMs(), UUID: b.GetUuid(), Host: b.GetHost(), HTTPPort: int(b.GetHttpPort()), RPCPort: int(b.GetRpcPort()), HeartbeatPort: int(b.GetHeartbeatPort()), Version: b.GetVersion(), Dirs: each(b.GetDirs(), dirFromPB), AcceptLoss: b.GetAcceptLoss(), LastBootEpoch: b.GetLastBootEpoch(), WALsReported: b.GetWalsReported(), WALs: b.GetWals(), Replicas: b.GetReplicas(), WALLabels: b.GetWalLabels(), WALFirst: b.GetWalFirst(), Durable: each(b.GetDurable(), durableFromPB), FeatureLevel: b.GetFeatureLevel()}, nil
	case *metapb.Command_SetBackendAlive:
		b := v.SetBackendAlive
		return &SetBackendAlive{ID: b.GetId(), BootEpoch: b.GetBootEpoch(), Alive: b.GetAlive(), ErrMsg: b.GetErrMsg()}, nil
	case *metapb.Command_DecommissionBackend:
		b := v.DecommissionBackend
		return &DecommissionBackend{ID: b.GetId(), Cancel: b.GetCancel()}, nil
	case *metapb.Command_ModifyBackend:
		b := v.ModifyBackend
		return &ModifyBackend{ID: b.GetId(), Tags: each(b.GetTags(), tagFromPB)}, nil
	case *metapb.Command_DropBackend:
		b := v.DropBackend
		return &DropBackend{WallMs: p.GetWallMs(), ID: b.GetId(), Force: b.GetForce()}, nil
	case *metapb.Command_RegisterFrontend:
		b := v.RegisterFrontend
		return &RegisterFrontend{RequestID: idFromPB(p.GetRequestId()), Frontend: *frontendFromPB(b.GetFrontend())}, nil
	case *metapb.Command_SettlePartition:
		b := v.SettlePartition
		return &SettlePartition{WallMs: p.GetWallMs(), PartitionID: b.GetPartitionId(), Through: b.GetThrough(), Decided: b.GetDecided(), Forget: b.GetForget(), Groups: b.GetGroups(), Whole: each(b.GetWhole(), func(w *metapb.WholeTablet) WholeTablet {
			return WholeTablet{TabletID: w.GetTabletId(), Backends: w.GetBackends()}
		})}, nil
	case *metapb.Command_AddFrontend:
		b := v.AddFrontend
		return &AddFrontend{RaftAddr: b.GetRaftAddr(), Observer: b.GetObserver()}, nil
	case *metapb.Command_DropFrontend:
		b := v.DropFrontend
		return &DropFrontend{ID: b.GetId()}, nil
	case *metapb.Command_RaiseFeatureLevel:
		b := v.RaiseFeatureLevel
		if err := checkLevel(b.GetLevel()); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrUnknownCommand, err)
		}
		return &RaiseFeatureLevel{Level: b.GetLevel()}, nil
	case *metapb.Command_CompareState:
		return &CompareState{}, nil
	case *metapb.Command_BeginTxn:
		b := v.BeginTxn
		return &BeginTxn{RequestID: idFromPB(p.GetRequestId()), WallMs: p.GetWallMs(), DBID: b.GetDbId(), TableID: b.GetTableId(), TableEpoch: b.GetTableEpoch(), SchemaVersion: b.GetSchemaVersion(), Label: b.GetLabel(), Owner: ownerFromPB(b.GetOwner()), Group: groupFromPB(b.GetGroup()), TimeoutMs: b.GetTimeoutMs(), Source: txn.Source(b.GetSource()), Coordinator: b.GetCoordinator(), Uses: each(b.GetUses(), useFromPB), Barrier: b.GetBarrier()}, nil
	case *metapb.Command_CommitTxn:
		b := v.CommitTxn
		return &CommitTxn{WallMs: p.GetWallMs(), TxnID: b.GetTxnId(), Owner: ownerFromPB(b.GetOwner()), Partitions: each(b.GetPartitions(), partCommitFromPB), LoadedRows: b.GetLoadedRows(), FilteredRows: b.GetFilteredRows(), TwoPhase: b.GetTwoPhase(), PrecommitTimeoutMs: b.GetPrecommitTimeoutMs(), Lost: b.GetLost(), Bases: each(b.GetBases(), baseFromPB),
			Copied: Copied{b.GetCopiedShadow(), b.GetCopiedTablet(), b.GetCopiedMore()}, Claim: txn.Claim{Tokens: b.GetTokens(), Repeats: b.GetRepeats(), Holders: b.GetHolders()}}, nil
	case *metapb.Command_FinishTwoPhase:
		b := v.FinishTwoPhase
		return &FinishTwoPhase{RequestID: idFromPB(p.GetRequestId()), WallMs: p.GetWallMs(), DBID: b.GetDbId(), TxnID: b.GetTxnId(), Label: b.GetLabel(), Commit: b.GetCommit()}, nil
	case *metapb.Command_AbortTxn:
		b := v.AbortTxn
		return &AbortTxn{WallMs: p.GetWallMs(), TxnID: b.GetTxnId(), Owner: ownerFromPB(b.GetOwner()), Reason: b.GetReason(), Force: b.GetForce()}, nil
	case *metapb.Command_TakeOver:
		b := v.TakeOver
		return &TakeOver{TxnID: b.GetTxnId(), BackendID: b.GetBackendId(), BootEpoch: b.GetBootEpoch(), Attempt: b.GetAttempt()}, nil
	case *metapb.Command_PublishDone:
		b := v.PublishDone
		return &PublishDone{WallMs: p.GetWallMs(), TxnID: b.GetTxnId(), BackendIDs: b.GetBackendIds()}, nil
	case *metapb.Command_ReleaseGroups:
		b := v.ReleaseGroups
		return &ReleaseGroups{BackendID: b.GetBackendId(), BootEpoch: b.GetBootEpoch(), TxnIDs: b.GetTxnIds()}, nil
	case *metapb.Command_ReleaseLost:
		b := v.ReleaseLost
		return &ReleaseLost{WallMs: p.GetWallMs(), TxnID: b.GetTxnId()}, nil
	case *metapb.Command_ReportDurable:
		b := v.ReportDurable
		return &ReportDurable{BackendID: b.GetBackendId(), BootEpoch: b.GetBootEpoch(), Versions: each(b.GetVersions(), durableFromPB), Counted: b.GetCounted()}, nil
	case *metapb.Command_AddReplica:
		b := v.AddReplica
		return &AddReplica{RequestID: idFromPB(p.GetRequestId()), TabletID: b.GetTabletId(), BackendID: b.GetBackendId()}, nil
	case *metapb.Command_DropReplica:
		b := v.DropReplica
		return &DropReplica{WallMs: p.GetWallMs(), TabletID: b.GetTabletId(), ReplicaID: b.GetReplicaId()}, nil
	case *metapb.Command_ReportReplica:
		b := v.ReportReplica
		return &ReportReplica{WallMs: p.GetWallMs(), Event: ReplicaEvent(b.GetEvent()), TabletID: b.GetTabletId(), BackendID: b.GetBackendId(), BootEpoch: b.GetBootEpoch(), TxnID: b.GetTxnId(), RowsetID: idFromPB(b.GetRowsetId()), Version: b.GetVersion(), ReplicaID: b.GetReplicaId()}, nil
	case *metapb.Command_Tick:
		b := v.Tick
		return &Tick{WallMs: p.GetWallMs(), DeltaMs: b.GetDeltaMs(), Term: b.GetTerm()}, nil
	case *metapb.Command_CleanLabel:
		b := v.CleanLabel
		return &CleanLabel{DBID: b.GetDbId(), Label: b.GetLabel()}, nil
	default:
		return nil, fmt.Errorf("%w: no known body", ErrUnknownCommand)
	}
}

// newer reports whether a message has a field, at any depth, that a later build added. A
// reserved field is unknown too, but an earlier build wrote it.
func newer(m protoreflect.Message) (found bool) {
	for unknown := m.GetUnknown(); len(unknown) > 0; {
		number, _, size := protowire.ConsumeField(unknown)
		if size < 0 || !m.Descriptor().ReservedRanges().Has(number) {
			return true
		}
		unknown = unknown[size:]
	}
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.Message() == nil || f.IsMap(): // no map holds messages
		case f.IsList():
			for i := 0; i < v.List().Len() && !found; i++ {
				found = newer(v.List().Get(i).Message())
			}
		default:
			found = newer(v.Message())
		}
		return !found
	})
	return found
}

func tablePB(t *Table) *metapb.Table {
	if t == nil {
		return nil
	}
	return tableToPB(t)
}

func tableOrNil(p *metapb.Table) *Table {
	if p == nil {
		return nil
	}
	return tableFromPB(p)
}

func durableToPB(v DurableVersion) *metapb.DurableVersion {
	return &metapb.DurableVersion{PartitionId: v.PartitionID, Version: v.Version}
}

func durableFromPB(p *metapb.DurableVersion) DurableVersion {
	return DurableVersion{PartitionID: p.GetPartitionId(), Version: p.GetVersion()}
}
