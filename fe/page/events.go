package page

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"dorisgo/client"
	"dorisgo/client/admin"
	"dorisgo/doriserr"
	"dorisgo/internal/retry"
)

// eventsPath is the only path that is open during an outage, when no feed is polled.
const eventsPath = "/ui/events"

// pollTime bounds one poll of a feed.
const pollTime = 10 * time.Second

// event is the present state of a feed, or why it is not known.
type event struct {
	feed  string
	Value any    `json:"value,omitempty"`
	Error string `json:"error,omitempty"`
	// Denied says that the user lacks a privilege: nothing is wrong.
	Denied bool `json:"denied,omitempty"`
	// Closed says that the frontend serves no clients.
	Closed bool `json:"closed,omitempty"`
}

// events streams the requested feeds until the browser leaves or its ticket is void. Each
// has a goroutine, so that a node that hangs delays only what depends on it.
func (p *Page) events(w http.ResponseWriter, r *http.Request, user string) error {
	names := slices.Compact(slices.Sorted(slices.Values(r.URL.Query()["feed"])))
	if len(names) == 0 || slices.ContainsFunc(names, func(name string) bool { return feeds[name].poll == nil }) {
		return doriserr.New(doriserr.Parse, "unknown feeds %q: load the page again", names)
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(p.ended, cancel)()
	events := make(chan event)
	for _, name := range names {
		v := p.viewer(r, user)
		wg.Go(func() { p.follow(ctx, name, v, events) })
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no")
	for {
		select {
		case <-ctx.Done():
			return nil
		case e := <-events:
			if p.send(w, r, e) != nil {
				cancel() // the browser connects again, and hears the reason then
			}
		}
	}
}

func (p *Page) send(w http.ResponseWriter, r *http.Request, e event) error {
	if _, err := p.bearer(r); err != nil {
		return err
	}
	data, err := json.Marshal(e)
	if err != nil {
		return err
	}
	conn := http.NewResponseController(w)
	if err := conn.SetWriteDeadline(time.Now().Add(writeTime)); err != nil {
		return err
	}
	fmt.Fprintf(w, "event: %s\ndata: %s\n\n", e.feed, data)
	return conn.Flush()
}

// follow polls a feed again and again, but not before the last event was taken.
func (p *Page) follow(ctx context.Context, name string, v viewer, events chan<- event) {
	for {
		select {
		case events <- p.next(ctx, name, v):
		case <-ctx.Done():
			return
		}
		if !retry.Sleep(ctx, feeds[name].pause) {
			return
		}
	}
}

// next returns the present event of a feed.
func (p *Page) next(ctx context.Context, name string, v viewer) event {
	if why := p.cfg.Open(); why != nil && name == "cluster" {
		refusals := client.UnreachableError{Unready: []client.Refusal{p.cfg.Outage.Refuse(ctx, why)}}
		return event{feed: name, Value: admin.OutageOf(refusals), Closed: true}
	} else if why != nil {
		return event{feed: name, Error: why.Error(), Closed: true}
	}
	value, err := p.poll(ctx, feeds[name], v)
	if err != nil {
		return event{feed: name, Error: err.Error(), Denied: doriserr.Is(err, doriserr.NoGlobalPrivilege)}
	}
	return event{feed: name, Value: value}
}

func (p *Page) poll(ctx context.Context, f feed, v viewer) (value any, err error) {
	defer doriserr.Catch(p.cfg.Logger, &err)
	ctx, cancel := context.WithTimeout(ctx, pollTime)
	defer cancel()
	value, err = f.poll(ctx, v)
	if err != nil && ctx.Err() != nil {
		err = doriserr.New(doriserr.Timeout, "The cluster has not answered within %s: nodes are down, cut off or overloaded. Trying again…", pollTime)
	}
	return value, err
}
