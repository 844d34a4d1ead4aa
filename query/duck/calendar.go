package duck

import "dorisgo/value"

// in_calendar(timestamp) is its argument, or NULL outside the years 0 to 9999.
// Blocks cannot carry such a value, so a result would otherwise depend on where its query is
// cut. A CASE would repeat the argument, and so double with each nested call.
func inCalendar(c call) {
	in, out := c.arg(0), writable(c.output)
	for i, v := range c.words(0) {
		*at[int64](out.data, i) = v
		if in.null(i) || v < value.MinDateTime || v > value.MaxDateTime {
			out.setNull(i)
		}
	}
}
