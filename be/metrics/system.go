package metrics

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/procfs"
)

var (
	memory   = List.Gauge("doris_be_memory_allocated_bytes", "bytes", "Resident memory of the process, DuckDB's included.")
	threads  = List.Gauge("doris_be_process_thread_num", "threads", "Threads of the process.")
	fdsUsed  = List.Gauge("doris_be_process_fd_num_used", "files", "Open files and connections.")
	fdsLimit = List.Gauge("doris_be_process_fd_num_limit_soft", "files", "The limit on open files and connections.")
	cpu      = List.Counter("doris_be_cpu", "1/100 seconds", "Time that the machine's processors have spent in each mode.", "device", "mode")
	received = List.Counter("doris_be_network_receive_bytes", "bytes", "Bytes that a network device received.", "device")
	sent     = List.Counter("doris_be_network_send_bytes", "bytes", "Bytes that a network device sent.", "device")
)

// system sends what Doris' dashboard shows of process and machine, as far as /proc tells.
func system(ch chan<- prometheus.Metric) {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return
	}
	if s, err := proc.Stat(); err == nil {
		c := s.CPUTotal
		for mode, seconds := range map[string]float64{
			"user": c.User, "nice": c.Nice, "system": c.System, "idle": c.Idle, "iowait": c.Iowait, "irq": c.IRQ, "soft_irq": c.SoftIRQ, "steal": c.Steal,
		} {
			cpu.Send(ch, 100*seconds, "cpu", mode)
		}
	}
	if devices, err := proc.NetDev(); err == nil {
		for name, d := range devices {
			received.Send(ch, float64(d.RxBytes), name)
			sent.Send(ch, float64(d.TxBytes), name)
		}
	}
	self, err := proc.Self()
	if err != nil {
		return
	}
	if s, err := self.Stat(); err == nil {
		memory.Send(ch, float64(s.ResidentMemory()))
		threads.Send(ch, float64(s.NumThreads))
	}
	if n, err := self.FileDescriptorsLen(); err == nil {
		fdsUsed.Send(ch, float64(n))
	}
	if l, err := self.Limits(); err == nil {
		fdsLimit.Send(ch, float64(l.OpenFiles))
	}
}
