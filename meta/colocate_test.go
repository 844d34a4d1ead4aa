package meta

import (
	"testing"

	"dorisgo/doriserr"
)

func TestColocatedTablesMustFit(t *testing.T) {
	r := newRoom(t)
	r.do(&CreateDatabase{Name: "e"})
	create := func(db, name, group string, hashed ...int) *CreateTable {
		table := r.newTable(name)
		table.Props.ColocateWith, table.DistCols = group, hashed
		return &CreateTable{DB: db, Table: table}
	}
	r.refused(create("d", "a", "g"), doriserr.BadProperty, "needs DISTRIBUTED BY HASH")
	r.do(create("d", "a", "g", 3))
	r.refused(create("d", "b", "g", 0), doriserr.BadProperty, "[int] should be [varchar(50)]")
	r.refused(create("d", "b", "g", 3, 0), doriserr.BadProperty, "distribution column types")
	small := create("d", "b", "g", 3)
	small.Table.Buckets, small.Table.Partitions[0].Tablets = 1, small.Table.Partitions[0].Tablets[:1]
	r.refused(small, doriserr.BadProperty, "bucket num: 1 should be 2")
	short := create("d", "b", "g", 3)
	short.Table.Columns[3].Type.Length = 5
	r.do(short)

	r.do(create("e", "a", "g", 0))
	r.do(create("e", "c", "__global__g", 0))
	r.refused(create("d", "c", "__global__g", 3), doriserr.BadProperty, "distribution column types")

	more := &AlterTableProps{TableID: r.table("a").ID, Props: Properties{ColocateWith: "g", ReplicationNum: 2}}
	r.refused(more, doriserr.BadProperty, "replication allocation: 2 should be 1")
	r.do(&DropTable{DB: "d", Name: "b"})
	r.do(more)
	r.refused(&RecoverTable{DB: "d", Name: "b"}, doriserr.BadProperty, "replication allocation")
}
