package feiceberg

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dorisgo/internal/iceberg"
	"dorisgo/internal/s3serve"
)

const (
	// keyLifetime bounds the queries of engines that never ask for a new key.
	keyLifetime = time.Hour
	// leastNotice is the soonest that a key is said to expire. Iceberg's Java client asks for the
	// next one five minutes ahead, and without a pause.
	leastNotice = 7 * time.Minute

	refreshProperty = "client.refresh-credentials-endpoint"
)

// pin is a user's hold on the files of a snapshot.
type pin struct {
	moment uint64
	until  time.Time
}

func (c *Catalog) loadTable(q *call) (reply, error) {
	// Both values get all snapshots: the few older ones cost less than another request would.
	if which := q.URL.Query().Get("snapshots"); which != "" && which != "all" && which != "refs" {
		return reply{}, badRequest.because("snapshots must be all or refs")
	}
	t, err := c.table(q)
	if err != nil {
		return reply{}, err
	}
	s, held, err := c.current(q, t.ID)
	if err != nil {
		return reply{}, err
	}
	a, err := c.access(q, t.ID, s.backends, held.until)
	if err != nil {
		return reply{}, err
	}
	// A client that is told 304 goes on with the keys that it has, so they are part of the tag.
	etag := fmt.Sprintf(`"%.16x"`, sha256.Sum256(fmt.Append(nil, s.location, a)))
	if hasTag(q.Header.Get("If-None-Match"), etag) {
		return reply{status: http.StatusNotModified, etag: etag}, nil
	}
	offerRefresh(q, a, t.ID, held.moment)
	metadata := s.metadata
	if s3serve.ReadsVectorized(q.Request) {
		metadata = iceberg.Vectorized(metadata)
	}
	return reply{http.StatusOK, etag, object{
		"metadata-location": s.location, "metadata": json.RawMessage(metadata), "config": a.Config, "storage-credentials": a.Credentials,
	}}, nil
}

func hasTag(list, etag string) bool {
	for tag := range strings.SplitSeq(list, ",") {
		if strings.TrimPrefix(strings.TrimSpace(tag), "W/") == etag {
			return true
		}
	}
	return false
}

// access makes a key for a table, which is the same throughout a minute. The key is said to
// expire by renewBy, unless that is zero, so that engines that renew keys come back in time for
// the pins. It serves the others for as long as they keep reading.
func (c *Catalog) access(q *call, table int64, backends []int64, renewBy time.Time) (s3serve.Access, error) {
	now := time.Now().Truncate(time.Minute)
	a, err := c.cfg.Access(q.Request, s3serve.Grant{User: q.user, Table: table, Until: now.Add(keyLifetime), Backends: backends})
	if err == nil && !renewBy.IsZero() {
		left := min(max(renewBy.Sub(now).Truncate(time.Minute), leastNotice), keyLifetime)
		setProperty(a, s3serve.ExpiryProperty, strconv.FormatInt(now.Add(left).UnixMilli(), 10))
	}
	return a, err
}

// offerRefresh says where to get the next key, relative to the catalog's uri. The address names
// the table by its id too, since a running query must outlive RENAME and REPLACE.
func offerRefresh(q *call, a s3serve.Access, table int64, moment uint64) {
	if s3serve.CannotRefresh(q.Request) {
		return
	}
	setProperty(a, refreshProperty, fmt.Sprintf("v1/namespaces/%s/tables/%s/credentials?table-id=%d&moment=%d",
		url.PathEscape(q.PathValue("namespace")), url.PathEscape(q.PathValue("table")), table, moment))
}

func setProperty(a s3serve.Access, key, value string) {
	a.Config[key] = value
	for _, c := range a.Credentials {
		c.Config[key] = value
	}
}

// loadCredentials gives a new key and renews pins. It names no backend, since Iceberg's Java client
// refuses more than one credential here, and keeps the endpoints that it has.
func (c *Catalog) loadCredentials(q *call) (reply, error) {
	query := q.URL.Query()
	planMoment, _, _ := strings.Cut(query.Get("planId"), "-")
	moment, err := strconv.ParseUint(cmp.Or(planMoment, query.Get("moment"), "0"), 10, 64)
	if err != nil {
		return reply{}, badRequest.because("planId or moment was not issued by this catalog")
	}
	t, err := c.table(q)
	if query.Has("table-id") {
		id, _ := strconv.ParseInt(query.Get("table-id"), 10, 64) // no table has 0
		t, err = c.tableByID(q, id)
	}
	if err != nil {
		return reply{}, err
	}
	// An engine keeps the address of its first load while it goes on to newer snapshots.
	until := c.renew(q, t.ID, 0)
	if moment != 0 {
		if its := c.renew(q, t.ID, moment); !its.IsZero() {
			until = its
		}
	}
	a, err := c.access(q, t.ID, nil, cmp.Or(until, time.Now()))
	if err != nil {
		return reply{}, err
	}
	offerRefresh(q, a, t.ID, moment)
	return ok(object{"storage-credentials": a.Credentials}), nil
}

// renew extends the user's pins of a moment, or the latest for 0. It returns until when, or zero
// if they are gone: an engine asks for keys also while it reads nothing.
func (c *Catalog) renew(q *call, table int64, moment uint64) time.Time {
	until, err := c.cfg.Files.RenewFiles(q.Context(), q.user.Name, table, moment)
	if err != nil {
		c.cfg.Logger.Debug("cannot renew the pins of a table", "table_id", table, "user", q.user.Name, "err", err)
		return time.Time{}
	}
	c.shelf.renewed(table, q.user.Name, pin{moment, until})
	return until
}
