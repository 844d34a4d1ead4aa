package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"dorisgo/internal/retry"
)

// Target is a server to measure.
type Target struct {
	Name string
	// Doris says that it knows Doris' tables, group commit and Stream Load.
	Doris bool
	// NeedsKey says that each of its tables must have a primary key.
	NeedsKey bool
	Login    Login
	// HTTP is host:port for Stream Loads: a BE, or an FE that redirects to one.
	HTTP string
	// PIDs are the server's processes, if they run on this machine.
	PIDs []int
	// Metrics has host:port of the page /metrics of each of its processes, if they have one.
	Metrics []string
	// driver is nil for a server that speaks MySQL's protocol at Login.
	driver driver
	// Frontend is host:port for direct writes, if it was started here.
	Frontend string
	// Dir has its data, if it was started here. A peer's programs run in it.
	Dir string
}

// Case is one measurement.
type Case interface {
	// names are what reports call it. Cases of one test are shown together.
	names() (test, variant string)
	// run prepares the tables, measures and verifies.
	run(context.Context, *session, *Result) error
}

// Options apply to all cases of a run.
type Options struct {
	// Database holds the tables; it is created if need be.
	Database          string
	Buckets, Replicas int
	// Warmup precedes Duration, the time in which requests are sent. KV has bounds of its own.
	Warmup, Duration time.Duration
	// Timeout is how long the server may stay silent, and rows invisible.
	Timeout time.Duration
	// IdleWait is how long a server's CPU time may count on after a measurement, until it is idle.
	IdleWait time.Duration
	Rounds   int
	Seed     uint64
	// Progress is told what is going on a few times a second, and of each result as done.
	Progress func(line string, done bool)
	// Watch is told rate, memory and files after each WatchEvery of a measurement, unless that is 0.
	Watch      func(line string)
	WatchEvery time.Duration
	// Soak runs a SELECT beside the writers of dorisgo, and has a Comparison show each WatchEvery.
	Soak bool
	// Profile, if set, runs beside each measurement of duration d and ends by itself.
	Profile func(ctx context.Context, t Target, d time.Duration)
}

// Run measures each case on each target, in alternation: what disturbs the machine then
// disturbs them all. An error comes with the results so far.
func Run(ctx context.Context, targets []Target, cases []Case, o Options) (results []*Result, err error) {
	var servers []int
	for _, t := range targets {
		servers = append(servers, t.PIDs...)
	}
	var sessions []*session
	for _, t := range targets {
		s := &session{Target: t, Options: o, servers: servers}
		defer func() { err = errors.Join(err, s.cleanUp(context.WithoutCancel(ctx))) }()
		sessions = append(sessions, s)
	}
	for round := range o.Rounds {
		for _, c := range cases {
			for _, s := range sessions {
				r := &Result{Server: s.Name, Round: round + 1}
				r.Test, r.Variant = c.names()
				s.heading = fmt.Sprintf("[%d/%d] %s", len(results)+1, o.Rounds*len(cases)*len(sessions), r.name())
				if err := s.run(ctx, c, r); err != nil {
					return results, fmt.Errorf("%s: %w", r.name(), err)
				}
				results = append(results, r)
				o.Progress(fmt.Sprintf("%s: %s/s", s.heading, commas(r.Rate)), true)
			}
		}
		slices.Reverse(sessions) // nobody is always first
	}
	return results, nil
}

// session is a run's work on one target.
type session struct {
	Target
	Options
	// servers are the processes of all targets.
	servers []int
	// admin is open while a case runs.
	admin *Conn
	// driver is the target's, or MySQL's.
	driver  driver
	heading string
	// wasEmpty says that the backends had no rows when the case began, not even those of a dropped table.
	wasEmpty bool
	// alone says that the server is removed after one case.
	alone bool
	// scratch are the tables to drop when the run ends, however it ends.
	scratch []string
	streams uint64 // of random numbers
}

func (s *session) run(ctx context.Context, c Case, r *Result) (err error) {
	if s.driver = s.Target.driver; s.driver == nil {
		admin, hangUp, err := s.open(ctx)
		if err != nil {
			return err
		}
		defer hangUp()
		s.admin = admin
		s.driver = mysqlDriver{s}
	}
	s.say("preparing")
	s.wasEmpty = s.gauges(ctx).diskBytes == 0
	if r.Version, err = s.driver.version(ctx); err != nil {
		return err
	}
	if err = c.run(ctx, s, r); ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}

