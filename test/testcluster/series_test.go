package testcluster

import (
	"errors"
	"testing"
	"time"

	"dorisgo/storage/rowfile"
)

// TestCopiesOfSeries relies on the order in which a scan of one small file returns its rows.
func TestCopiesOfSeries(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c, s := startForBackups(t, Options{Frontends: 1, Backends: 2}, dir)
	s.exec("CREATE DATABASE d")
	s.exec("CREATE TABLE d.m (at INT, host STRING) DUPLICATE KEY(at) DISTRIBUTED BY RANDOM BUCKETS 1 PROPERTIES ('series_key' = 'host,at', 'replication_num' = '1')")
	s.exec("INSERT INTO d.m VALUES (1, 'b'), (2, " + long + "), (3, 'b'), (4, " + long + "), (5, 'b')")
	p := c.table(t, "d", "m").Partitions[0]
	tablet, all := p.Tablets[0], func(rowfile.File) (bool, error) { return true, nil }
	for _, b := range c.BEs {
		if e := b.Node.Engine; b.Node.ID == tablet.Replicas[0].BackendID {
			e.Visible(map[int64]int64{p.ID: e.PublishedVersion(p.ID)})
			if err := errors.Join(e.Flush(t.Context(), tablet.ID), e.RewriteFiles(t.Context(), tablet.ID, all)); err != nil {
				t.Fatal(err)
			}
		}
	}
	s.exec("DELETE FROM d.m WHERE at = 3")

	s.exec("CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://" + dir + "/vault'")
	s.job("BACKUP SNAPSHOT d.s TO r")
	s.job("RESTORE SNAPSHOT e.s FROM r")
	s.want("SELECT at FROM e.m", "2", "4", "1", "5")
	s.want("SELECT property_value FROM information_schema.table_properties WHERE table_schema = 'e' AND property_name = 'series_key'", "host,at")

	s.exec("ALTER TABLE d.m SET ('replication_num' = '2')")
	cloned := poll(t, time.Minute, func() bool {
		ours, err := c.BEs[0].Node.Engine.Checksum(t.Context(), p.ID, tablet.ID, 0, 3)
		theirs, other := c.BEs[1].Node.Engine.Checksum(t.Context(), p.ID, tablet.ID, 0, 3)
		return err == nil && other == nil && ours == theirs && ours.Rows == 4
	})
	if !cloned {
		t.Error("the new replica did not get the same rows")
	}
}
