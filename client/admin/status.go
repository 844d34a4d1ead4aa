package admin

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode"
)

// Status is the state of a cluster.
type Status struct {
	Healthy      bool         `json:"healthy"`
	Availability Availability `json:"availability"`
	// Leader is the address of the frontend that leads, empty if none does.
	Leader    string     `json:"leader"`
	Frontends []Frontend `json:"frontends"`
	Backends  []Backend  `json:"backends"`
	Databases []Health   `json:"databases"`
	Repairs   []Repair   `json:"repairs"`
	// RoutineLoads are the jobs that have not ended.
	RoutineLoads []RoutineLoad `json:"routine_loads"`
	// Problems are what needs attention, or time. A healthy cluster has only those that a setting asks for.
	Problems []Problem `json:"problems"`
	// Notices are worth knowing, but leave the cluster healthy.
	Notices []Problem `json:"notices,omitempty"`
}

// Health counts the tablets of a database.
type Health struct {
	DB      string `json:"database"`
	Tablets int64  `json:"tablets"`
	Healthy int64  `json:"healthy"`
	// Missing have too few replicas on live backends, Behind have some that lack rows,
	// Moving some on backends that are decommissioned, Unreadable no healthy one at all.
	Missing    int64 `json:"replica_missing"`
	Behind     int64 `json:"version_incomplete"`
	Moving     int64 `json:"moving"`
	Unreadable int64 `json:"unreadable"`
	// Unavailable lack a majority of healthy replicas, and AtRisk would after one more failure. Both overlap with the counts above.
	Unavailable int64 `json:"unavailable"`
	AtRisk      int64 `json:"at_risk"`
}

// Repair is a replica that is being filled from another one.
type Repair struct {
	Tablet int64 `json:"tablet_id"`
	From   int64 `json:"from_backend_id"`
	To     int64 `json:"to_backend_id"`
}

// Problem is what is wrong, and what to do.
type Problem struct {
	What string `json:"problem"`
	Cure string `json:"cure"`
}

// Look asks for all that is known of a cluster.
func Look(ctx context.Context, c Runner) (*Status, error) {
	s := &Status{RoutineLoads: []RoutineLoad{}}
	var err error
	if s.Frontends, err = Frontends(ctx, c); err != nil {
		return nil, err
	}
	if s.Backends, err = Backends(ctx, c); err != nil {
		return nil, err
	}
	s.Databases, err = list(ctx, c, "SHOW PROC '/cluster_health/tablet_health'", func(r row) Health {
		return Health{
			DB: r["DbName"], Tablets: r.number("TabletNum"), Healthy: r.number("HealthyNum"), Missing: r.number("ReplicaMissingNum"),
			Behind: r.number("VersionIncompleteNum"), Moving: r.number("ReplicaRelocatingNum"), Unreadable: r.number("UnrecoverableNum"),
			Unavailable: r.number("UnavailableNum"), AtRisk: r.number("AtRiskNum"),
		}
	})
	if err != nil {
		return nil, err
	}
	rows, err := ask(ctx, c, "SHOW PROC '/cluster_balance/running_tablets'")
	if err != nil {
		return nil, err
	}
	s.Repairs = []Repair{}
	for _, r := range rows {
		s.Repairs = append(s.Repairs, Repair{r.number("TabletId"), r.number("SrcBe"), r.number("DestBe")})
	}
	found, err := ask(ctx, c, "SHOW PROC '/cluster_health/problems'")
	if err != nil {
		return nil, err
	}
	s.Notices, err = list(ctx, c, "SHOW PROC '/cluster_health/notices'", func(r row) Problem { return Problem{r["Notice"], r["Cure"]} })
	if err != nil {
		return nil, err
	}
	var lost []Txn
	if slices.ContainsFunc(s.Frontends, func(f Frontend) bool { return f.Leads }) { // nobody else knows
		if s.RoutineLoads, err = RoutineLoads(ctx, c); err != nil {
			return nil, err
		}
		lost, err = Txns(ctx, c, "", []string{"LOST"})
	}
	s.judge(lost, found...)
	if err != nil {
		s.Healthy = false
		s.Problems = append(s.Problems, Problem{"cannot look for lost rows: " + err.Error(), "ask again"})
	}
	return s, nil
}

// fullDisk is the use of a backend's disks, in percent, from which on somebody should know.
const fullDisk = 85

// isFull leaves out the trash, which a backend empties when it needs the space.
func (b *Backend) isFull() bool {
	trash := 0.0
	if b.Trash != nil && b.Total != nil && *b.Total > 0 {
		trash = 100 * float64(*b.Trash) / float64(*b.Total)
	}
	return b.UsedPercent != nil && *b.UsedPercent-trash >= fullDisk
}

