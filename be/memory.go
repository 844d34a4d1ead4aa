package be

import "dorisgo/conf"

// memory divides mem_limit among the parts of a backend. A key that was set counts as it is;
// the defaults shrink with the limit.
type memory struct {
	// limit is mem_limit, or all of the machine if there is none.
	limit int64
	// engines is the size of the process from which on DuckDB gets no more, 0 for none. The
	// rest of the limit is for Go and for publishes, which cannot be refused.
	engines                   int64
	query, flush, load, cache int64
	// queue, body, line and row are group_commit_queue_mem_limit, group_commit_body_mem_limit,
	// csv_max_line_bytes and max_row_bytes as they are now.
	queue, body, line, row func() int64
}

func divideMemory(c *conf.BE, machine int64) memory {
	m, whole := memory{limit: machine}, machine
	if limit := c.ProcessMemory.Bytes(machine); limit > 0 {
		m.limit, m.engines = limit, limit/8*7
		whole = min(machine, limit*10/9) // of which it is the default 90 %
	}
	share := func(key string, v *conf.Size) int64 {
		if c.IsSet(key) {
			return v.Bytes(machine)
		}
		return v.Bytes(whole)
	}
	m.query, m.flush = share("query_memory_limit", &c.QueryMemory), share("flush_memory_limit", &c.FlushMemory)
	m.load, m.cache = share("load_memory_limit", &c.LoadMemory), share("storage_page_cache_limit", &c.PageCache)
	m.queue, m.body = c.Capped("group_commit_queue_mem_limit", &c.QueueMem, m.part(16)), c.Capped("group_commit_body_mem_limit", &c.BodyMem, m.part(6))
	m.line, m.row = c.Capped("csv_max_line_bytes", &c.LineBytes, m.part(16)), c.Capped("max_row_bytes", &c.RowBytes, m.part(16))
	return m
}

// part is one nth of the limit, but no less than a megabyte.
func (m memory) part(n int64) int64 { return max(m.limit/n, 1<<20) }

// block bounds a block of a large load, which is copied several times on its way into a file.
func (m memory) block() int64 { return m.part(48) }

// publishes is how many large publishes run at a time. Each takes up to about 50 MB.
func (m memory) publishes() int { return int(max(m.limit/(192<<20), 2)) }
