package main

import (
	"context"
	"fmt"
	"os"
	"sync"
	"time"
)

// abandonTime is how long a start may go on after the signal to stop.
const abandonTime = 5 * time.Second

// abandonStart ends the process in a step of the start that no context interrupts, such as a look-up
// of a name or the replay of a long log. That is as safe as a crash.
func abandonStart() {
	fmt.Fprintf(os.Stderr, "stopped before it was ready: the start was still busy %s after the signal\n", abandonTime)
	os.Exit(0)
}

// watchStart calls abandon if ctx ends and started is not called within abandonTime.
func watchStart(ctx context.Context, abandon func()) (started func()) {
	done := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		select {
		case <-time.After(abandonTime):
			abandon()
		case <-done:
		}
	})
	return sync.OnceFunc(func() {
		stop()
		close(done)
	})
}