// open logs in and runs some statements. The connection ends with hangUp or with ctx.
func (s *session) open(ctx context.Context, setup ...string) (c *Conn, hangUp func(), err error) {
	if c, err = Dial(ctx, s.Login); err != nil {
		return nil, nil, err
	}
	c.timeout = s.Timeout
	for _, sql := range setup {
		if err := c.Exec(sql); err != nil {
			return nil, nil, errors.Join(err, c.Close())
		}
	}
	ctx, hangUp = context.WithCancel(ctx)
	context.AfterFunc(ctx, func() { c.Close() })
	return c, hangUp, nil
}

func (s *session) say(what string) { s.Progress(s.heading+": "+what, false) }

// random returns a new sequence, so that no case finds its keys cached by the one before.
func (s *session) random() *rand.Rand {
	s.streams++
	return rand.New(rand.NewPCG(s.Seed, s.streams))
}

// path is a table's name in statements.
func (s *session) path(table string) string { return quote(s.Database) + "." + quote(table) }

// value runs a query whose result is one value.
func (s *session) value(sql string) (string, error) {
	rows, err := s.admin.Query(sql)
	if err != nil {
		return "", fmt.Errorf("%s: %w", sql, err)
	}
	if len(rows) != 1 || len(rows[0]) != 1 {
		return "", fmt.Errorf("%s: the result is not one value", sql)
	}
	return rows[0][0], nil
}

func (s *session) number(sql string) (int64, error) { return parseNumber(s.value(sql)) }

func parseNumber(v string, err error) (int64, error) {
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(v, 10, 64)
}

// verify is expect for the number that a query gives.
func (s *session) verify(ctx context.Context, r *Result, sql string, lo, hi int64, wait time.Duration) error {
	return s.expect(ctx, r, sql, func() (int64, error) { return s.number(sql) }, lo, hi, wait)
}

// expect records a mismatch unless a number is from lo to hi. While it is too low it asks again,
// for at most wait.
func (s *session) expect(ctx context.Context, r *Result, what string, number func() (int64, error), lo, hi int64, wait time.Duration) error {
	s.say("verifying")
	for end := time.Now().Add(wait); ; {
		n, err := number()
		if err != nil {
			return err
		}
		if n >= lo || !time.Now().Before(end) {
			r.expect(what, n, lo, hi)
			r.counted = n
			return nil
		}
		if !retry.Sleep(ctx, 100*time.Millisecond) {
			return ctx.Err()
		}
	}
}

// weigh notes the bytes on disk of each of the rows that a table was found to have.
func (s *session) weigh(ctx context.Context, r *Result, table string) error {
	bytes, err := s.driver.size(ctx, table)
	r.DiskBytes = per(float64(bytes), r.counted)
	return err
}

// quiesce keeps a measurement from paying for what any server still does about an earlier one.
func (s *session) quiesce(ctx context.Context) {
	if len(s.servers) > 0 {
		s.say("waiting for background work")
		awaitIdle(ctx, len(s.servers), func() time.Duration { return readUsage(s.servers).server })
	}
}

// measure plays the scripts for warmup, then for d, and puts the second pass into r. If d is 0
// they play to their end.
func (s *session) measure(ctx context.Context, l *loop, r *Result, warmup, d time.Duration) (err error) {
	s.quiesce(ctx)
	if warmup > 0 {
		if _, err := s.play(ctx, l, "warming up", warmup); err != nil {
			return err
		}
		s.quiesce(ctx)
	}
	defer s.profile(ctx, d)()
	m := s.startMeter(ctx)
	defer m.end()
	if s.WatchEvery > 0 {
		w := &watcher{every: s.WatchEvery, gauges: m.latest, dir: s.Dir, say: func(line string) { s.Watch(s.heading + ": " + line) }}
		if l.watcher = w.look; s.Soak && l.query != "" {
			stop := s.readBeside(ctx, nil, l.query, soakPeriod, w.noteRead)
			defer func() { r.spells, err = w.spells, errors.Join(err, stop()) }()
		}
	}
	p, err := s.play(ctx, l, "measuring", d)
	if err != nil {
		return err
	}
	m.record(ctx, p, r)
	r.Connections, r.Retries, r.Errors = len(l.lines), l.retries, l.errors
	for text, n := range l.mismatches {
		r.Mismatches.add(text, n)
	}
	return nil
}

// meter takes what a measurement costs the server.
type meter struct {
	*sampler
	s      *session
	before usage
}

func (s *session) startMeter(ctx context.Context) meter {
	return meter{startSampler(ctx, func() gauges { return s.gauges(ctx) }), s, readUsage(s.PIDs)}
}

