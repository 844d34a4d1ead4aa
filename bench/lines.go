package bench

import (
	"context"
	"fmt"
	"strconv"
)

// influxLines are whole lines of InfluxDB's protocol. They name their table, which the first one creates.
const influxLines Format = "lines"

// cpuOnly has rows like those of the case of that name in the Time Series Benchmark Suite. It is sent only as influxLines.
var cpuOnly = func() *Table {
	t := &Table{Name: "cpu", columns: []column{{name: "time"}}, fill: (*Generator).cpu}
	for _, tag := range hostTags {
		t.columns = append(t.columns, column{name: tag.name, kind: kindText})
	}
	for _, use := range []string{"user", "system", "idle", "nice", "iowait", "irq", "softirq", "steal", "guest", "guest_nice"} {
		t.columns = append(t.columns, column{name: "usage_" + use})
	}
	return t
}()

const hosts = 4000

// hostTags describe a host. Each has so many values, which begin with its prefix.
var hostTags = []struct {
	name, prefix string
	values       int64
}{
	{"hostname", "host_", hosts}, {"region", "eu-west-", 9}, {"datacenter", "eu-west-a", 27}, {"rack", "", 100}, {"os", "Ubuntu16.0", 3},
	{"arch", "x6", 2}, {"team", "NY", 4}, {"service", "", 20}, {"service_version", "", 2}, {"service_environment", "staging", 3},
}

// cpu makes a host's reading. The hosts report in turn, every ten seconds.
func (g *Generator) cpu(r Row) {
	const newYear2016 = 1451606400
	r[0].num = newYear2016 + g.n/hosts*10
	for i, tag := range hostTags {
		r[1+i].text = strconv.AppendInt(append(r[1+i].text[:0], tag.prefix...), g.n%hosts%tag.values, 10)
	}
	for i := 1 + len(hostTags); i < len(r); i++ {
		r[i].num = g.between(0, 100)
	}
}

// appendLine takes the first column for a time in seconds, and the texts after it for tags.
func appendLine(b []byte, t *Table, r Row) []byte {
	b = append(b, t.Name...)
	i := 1
	for ; t.columns[i].kind == kindText; i++ {
		b = fmt.Appendf(b, ",%s=%s", t.columns[i].name, r[i].text)
	}
	b = appendFields(append(b, ' '), t.columns[i:], r[i:])
	return fmt.Appendf(b[:len(b)-1], " %d000000000\n", r[0].num)
}

// postLines sends the same requests to every kind of server. The login is root's, without a password.
func (w *writer) postLines(ctx context.Context, addr, db string, l *loop, n int) error {
	return w.post(ctx, addr, "POST /write?db="+db+" HTTP/1.1\r\nHost: "+addr+"\r\nAuthorization: Basic cm9vdDo=\r\n", l, n, HTTPReply)
}
