package meta

// HasRetention reports whether a rule removes old partitions of the table, or of a history of its views.
// Its table of bad rows has rules of its own.
func (t *Table) HasRetention() bool {
	for _, h := range t.Histories {
		if h.TTL != "" {
			return true
		}
	}
	return t.Props.Dynamic.Expires()
}

// Expires reports whether one of the properties removes old partitions.
func (d *Dynamic) Expires() bool {
	return d.Enable && d.Start < 0 || d.RetentionCount != 0 || d.RetentionBytes != 0 || d.TTL != ""
}

// HasRetention reports whether any table has a rule of retention, even in the recycle bin.
func (s *State) HasRetention() bool {
	for _, t := range s.tables {
		if t.HasRetention() || t.RejectedID != 0 {
			return true
		}
	}
	for _, r := range s.recycled {
		if !r.Erased && r.Table.HasRetention() {
			return true
		}
	}
	return false
}
