package dispatch

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// A statement that waits for another's call to the leader still ends at its own deadline.
func TestAWaitForEstimatesEndsWithItsStatement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &Dispatcher{}
		asked, _ := d.estimates.of("d")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if rows := d.estimatedRows(ctx, "d"); rows != nil {
			t.Errorf("before the answer: %v", rows)
		}
		asked.rows = map[string]string{"t": "7"}
		close(asked.fetched)
		if rows := d.estimatedRows(t.Context(), "d"); rows["t"] != "7" {
			t.Errorf("after the answer: %v", rows)
		}
	})
}
