package meta

import "dorisgo/rpc/metapb"

func partitioningToPB(p *Partitioning) *metapb.Partitioning {
	if p.Kind == "" {
		return nil
	}
	return &metapb.Partitioning{Kind: string(p.Kind), Columns: each(p.Columns, func(i int) int32 { return int32(i) }), Auto: p.Auto, Unit: string(p.Unit)}
}

func partitioningFromPB(p *metapb.Partitioning) Partitioning {
	return Partitioning{PartitionKind(p.GetKind()), each(p.GetColumns(), func(i int32) int { return int(i) }), p.GetAuto(), TimeUnit(p.GetUnit())}
}

func tupleToPB(t Tuple) *metapb.Tuple {
	if t.Key == "" && t.Literals == nil {
		return nil
	}
	return &metapb.Tuple{Key: []byte(t.Key), Literals: t.Literals}
}

func tupleFromPB(p *metapb.Tuple) Tuple { return Tuple{string(p.GetKey()), p.GetLiterals()} }

func droppedToPB(d *DroppedPartition) *metapb.DroppedPartition {
	return &metapb.DroppedPartition{Partition: partitionToPB(d.Partition), Until: d.Until, DroppedMs: d.DroppedMs, DroppedFsm: d.DroppedFSM}
}

func droppedFromPB(p *metapb.DroppedPartition) *DroppedPartition {
	return &DroppedPartition{partitionFromPB(p.GetPartition()), p.GetUntil(), p.GetDroppedMs(), p.GetDroppedFsm()}
}

func dynamicToPB(d Dynamic) *metapb.Dynamic {
	if d == (Dynamic{}) {
		return nil
	}
	return &metapb.Dynamic{
		Enable: d.Enable, Unit: string(d.Unit), Zone: d.Zone, Prefix: d.Prefix, Start: d.Start, End: d.End, Buckets: d.Buckets,
		History: d.History, HistoryCount: d.HistoryCount, WeekOffset: d.WeekOffset, MonthOffset: d.MonthOffset,
		ReservedPeriods: d.Reserved, RetentionCount: d.RetentionCount,
	}
}

func dynamicFromPB(p *metapb.Dynamic) Dynamic {
	if p == nil {
		return Dynamic{}
	}
	return Dynamic{
		Enable: p.Enable, Unit: TimeUnit(p.Unit), Zone: p.Zone, Prefix: p.Prefix, Start: p.Start, End: p.End, Buckets: p.Buckets,
		History: p.History, HistoryCount: p.HistoryCount, WeekOffset: p.WeekOffset, MonthOffset: p.MonthOffset,
		Reserved: p.ReservedPeriods, RetentionCount: p.RetentionCount,
	}
}

func recycledDatabaseToPB(d *RecycledDatabase) *metapb.RecycledDatabase {
	return &metapb.RecycledDatabase{Database: databaseToPB(&d.Database), Tables: d.Tables, Views: each(d.Views, tableToPB), DroppedMs: d.DroppedMs, DroppedFsm: d.DroppedFSM}
}

func recycledDatabaseFromPB(p *metapb.RecycledDatabase) *RecycledDatabase {
	return &RecycledDatabase{*databaseFromPB(p.GetDatabase()), p.GetTables(), each(p.GetViews(), tableFromPB), p.GetDroppedMs(), p.GetDroppedFsm()}
}