// judge finds what is wrong, and adds what the leader has found.
func (s *Status) judge(lost []Txn, found ...row) {
	s.Problems = []Problem{}
	add := func(cure, what string, args ...any) {
		s.Problems = append(s.Problems, Problem{fmt.Sprintf(what, args...), cure})
	}
	for _, f := range s.Frontends {
		if f.Leads {
			s.Leader = f.Address
		}
	}
	s.Availability = s.availability(found)
	if s.Leader == "" {
		cure := "start the frontends that are down. If most are lost for good: dorisgo fe recover"
		if !slices.ContainsFunc(s.Frontends, func(f Frontend) bool { return !f.Alive }) {
			cure = "wait some seconds for an election. If none lasts, the machines are too busy, or the network between them fails"
		}
		add(cure, "no frontend leads: nothing can be changed, and loads wait")
	}
	for _, f := range s.Frontends {
		switch {
		case f.replaced:
			add("wait: it leaves by itself within a minute", "frontend %s: %s", f.Address, f.Problem)
		case !f.Alive && s.Leader == "":
			add("start it", "frontend %s does not answer", f.Address)
		case !f.Alive && namesLinkOf(found, f):
			add("if it runs, mend the link that is named below. Otherwise start it", "frontend %s does not answer", f.Address)
		case !f.Alive:
			add("start it; if it is lost for good: dorisgo fe drop "+f.Address, "frontend %s %s", f.Address, cmp.Or(f.Problem, "does not answer"))
		case f.Problem != "":
			add("wait until it has caught up, and start a third frontend if there are two", "frontend %s %s", f.Address, f.Problem)
		}
	}
	if len(s.Backends) == 0 {
		add("start one, with the address of a frontend in its key frontends", "there is no backend: tables cannot be made")
	}
	for _, b := range s.Backends {
		switch {
		case !b.Alive && s.Leader == "":
			add("start it", "backend %s does not answer", b.Address)
		case !b.Alive:
			add("start it; if it is lost for good: dorisgo be drop "+b.Address, "backend %s does not answer", b.Address)
		case b.Problem != "" && !b.Leaving:
			add("replace the disk, or take it out of storage_root_path, and restart the backend", "backend %s: %s", b.Address, b.Problem)
		}
		if b.isFull() {
			where := ""
			if b.Zone != "" { // replicas stay in their zones
				where = " in zone " + b.Zone
			}
			add("add a backend"+where+", or drop what is not needed", "the disks of backend %s are %.0f %% full", b.Address, *b.UsedPercent)
		}
	}
	start := "start the backends that are down"
	if slices.ContainsFunc(found, func(r row) bool { return r["Kind"] == "link" }) {
		start = "repair the links that are named below, and start any backend that is down"
	}
	for _, d := range s.Databases {
		if s.Leader == "" { // the counts are outdated, and nobody copies replicas
			break
		}
		damaged := slices.ContainsFunc(found, func(r row) bool { return r["Kind"] == "damaged_tablet" && r["DbName"] == d.DB })
		if d.Unreadable > 0 && (!damaged || slices.ContainsFunc(s.Backends, func(b Backend) bool { return !b.Alive })) {
			add(start+". To see the tables: dorisgo table list "+d.DB, "%d tablets of database %s have no whole replica that answers: queries of their tables fail", d.Unreadable, d.DB)
		}
		if n := d.Missing + d.Behind; n > 0 {
			cure := start + ". After a minute their replicas are copied to others, if there are enough"
			if slices.ContainsFunc(s.Backends, func(b Backend) bool { return !b.Alive && b.Zone != "" }) {
				cure += ". If their whole zone is down, that waits for zone_repair_delay_second"
			}
			if d.Missing == 0 && !slices.ContainsFunc(s.Backends, func(b Backend) bool { return !b.Alive }) {
				cure = "wait: replicas that lack rows are copied from the others. If that does not begin, see the other problems and the leader's log"
			}
			if len(s.Repairs) > 0 {
				cure = fmt.Sprintf("wait: %d replicas are being copied", len(s.Repairs))
			}
			if i := slices.IndexFunc(s.Notices, Problem.isSlowBackend); i >= 0 && d.Missing == 0 {
				cure = "writes go on, but " + s.Notices[i].What + ". Its replicas lag until that is mended: " + s.Notices[i].Cure
			}
			add(cure, "%d tablets of database %s have too few whole replicas", n, d.DB)
		}
	}
	intended := 0
	for _, r := range found {
		add(r["Cure"], "%s", r["Problem"])
		if r["Intended"] == "true" {
			intended++
		}
	}
	for _, t := range lost {
		add(fmt.Sprintf(`load them again, then acknowledge the loss: dorisgo sql -e "CLEAN LABEL %s FROM %s"`, t.Label, t.DB), "%s", t.Problem)
	}
	s.Healthy = len(s.Problems) == intended
}

