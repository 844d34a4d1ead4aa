package browsertest

import (
	"fmt"
	"math"
	"os"
	"strings"
	"testing"
	"time"

	dp "github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// weather is a CSV with a reading for each hour of two weeks in three cities.
func weather() string {
	var csv strings.Builder
	csv.WriteString("time,city,temperature,humidity\n")
	for hour := range 14 * 24 {
		at, h := time.Date(2025, 5, 1, hour, 0, 0, 0, time.UTC), float64(hour)
		for i, city := range []string{"Oslo", "Lisbon", "Cairo"} {
			n := float64(i)
			degrees := 9 + 8*n + (2+n)*math.Sin((h-9)*math.Pi/12) + 2.5*math.Sin(h/41+2*n) + h/150
			fmt.Fprintf(&csv, "%s,%s,%.1f,%d\n", at.Format(time.DateTime), city, degrees, 80-20*i+hour%7)
		}
	}
	return csv.String()
}

func enter(t *testing.T) (*cluster, *browser) {
	c := startStandalone(t)
	b := open(t, c.leader.URL)
	b.keys("#user", "root\r")
	b.see("No loads in the last")
	return c, b
}

// TestFromFileToChart is a newcomer's first minute.
func TestFromFileToChart(t *testing.T) {
	_, b := enter(t)
	b.view("sql")
	b.see("No tables yet")
	b.shoot("sql-empty")
	b.view("import")
	b.shoot("import-empty")

	b.view("overview")
	path := b.drop("weather.csv", weather())
	b.see(`weather.csv .*4 columns.* time DATETIME\(6\) city STRING temperature DECIMAL\(18,4\) humidity BIGINT 2025-05-01 00:00:00 Oslo`)
	b.until("document.activeElement.id === 'load'")
	b.shoot("import-preview")
	b.choose("Create table and load")
	b.see("Loaded into the new table db.weather .*Rows loaded 1,008 Rows filtered out 0")
	b.shoot("import-done")
	b.choose("Draw a chart")
	b.see(`Cairo [\d.]+ Lisbon [\d.]+ Oslo [\d.]+ temperature by time and city · 2025-05-14 23:00:00.* humidity by time and city`)
	b.until(`[...document.querySelectorAll('.chart .curve')].filter(c => c.getBBox().width > 99 && c.getBBox().height > 10).length === 3`) // the humidity is flat
	b.until("%s === '6,0,0'", shapes)
	b.press("[data-do=toggleTable]")
	b.see(`weather \S* ?time datetime\(6\) city text temperature decimal\(18,4\)`)
	b.shoot("chart")
	b.keys(".chart .area", kb.Home+kb.ArrowRight)
	b.see("· 2025-05-01 01:00:00")
	b.press(".legend button")
	b.until("document.querySelectorAll('.chart .curve').length === 5")

	b.view("import")
	run(b, dp.SetUploadFiles("#file", []string{path}))
	b.see("exists: rows are added.* 4 columns")
	b.choose("Load into this table")
	b.see("was loaded into db.weather before No row was added")
	b.choose("Add its rows again")
	b.see("Loaded into db.weather .*Rows loaded 1,008")
}

func TestFilesWithFlaws(t *testing.T) {
	c, b := enter(t)
	c.exec("CREATE DATABASE shop; CREATE TABLE shop.stock (id INT NOT NULL, city VARCHAR(20), amount DECIMAL(9, 2)) DISTRIBUTED BY HASH(id) BUCKETS 1")

	const delivery = "city,id,amount\nOslo,1,2.50\nLima,two,3\nRome,3,lots\n"
	b.drop("delivery.csv", delivery)
	b.see("3 columns")
	b.keys("#into-table", "stock")
	b.see(`exists: rows are added.* city VARCHAR\(20\) id INT amount DECIMAL\(9,2\)`)
	b.keys("#into-db", "sho")
	b.see("Create table and load")
	b.keys("#into-db", "shop\r")
	b.see("Nothing was loaded.*two.* Show bad rows")
	b.shoot("import-failed")
	b.choose("Load the good rows")
	b.see("Loaded into shop.stock .*Rows loaded 1 Rows filtered out 2")
	b.shoot("import-filtered")
	b.choose("Show bad rows")
	b.see("First error rows.*Lima")
	b.choose("Close")

	b.drop("stock.csv", delivery)
	b.see("Column amount cannot hold")
	b.choose("Load into this table")
	b.see("Nothing was loaded.* begins with rows that were loaded under another name")
	b.choose("Add all its rows anyway")
	b.choose("Load the good rows")
	b.see("Rows loaded 1 Rows filtered out 2")

	c.exec("DELETE FROM shop.stock WHERE id > 0")
	b.drop("stock.csv", delivery)
	b.see("Column amount cannot hold")
	b.choose("Load into this table")
	b.see("Nothing was loaded.* the table is empty now Add its rows again")

	b.drop("ragged.csv", "id,n\n1,2\n2,3,4\n3,4\n4,5\n")
	b.see("no table is made.* option Leave out bad rows")
	b.keys("#skip", " ")
	b.see("2 columns")
	b.choose("Create table and load")
	b.see("Rows loaded 3 Rows filtered out 1")

	b.drop("days.csv", "day,n\n01/02/2025,1\n03/04/2025,2\n")
	b.see("Decimal mark.* option Date order")
	b.shoot("import-ambiguous")
	b.keys("#date-order", "d")
	b.see("day DATE n BIGINT 2025-02-01 1")
	b.keys("#into-table", "tuned")
	b.choose("Edit CREATE TABLE")
	b.until("document.activeElement.value?.includes('`shop`.`tuned`')")
	b.choose("Run")
	b.see("OK, 0 rows affected.* tuned")
	b.view("import")
	b.choose("Load into this table")
	b.see("Loaded into shop.tuned")

	const name = "a'); DROP DATABASE shop; -- " + markup
	b.drop(markup+".csv", name+",n\n"+markup+",1\nb,2\n")
	b.see(markup + ".csv .*2 columns.*DROP DATABASE shop; -- " + markup + " STRING")
	b.keys("#into-table", "odd\r")
	b.choose("Draw a chart")
	b.see("n by a'.*" + markup + " " + markup + " 1 b 2")

	b.drop("book.xlsx", "PK\x03\x04")
	b.see("save the sheet as CSV")
	b.drop("empty.csv", "")
	b.see("the file is empty")
	large := b.drop("large.csv", "")
	b.see("large.csv .*the file is empty")
	check(t, os.Truncate(large, 101<<20))
	run(b, dp.SetUploadFiles("#file", []string{large}))
	b.see("large.csv has 101 MB, and the page takes 100 MB")
}
