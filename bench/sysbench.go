package bench

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"net"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// sysbench runs the stock program on the tables that fill made.
func (c OLTP) sysbench(ctx context.Context, s *session, r *Result) error {
	test := "oltp_read_write"
	if !c.Shape.writes {
		test = "oltp_read_only"
	} else if !c.Shape.points {
		test = "oltp_write_only"
	}
	args := []string{
		test, "--config-file=/dev/stdin", "--db-driver=mysql", "--mysql-user=" + s.Login.User, "--mysql-db=" + s.Database,
		fmt.Sprint("--tables=", c.Tables), fmt.Sprint("--table_size=", c.TableSize), fmt.Sprint("--threads=", c.Connections),
		fmt.Sprint("--range_selects=", c.Shape.ranges), fmt.Sprint("--skip_trx=", !c.Shape.writes),
		fmt.Sprint("--time=", int(math.Ceil(s.Duration.Seconds()))), "--rand-type=uniform", "--histogram=on",
	}
	if host, port, err := net.SplitHostPort(s.Login.Addr); err == nil {
		if host == "localhost" { // which the MySQL library takes for its default socket
			host = "127.0.0.1"
		}
		args = append(args, "--mysql-host="+host, "--mysql-port="+port)
	} else {
		args = append(args, "--mysql-socket="+s.Login.Addr)
	}
	s.quiesce(ctx)
	bounded, cancel := context.WithTimeout(ctx, s.Duration+s.Timeout)
	defer cancel()
	cmd := exec.CommandContext(bounded, "sysbench", append(args, "run")...)
	if s.Login.Password != "" { // not in the arguments, which every user can see
		cmd.Stdin = strings.NewReader(`mysql-password="` + s.Login.Password + "\"\n")
	}
	s.say("measuring")
	m := s.startMeter(ctx)
	defer m.end()
	w := &sysbenchOutput{started: func() { m.before = readUsage(s.PIDs) }}
	cmd.Stdout, cmd.Stderr = w, w
	err := cmd.Run()
	out := w.text
	if err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out[max(0, len(out)-1000):])
	}
	p, retries, err := parseSysbench(string(out))
	if err != nil {
		return err
	}
	p.start = m.before.at
	m.record(ctx, p, r)
	r.Connections, r.Retries = c.Connections, retries
	if c.Shape.writes {
		_, err = c.census(s, r)
	}
	return err
}

// sysbenchOutput notices when sysbench starts its clock: connecting and preparing are not measured.
type sysbenchOutput struct {
	text    []byte
	started func()
}

func (o *sysbenchOutput) Write(p []byte) (int, error) {
	o.text = append(o.text, p...)
	if o.started != nil && bytes.Contains(o.text, []byte("Threads started!")) {
		o.started()
		o.started = nil
	}
	return len(p), nil
}

var (
	sysbenchTotals = regexp.MustCompile(`(?s)queries: +(\d+).*ignored errors: +(\d+).*(?:total time|time elapsed): +([\d.]+)s`)
	sysbenchBucket = regexp.MustCompile(`(?m)^ *([\d.]+) \|\** +(\d+)$`)
)

func parseSysbench(out string) (p *pass, retries int64, err error) {
	number := func(s string) float64 {
		v, bad := strconv.ParseFloat(s, 64)
		if bad != nil {
			err = bad
		}
		return v
	}
	m := sysbenchTotals.FindStringSubmatch(out)
	if m == nil {
		return nil, 0, fmt.Errorf("sysbench printed no totals:\n%s", out)
	}
	p = &pass{count: int64(number(m[1])), elapsed: time.Duration(number(m[3]) * 1e9)}
	retries = int64(number(m[2]))
	for _, b := range sysbenchBucket.FindAllStringSubmatch(out, -1) {
		p.latency.addTimes(time.Duration(number(b[1])*1e6), int64(number(b[2])))
	}
	return p, retries, err
}
