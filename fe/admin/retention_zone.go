package admin

import (
	"fmt"
	"time"

	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/partition"
)

// A DATE or DATETIME does not say in which zone it was written. If retention reads it in a zone that is
// ahead of the writer's, rows seem older than they are.

// lag is by how much one zone's clocks are behind another's at a time.
func lag(zone, other *time.Location, at time.Time) time.Duration {
	_, own := at.In(zone).Zone()
	_, others := at.In(other).Zone()
	return time.Duration(others-own) * time.Second
}

// retentionZone is the session's zone if that is behind the global one. A zone that is ahead would drop the rows of other sessions early.
func (s *request) retentionZone() string {
	var level uint32
	s.Catalog.View(func(st *meta.State) { level = st.FeatureLevel() })
	zone := s.user.Vars.Location()
	global, err := s.Catalog.Zone()
	if err != nil || level < meta.RetentionZoneLevel || lag(zone, global, time.Now()) <= 0 {
		return ""
	}
	return zone.String()
}

// maxLag is the most by which two zones differ.
const maxLag = 26 * time.Hour

// WarnOfEarlyExpiry tells a user if a table's ttl would cost the rows of the session at least half of their time.
func (s *Server) WarnOfEarlyExpiry(user *access.User, t *meta.Table) {
	ttl := prop.TTLDuration(t.Props.Dynamic.TTL)
	if ttl == 0 || ttl > 2*maxLag || !t.ByLocalTimes() {
		return
	}
	zone, err := s.Catalog.Zone()
	if err == nil {
		zone, err = partition.RetentionZone(t, zone)
	}
	if err != nil { // retention drops nothing then
		return
	}
	property := "partition.time_zone"
	if t.Props.Dynamic.Zone != "" {
		property = "dynamic_" + property
	}
	if early := lag(user.Vars.Location(), zone, time.Now()); 2*early >= ttl {
		user.WarnOnce(fmt.Sprintf(`the ttl of table %s reads its times in time zone %s, so the local times of this session expire %g hours early: use ALTER TABLE ... SET ("%s" = "%s")`,
			t.Name, zone, early.Hours(), property, user.Vars.Location()))
	}
}
