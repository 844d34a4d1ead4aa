package prop

import (
	"strconv"

	"dorisgo/meta"
)

func parseBadRows(c *context, name, v string) (err error) {
	c.p.BadRows.Keep, err = parseBool(name, v)
	return err
}

func showBadRows(t *meta.Table) (string, bool) { return "true", t.Props.BadRows.Keep }

func parseBadRowsDays(c *context, name, v string) (err error) {
	c.p.BadRows.KeepDays, err = parseBetween(name, v, 1, 366)
	return err
}

func showBadRowsDays(t *meta.Table) (string, bool) {
	n := t.Props.BadRows.KeepDays
	return strconv.Itoa(int(n)), n != 0
}

func parseBadRowsBytes(c *context, name, v string) error {
	n, ok := SizeOf(v)
	if !ok || n == 0 {
		return bad("Invalid %s: %s, must be a size above 0, such as 1048576 or 10G", name, v)
	}
	c.p.BadRows.MaxBytes = n
	return nil
}

func showBadRowsBytes(t *meta.Table) (string, bool) {
	n := t.Props.BadRows.MaxBytes
	return strconv.FormatInt(n, 10), n != 0
}
