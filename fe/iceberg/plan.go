package feiceberg

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/internal/iceberg"
	"dorisgo/internal/s3serve"
	"dorisgo/meta"
)

const (
	// pageFiles is the most files in one reply. The others are offered as plan tasks.
	pageFiles = 1000
	// pageFilterBytes bounds the copies of the filter in one reply, which has one for each file.
	pageFilterBytes = 4 * iceberg.MaxFilterBytes
)

// scanRequest is PlanTableScanRequest. Its min-rows-requested is a hint, and ignored.
type scanRequest struct {
	Snapshot       *int64          `json:"snapshot-id"`
	Start          *int64          `json:"start-snapshot-id"`
	End            *int64          `json:"end-snapshot-id"`
	Select         []string        `json:"select"`
	Stats          []string        `json:"stats-fields"`
	Filter         json.RawMessage `json:"filter"`
	CaseSensitive  bool            `json:"case-sensitive"`
	SnapshotSchema bool            `json:"use-snapshot-schema"`
}

// planScan plans at once, so that a plan is always completed.
func (c *Catalog) planScan(q *call) (reply, error) {
	t, err := c.table(q)
	if err != nil {
		return reply{}, err
	}
	r := scanRequest{CaseSensitive: true}
	body, err := q.decode(&r)
	if err != nil {
		return reply{}, err
	}
	if r.Start != nil || r.End != nil {
		return reply{}, unsupported.because("incremental scans are not supported, since a snapshot does not record what has changed: scan the table with a filter")
	}
	s, held, err := c.snapshotFor(q, t.ID, r.Snapshot)
	if err != nil {
		return reply{}, err
	}
	if s == nil {
		return c.elsewhere(q, body, badRequest.because("table %s has no snapshot %d any more: a snapshot stays only for some minutes after it was loaded. Load the table again", t.Name, *r.Snapshot))
	}
	p, err := newPlan(&r, s, t)
	if err != nil {
		return reply{}, badRequest.because("%v", err)
	}
	// The moment lets any frontend renew the plan's pins.
	p.id, p.moment = fmt.Sprintf("%d-%s", held.moment, rand.Text()), held.moment
	p.pageFiles = min(c.pageFiles, pageFilterBytes/max(len(r.Filter), 1))
	c.plans.add(q.user.Name, p)
	return c.planResult(q, p, s)
}

// decode reads the body into v, which an empty one leaves as it is.
func (q *call) decode(v any) (body []byte, err error) {
	body, err = io.ReadAll(q.Body)
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		return nil, badRequest.because("the request has more than %d bytes", maxBody)
	}
	if err == nil && len(body) > 0 {
		err = json.Unmarshal(body, v)
	}
	if err != nil {
		return nil, badRequest.because("cannot read the request: %v", err)
	}
	return body, nil
}

// snapshotFor returns the snapshot with an id, or the current one for nil. It returns none if this
// frontend has none whose files are still pinned.
func (c *Catalog) snapshotFor(q *call, table int64, id *int64) (*snapshot, pin, error) {
	if id == nil || *id == c.currentID(table) {
		if s, held, err := c.current(q, table); err != nil || id == nil || s.ID == *id {
			return s, held, err
		}
	}
	for _, s := range c.shelf.readable(table) {
		if s.ID != *id {
			continue
		}
		// Without a pin of their own, users may read it for as long as those of others last.
		if held, own := c.shelf.pinOf(s, q.user.Name); !own || len(s.parts) == 0 || !c.renew(q, table, held.moment).IsZero() {
			return s, held, nil
		}
	}
	return nil, pin{}, nil
}

// newPlan chooses the files of s that may have rows for r. Errors are the client's fault.
func newPlan(r *scanRequest, s *snapshot, t *meta.Table) (*plan, error) {
	p := &plan{table: s.table, stem: s.stem, requestBytes: len(r.Filter)}
	// If the columns have changed since the snapshot, a client that does not ask for its schema may
	// mean either by a name. Then no file is left out.
	sure := r.SnapshotSchema || t.SchemaVersion == s.Schema.ID
	err := p.bind(r, s.Schema)
	if err != nil && !sure {
		err = p.bind(r, iceberg.SchemaOf(t))
	}
	if err != nil {
		return nil, err
	}
	for i, part := range s.parts {
		for j := range part.files {
			if !sure || p.filter.MayMatch(&part.files[j]) {
				p.files = append(p.files, place{int32(i), int32(j)})
			}
		}
	}
	return p, nil
}

