package admin

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dorisgo/client"
)

// Table is a table's size. Bytes are those of all replicas.
type Table struct {
	DB          string `json:"database"`
	Name        string `json:"table"`
	Rows        *int64 `json:"rows"`
	Bytes       *Bytes `json:"bytes"`
	Buckets     int64  `json:"buckets"`
	Replication int64  `json:"replication_num"`
}

// Tables lists the tables of a database, or of all.
func Tables(ctx context.Context, c Runner, db string) ([]Table, error) {
	dbs, err := oneOrAll(ctx, c, db)
	if err != nil {
		return nil, err
	}
	var out []Table
	for _, db := range dbs {
		rows, err := ask(ctx, c, "SHOW TABLE STATUS FROM %s", name(db))
		if err != nil {
			return nil, err
		}
		for _, r := range rows {
			t := Table{DB: db, Name: r["Name"], Rows: r.known("Rows"), Bytes: (*Bytes)(r.known("Data_length"))}
			for option := range strings.FieldsSeq(r["Create_options"]) {
				key, value, _ := strings.Cut(option, "=")
				n := row{key: value}
				t.Buckets += n.number("buckets")
				t.Replication += n.number("replication_num")
			}
			out = append(out, t)
		}
	}
	return out, nil
}

// Databases are the names of all databases with tables of users.
func Databases(ctx context.Context, c Runner) ([]string, error) {
	rows, err := ask(ctx, c, "SHOW DATABASES")
	var out []string
	for _, r := range rows {
		if db := r["Database"]; db != "information_schema" && db != "mysql" {
			out = append(out, db)
		}
	}
	return out, err
}

// oneOrAll is a database, or all of them if db is empty.
func oneOrAll(ctx context.Context, c Runner, db string) ([]string, error) {
	if db != "" {
		return []string{db}, nil
	}
	return Databases(ctx, c)
}

// TableDetails is a table with where its replicas are, and what is wrong with them.
type TableDetails struct {
	Table
	Spread    []Share   `json:"backends"`
	Unhealthy []Replica `json:"unhealthy_replicas"`
	Create    string    `json:"create_statement" table:"below"`
}

// Share is what a backend has of a table.
type Share struct {
	Backend  int64 `json:"backend_id"`
	Replicas int64 `json:"replicas"`
	Bytes    Bytes `json:"bytes"`
}

// Replica is a replica of a tablet. Status is OK, DEAD if its backend is, VERSION_ERROR if it
// lacks versions, and MISSING if there should be one more.
type Replica struct {
	Tablet  int64  `json:"tablet_id"`
	ID      int64  `json:"replica_id"`
	Backend int64  `json:"backend_id"`
	Version int64  `json:"version"`
	Status  string `json:"status"`
}

// Describe tells all of a table.
func Describe(ctx context.Context, c *client.Conn, t TableName) (*TableDetails, error) {
	all, err := Tables(ctx, c, t.DB)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(x Table) bool { return x.Name == t.Table })
	if i < 0 {
		return nil, fmt.Errorf("there is no table %s.%s: dorisgo table list %s shows its tables", t.DB, t.Table, t.DB)
	}
	d := &TableDetails{Table: all[i]}
	d.Spread, err = list(ctx, c, "ADMIN SHOW REPLICA DISTRIBUTION FROM "+t.sql(), func(r row) Share {
		return Share{r.number("BackendId"), r.number("ReplicaNum"), Bytes(r.number("ReplicaSize"))}
	})
	if err != nil {
		return nil, err
	}
	if d.Unhealthy, err = Replicas(ctx, c, t, true); err != nil {
		return nil, err
	}
	rows, err := ask(ctx, c, "SHOW CREATE TABLE %s", t.sql())
	if err == nil && len(rows) == 1 {
		d.Create = rows[0]["Create Table"]
	}
	return d, err
}

// Replicas lists the replicas of a table's tablets, or those that are not healthy.
func Replicas(ctx context.Context, c *client.Conn, t TableName, unhealthy bool) ([]Replica, error) {
	where := ""
	if unhealthy {
		where = ` WHERE STATUS != "OK"`
	}
	rows, err := ask(ctx, c, "ADMIN SHOW REPLICA STATUS FROM %s%s", t.sql(), where)
	out := []Replica{}
	for _, r := range rows {
		out = append(out, Replica{r.number("TabletId"), r.number("ReplicaId"), r.number("BackendId"), r.number("Version"), r["Status"]})
	}
	return out, err
}

// Tablet is where a tablet belongs, and its replicas.
type Tablet struct {
	ID       int64           `json:"id"`
	DB       string          `json:"database"`
	Table    string          `json:"table"`
	Bucket   int64           `json:"bucket"`
	Replicas []TabletReplica `json:"replicas"`
}

// TabletReplica is what a backend has of a tablet. Compared is when the replicas were last
// compared with each other, nil if the present leader has not done so.
type TabletReplica struct {
	ID       int64   `json:"replica_id"`
	Backend  int64   `json:"backend_id"`
	Status   string  `json:"status"`
	Version  int64   `json:"version"`
	Rows     *int64  `json:"rows"`
	Bytes    *Bytes  `json:"bytes"`
	Rowsets  *int64  `json:"rowsets"`
	Compared *string `json:"compared_at"`
}

// FindTablet looks up a tablet by id.
func FindTablet(ctx context.Context, c *client.Conn, id int64) (*Tablet, error) {
	rows, err := ask(ctx, c, "SHOW TABLET %d", id)
	if err != nil {
		return nil, err
	}
	if len(rows) != 1 || rows[0]["TableName"] == "" {
		return nil, fmt.Errorf("no table has a tablet %d: it was dropped, or truncated", id)
	}
	t := &Tablet{ID: id, DB: rows[0]["DbName"], Table: rows[0]["TableName"], Bucket: rows[0].number("Order")}
	of := TableName{t.DB, t.Table}
	states, err := ask(ctx, c, "ADMIN SHOW REPLICA STATUS FROM %s", of.sql())
	if err != nil {
		return nil, err
	}
	rows, err = ask(ctx, c, "SHOW TABLETS FROM %s WHERE TabletId = %d", of.sql(), id)
	for _, r := range rows {
		x := TabletReplica{ID: r.number("ReplicaId"), Backend: r.number("BackendId"), Version: r.number("Version"), Rows: r.known("RowCount"),
			Bytes: (*Bytes)(r.known("LocalDataSize")), Rowsets: r.known("VersionCount")}
		if at := r["LstConsistencyCheckTime"]; at != "" {
			x.Compared = &at
		}
		for _, s := range states {
			if s["ReplicaId"] == r["ReplicaId"] {
				x.Status = s["Status"]
			}
		}
		t.Replicas = append(t.Replicas, x)
	}
	return t, err
}

// CheckTablets begins to compare the replicas of tablets with each other, and returns the
// tablets as they are. Replicas that a majority contradicts are copied again.
func CheckTablets(ctx context.Context, c *client.Conn, ids []int64) ([]Tablet, error) {
	var all []Tablet
	var texts []string
	for _, id := range ids {
		t, err := FindTablet(ctx, c, id)
		if err != nil {
			return nil, err
		}
		all, texts = append(all, *t), append(texts, strconv.FormatInt(id, 10))
	}
	_, err := ask(ctx, c, `ADMIN CHECK TABLET (%s) PROPERTIES ("type" = "consistency")`, strings.Join(texts, ", "))
	return all, err
}
