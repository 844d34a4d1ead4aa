package exec

import (
	"strings"
	"testing"
)

// What stock clients send first, and what mariadb-dump writes around the rows.
const dump = `SELECT @@transaction_isolation
SELECT @@session.tx_isolation, @@GLOBAL.transaction_read_only
/*M!999999\- enable the sandbox mode */
/*!40101 SET @OLD_CHARACTER_SET_CLIENT=@@CHARACTER_SET_CLIENT */
/*!40101 SET NAMES utf8mb4 */
/*!40103 SET @OLD_TIME_ZONE=@@TIME_ZONE */
/*!40103 SET TIME_ZONE='+00:00' */
/*!40014 SET @OLD_UNIQUE_CHECKS=@@UNIQUE_CHECKS, UNIQUE_CHECKS=0 */
/*!40101 SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE='NO_AUTO_VALUE_ON_ZERO' */
CREATE DATABASE /*!32312 IF NOT EXISTS*/ db /*!40100 DEFAULT CHARACTER SET latin1 COLLATE latin1_swedish_ci */
CREATE DATABASE /*!32312 IF NOT EXISTS*/ db /*!80016 DEFAULT ENCRYPTION='N' */
USE INFORMATION_SCHEMA
USE db
` + createT3 + `
LOCK TABLES t3 WRITE
/*!40000 ALTER TABLE t3 DISABLE KEYS */
INSERT INTO t3 VALUES (1,'/*!40101 a */',1)
/*!40000 ALTER TABLE t3 ENABLE KEYS */
UNLOCK TABLES
/*!40103 SET TIME_ZONE=@OLD_TIME_ZONE */
/*!40101 SET SQL_MODE=@OLD_SQL_MODE */`

func TestADumpLoads(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, strings.Split(dump, "\n")...)
	if len(w.loads) != 1 || !strings.Contains(string(w.loads[0].Block), "/*!40101 a */") {
		t.Errorf("loads: %v", w.loads)
	}
	r := must(t, run, "SELECT concat(@@unique_checks, @@autocommit)")
	if got := r.Rows[0][0]; got == nil || *got != "01" {
		t.Errorf("unique_checks and autocommit are %v", got)
	}
}

func TestFloatWithBits(t *testing.T) {
	_, run := startAsRoot(t)
	r := must(t, run, "CREATE DATABASE db", "CREATE TABLE db.t (id BIGINT, a FLOAT(24), b FLOAT(53))", "DESC db.t")
	if a, b := *r.Rows[1][1], *r.Rows[2][1]; a != "float" || b != "double" {
		t.Errorf("FLOAT(24) is %s and FLOAT(53) is %s", a, b)
	}
	if _, err := run("CREATE TABLE db.u (id BIGINT, a FLOAT(54))"); err == nil {
		t.Error("FLOAT(54) was accepted")
	}
}

func TestCreateIndexOnlyWarns(t *testing.T) {
	_, run := startAsRoot(t)
	if r := must(t, run, "CREATE DATABASE db", "USE db", createT3, "CREATE INDEX i ON t3 (n)", "SHOW WARNINGS"); len(r.Rows) != 1 {
		t.Errorf("%d warnings, want 1", len(r.Rows))
	}
	for _, stmt := range []string{"CREATE INDEX i ON t3 (nothing)", "CREATE INDEX i ON nothing (n)", "CREATE UNIQUE INDEX i ON t3 (n)"} {
		if _, err := run(stmt); err == nil {
			t.Errorf("%s was accepted", stmt)
		}
	}
}
