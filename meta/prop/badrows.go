package prop

func parseBadRows(c *context, name, v string) (err error) {
	c.p.BadRows.Keep, err = parseBool(name, v)
	return err
}

func parseBadRowsDays(c *context, name, v string) (err error) {
	c.p.BadRows.KeepDays, err = parseBetween(name, v, 1, 366)
	return err
}

func parseBadRowsBytes(c *context, name, v string) error {
	n, ok := SizeOf(v)
	if !ok || n == 0 {
		return bad("Invalid %s: %s, must be a size above 0, such as 1048576 or 10G", name, v)
	}
	c.p.BadRows.MaxBytes = n
	return nil
}
