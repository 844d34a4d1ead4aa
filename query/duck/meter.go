package duck

import "context"

// A Meter is told what the queries of a context have used, from any goroutine. Only Linux measures that.
type Meter func(cpuNanos, peakBytes int64)

type meterKey struct{}

// WithMeter returns a context whose queries tell m when their Rows are closed.
func WithMeter(ctx context.Context, m Meter) context.Context {
	return context.WithValue(ctx, meterKey{}, m)
}

// Measure adds this goroutine's processor time to the context's Meter, until it calls done.
// It is for work in Go, and counts nothing twice if the engine has called that.
func Measure(ctx context.Context) (done func()) {
	m, ok := ctx.Value(meterKey{}).(Meter)
	if !ok {
		return func() {}
	}
	end := measure(nil)
	return func() { m(end(), 0) }
}

func (c *conn) startMeter(ctx context.Context) {
	if m, ok := ctx.Value(meterKey{}).(Meter); ok {
		read := c.openMeter()
		c.endMeter = func() { m(read()) }
	}
}
