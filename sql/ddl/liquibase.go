package ddl

import (
	"slices"
	"strings"

	"dorisgo/meta"
)

// changeLogColumns begin the table in which Liquibase records its changes, whatever its name. The
// first changeLogKey of them identify a change.
var changeLogColumns = []string{"ID", "AUTHOR", "FILENAME", "DATEEXECUTED", "ORDEREXECUTED", "EXECTYPE", "MD5SUM"}

const changeLogKey = 3

// keyChangeLog gives Liquibase's table the primary key that Liquibase leaves out. Its commands tag and
// clear-checksums, and changes that run again, UPDATE that table, which needs a key.
func (c *CreateTable) keyChangeLog() {
	if c.Keys != 0 || c.Distribution != nil || c.Partition != nil || c.primaryKey() != nil || len(c.Columns) < len(changeLogColumns) {
		return
	}
	key := IndexDef{Index: meta.Index{Kind: meta.PrimaryKey}}
	for i, name := range changeLogColumns {
		if !strings.EqualFold(c.Columns[i].Name, name) || i < changeLogKey && (c.Columns[i].Nullable || !strings.EqualFold(c.Columns[i].TypeName, "varchar")) {
			return
		}
		if i < changeLogKey {
			key.Columns = append(key.Columns, c.Columns[i].Name)
		}
	}
	c.Indexes = slices.Insert(c.Indexes, 0, key)
	c.Lost = append(c.Lost, "Liquibase's change log gets the PRIMARY KEY ("+strings.Join(key.Columns, ", ")+"), so that it can be updated")
}