// record puts a pass into r. Its cost includes the flushes and compactions that follow it.
func (m meter) record(ctx context.Context, p *pass, r *Result) {
	s, u := m.s, readUsage(m.s.PIDs).since(m.before)
	r.record(p, u)
	r.Files = m.sample().files
	if u.server > 0 && s.IdleWait > 0 {
		s.say("waiting until the server is idle")
		used, took, idle := payDebt(ctx, s.IdleWait, len(s.PIDs), func() time.Duration { return readUsage(s.PIDs).server })
		r.charge(used - m.before.server)
		r.IdleAfter, r.StillBusy = float64((p.lag + took).Milliseconds()), !idle
	}
	m.finish(r)
}

// profile starts the profile of a measurement, if one is wanted; wait returns when it has ended.
func (s *session) profile(ctx context.Context, d time.Duration) (wait func()) {
	var profiling sync.WaitGroup
	if s.Profile != nil && s.Doris {
		profiling.Go(func() { s.Profile(ctx, s.Target, d) })
	}
	return profiling.Wait
}

// play returns once the server has done all that it acknowledged.
func (s *session) play(ctx context.Context, l *loop, what string, d time.Duration) (*pass, error) {
	finish := func(*pass) error { return nil }
	if l.drain != nil && s.Doris {
		finish = s.trackLag(ctx, l)
	}
	stop := func() error { return nil }
	if l.read != "" {
		var setup []string
		if s.Doris {
			setup = []string{"SET read_own_writes = 'all'"}
		}
		stop = s.readBeside(ctx, setup, l.read, readerPeriod, func(time.Duration) {})
	}
	p, err := l.play(ctx, d, s.Timeout, func(p *pass) {
		s.say(fmt.Sprintf("%s, %.0f s, %s/s", what, p.elapsed.Seconds(), commas(p.rate())))
	})
	err = errors.Join(err, stop(), finish(p))
	if err == nil && l.drain != nil && p.longestLag == 0 {
		err = l.drain()
		p.lag = time.Since(p.start) - p.elapsed
	}
	return p, err
}

// fill sends all of w's rows over n connections, without measuring.
func (s *session) fill(ctx context.Context, w *writer, n int, what string) error {
	var l loop
	defer l.close()
	if err := s.driver.writers(ctx, w, &l, n); err != nil {
		return err
	}
	_, err := s.play(ctx, &l, what, 0)
	if err == nil && len(l.errors) > 0 {
		return fmt.Errorf("cannot fill %s: %s", w.name, strings.Join(l.errors.lines(), "; "))
	}
	return err
}

// create makes a table. Unless it is to be kept, it does not outlive the run.
func (s *session) create(name string, t *Table, m model, keep bool) error {
	m.hiddenKey = s.NeedsKey
	create := t.createStandard(s.path(name), m) + " ENGINE=InnoDB"
	if s.Doris {
		create = t.createDoris(s.path(name), m, s.Buckets, s.Replicas)
	}
	if err := s.createDatabase(); err != nil {
		return err
	}
	if err := s.admin.Exec(create); err != nil {
		return fmt.Errorf("cannot create %s: %w", s.path(name), err)
	}
	if !keep {
		s.scratch = append(s.scratch, name)
	}
	return nil
}

func (s *session) createDatabase() error {
	return s.admin.Exec("CREATE DATABASE IF NOT EXISTS " + quote(s.Database))
}

func (s *session) drop(name string) error {
	if s.alone {
		return nil
	}
	sql := "DROP TABLE IF EXISTS " + s.path(name)
	if s.Doris {
		sql += " FORCE" // past the recycle bin
	}
	if err := s.admin.Exec(sql); err != nil {
		return fmt.Errorf("cannot drop %s: %w", s.path(name), err)
	}
	s.scratch = slices.DeleteFunc(s.scratch, func(n string) bool { return n == name })
	return nil
}

func (s *session) cleanUp(ctx context.Context) (err error) {
	if len(s.scratch) == 0 {
		return nil
	}
	if s.admin, err = Dial(ctx, s.Login); err != nil {
		return fmt.Errorf("cannot drop the tables in %s: %w", s.Database, err)
	}
	defer s.admin.Close()
	for len(s.scratch) > 0 && err == nil {
		err = s.drop(s.scratch[0])
	}
	return err
}

// connect adds n MySQL connections to a loop. open sets each one up and gives it its script.
func (s *session) connect(ctx context.Context, l *loop, n int, open func(*Conn) (script, error)) error {
	return dial(ctx, s.Login.Addr, l, n, mysqlReply, func(nc net.Conn) (script, error) {
		c := newConn(nc)
		if err := c.logIn(s.Login); err != nil {
			return nil, fmt.Errorf("cannot log in: %w", err)
		}
		return open(c)
	})
}
