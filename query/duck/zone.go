package duck

// zone_offset(seconds, zone, local) is how many seconds a zone is east of UTC
// at a time since 1970, which is in UTC or, with local, on the zone's own clocks. The last
// two arguments are the same in all rows; the zone is named as for moment.
func zoneOffset(c call) {
	clock, seconds := c.clock(), c.copyWords()
	local := len(seconds) > 0 && *at[bool](c.arg(2).data, 0)
	for i, s := range seconds {
		if local {
			seconds[i] = s - clock.Instant(s*1e6)/1e6
		} else {
			seconds[i] = clock.Offset(s*1e6) / 1e6
		}
	}
}