// namesLinkOf reports whether the leader has found a failing link of a frontend on f's host.
func namesLinkOf(found []row, f Frontend) bool {
	host := f.Address[:strings.LastIndex(f.Address, ":")+1]
	return slices.ContainsFunc(found, func(r row) bool { return r["Kind"] == "link" && strings.Contains(r["Problem"], "frontend "+host) })
}

func (p Problem) isSlowBackend() bool {
	return strings.HasPrefix(p.What, "backend ") && strings.Contains(p.What, " slow ")
}

// WriteText writes the status on one screen: what works, nodes, tablets, and what needs attention.
func (s *Status) WriteText(w io.Writer) {
	t := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	fmt.Fprintf(w, "%s\nFRONTENDS\n", s.Availability.Summary)
	for _, f := range s.Frontends {
		role := f.Role
		if f.Leads {
			role = "leads"
		}
		fmt.Fprintf(t, "  %s\t%s\t%s\t%s%s\n", f.Address, up(f.Alive), role, f.Version, siteCells(f.Zone, f.Machine))
	}
	t.Flush()
	fmt.Fprintln(w, "BACKENDS")
	for _, b := range s.Backends {
		disk := "disks not known"
		if b.Free != nil && b.UsedPercent != nil {
			disk = fmt.Sprintf("%s free, %.0f %% used", *b.Free, *b.UsedPercent)
		}
		state := fmt.Sprintf("%d replicas", b.Replicas)
		if b.Leaving {
			state = "leaves: " + b.Problem
		}
		fmt.Fprintf(t, "  %s\t%s\t%s\t%s%s\n", b.Address, up(b.Alive), disk, state, siteCells(b.Zone, b.Machine))
	}
	fmt.Fprintln(t, "DISK SPACE")
	for _, b := range s.Backends {
		fmt.Fprintf(t, "  %s\t%s\n", b.Address, cmp.Or(b.contents(), "not known"))
	}
	t.Flush()
	s.writeTablets(w)
	s.writeLag(w)
	writeRoutineLoads(w, s.RoutineLoads)
	s.writeNotices(w)
	if s.Healthy && len(s.Problems) == 0 {
		fmt.Fprintln(w, "All is well.")
		return
	}
	writeProblems(w, s.Problems)
}

func (s *Status) writeTablets(w io.Writer) {
	a, all := s.Availability, s.allTablets()
	if a.UnderReplicated == nil || a.Unavailable == nil {
		fmt.Fprintf(w, "TABLETS\n  %d, whose state is not known without a leader\n", all.Tablets)
		return
	}
	fmt.Fprintf(w, "TABLETS\n  %d of %d whole, %d under-replicated, %d unavailable", all.Healthy, all.Tablets, *a.UnderReplicated, *a.Unavailable)
	if all.Moving > 0 {
		fmt.Fprintf(w, ", %d moving away from backends that leave", all.Moving)
	}
	if len(s.Repairs) > 0 {
		fmt.Fprintf(w, ", %d replicas being copied", len(s.Repairs))
	}
	fmt.Fprintln(w)
}

func (s *Status) writeLag(w io.Writer) {
	var oldest int64
	for _, b := range s.Backends {
		oldest = max(oldest, b.OldestInvisibleRowMs)
	}
	if oldest > 0 {
		fmt.Fprintf(w, "ASYNC WRITES\n  the oldest row that is not visible yet is %.1f s old\n", float64(oldest)/1000)
	}
}

// writeNotices gives a cure once for all the notices that share it.
func (s *Status) writeNotices(w io.Writer) {
	for i, n := range s.Notices {
		if i == 0 {
			fmt.Fprintln(w, "NOTICES")
		}
		fmt.Fprintf(w, "  %s\n", n.What)
		if i == len(s.Notices)-1 || s.Notices[i+1].Cure != n.Cure {
			fmt.Fprintf(w, "    %s\n", n.Cure)
		}
	}
}

func writeProblems(w io.Writer, problems []Problem) {
	fmt.Fprintln(w, "PROBLEMS")
	for _, p := range problems {
		// A problem may quote a bad row.
		fmt.Fprintf(w, "  %s\n    %s\n", strings.Join(strings.FieldsFunc(p.What, unicode.IsControl), " "), p.Cure)
	}
}

// siteCells ends a node's line with what is known of its zone and machine.
func siteCells(zone, machine string) (cells string) {
	if zone != "" {
		cells = "\tzone " + zone
	}
	if machine != "" {
		cells += "\tmachine " + machine
	}
	return cells
}

func up(alive bool) string {
	if alive {
		return "up"
	}
	return "DOWN"
}

// Verdict is whether a cluster is healthy, and what is wrong.
type Verdict struct {
	Healthy  bool      `json:"healthy"`
	Problems []Problem `json:"problems"`
}

// WriteText writes a line for each problem.
func (v *Verdict) WriteText(w io.Writer) {
	if v.Healthy {
		fmt.Fprintln(w, "healthy")
		return
	}
	writeProblems(w, v.Problems)
}