// bind looks up the names of a request.
func (p *plan) bind(r *scanRequest, schema *iceberg.Schema) (err error) {
	for _, name := range r.Select {
		if _, err := schema.Find(name, r.CaseSensitive); err != nil && name != "*" && !isMetadataColumn(name) {
			return err
		}
	}
	p.stats = map[int32]bool{}
	for _, name := range r.Stats {
		f, err := schema.Find(name, r.CaseSensitive)
		if err != nil {
			return err
		}
		p.stats[f.ID] = true
	}
	p.filter, err = iceberg.ParseFilter(schema, r.Filter, r.CaseSensitive)
	return err
}

// isMetadataColumn recognizes the columns that engines compute, and select along with the table's.
func isMetadataColumn(name string) bool {
	return slices.Contains([]string{"_file", "_pos", "_deleted", "_spec_id", "_partition", "_row_id", "_last_updated_sequence_number"}, name)
}

// planResult is the first page of a plan, and the plan tasks of the others.
func (c *Catalog) planResult(q *call, p *plan, s *snapshot) (reply, error) {
	// Some clients cannot renew the key of a plan, so they are told how long it really lasts.
	a, err := c.access(q, s.table, s.backends, time.Time{})
	if err != nil {
		return reply{}, err
	}
	offerRefresh(q, a, s.table, p.moment)
	var tasks []string
	for page := 1; page*p.pageFiles < len(p.files); page++ {
		tasks = append(tasks, p.id+"."+strconv.Itoa(page))
	}
	result := struct {
		Status string `json:"status"`
		ID     string `json:"plan-id,omitempty"`
		iceberg.ScanTasks
		Tasks       []string             `json:"plan-tasks,omitempty"`
		Credentials []s3serve.Credential `json:"storage-credentials"`
	}{"completed", p.id, p.tasks(s, 0), tasks, a.Credentials}
	if q.PathValue("plan") != "" {
		result.ID = ""
	}
	return ok(result), nil
}

// tasks are those of a page of a plan.
func (p *plan) tasks(s *snapshot, page int) iceberg.ScanTasks {
	var files []iceberg.DataFile
	for _, at := range p.files[page*p.pageFiles : min((page+1)*p.pageFiles, len(p.files))] {
		files = append(files, s.parts[at.part].files[at.file])
	}
	return iceberg.NewScanTasks(s.Schema, files, p.filter, p.stats)
}

// findPlan returns one of the user's plans for the table of the request, with its snapshot. That
// is nil if this frontend lacks either.
func (c *Catalog) findPlan(q *call, id string) (*plan, *snapshot, error) {
	t, err := c.table(q)
	if err != nil {
		return nil, nil, err
	}
	p := c.plans.find(q.user.Name, id)
	if p == nil || p.table != t.ID {
		return nil, nil, nil
	}
	s := c.shelf.find(t.ID, func(s *snapshot) bool { return s.stem == p.stem })
	if s != nil {
		c.shelf.touch(s)
	}
	return p, s, nil
}

const planGone = "does not exist: it was cancelled or has expired. Plan the scan again"

func (c *Catalog) fetchPlan(q *call) (reply, error) {
	p, s, err := c.findPlan(q, q.PathValue("plan"))
	if err != nil {
		return reply{}, err
	}
	if s == nil {
		return c.elsewhere(q, nil, noPlan.because("the plan %s", planGone))
	}
	return c.planResult(q, p, s)
}

func (c *Catalog) cancelPlan(q *call) (reply, error) {
	p, _, err := c.findPlan(q, q.PathValue("plan"))
	if err != nil {
		return reply{}, err
	}
	if p == nil {
		return c.elsewhere(q, nil, noPlan.because("the plan %s", planGone))
	}
	// Its pins stay: clients cancel a plan when they have its tasks, before they read the files.
	c.plans.remove(q.user.Name, p)
	return noContent, nil
}

func (c *Catalog) fetchTasks(q *call) (reply, error) {
	var r struct {
		Task string `json:"plan-task"`
	}
	body, err := q.decode(&r)
	if err != nil {
		return reply{}, err
	}
	id, digits, _ := strings.Cut(r.Task, ".")
	p, s, err := c.findPlan(q, id)
	if err != nil {
		return reply{}, err
	}
	missing := noPlanTask.because("the plan task %s", planGone)
	if s == nil {
		return c.elsewhere(q, body, missing)
	}
	page, err := strconv.Atoi(digits)
	if err != nil || page < 1 || page > (len(p.files)-1)/p.pageFiles {
		return reply{}, missing
	}
	return ok(p.tasks(s, page)), nil
}
