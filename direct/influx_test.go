package direct

import (
	"errors"
	"testing"
)

func TestInfluxAnswers(t *testing.T) {
	newServer().expect(t, []exchange{
		{"POST /write?db=d", "m v=1", 204, ""},
		{"POST /write?db=d", "", 204, ""},
		{"POST /write?db=d", "m v=1\n# comment\nm\nm v=", 400, `"error":"partial write: 2 of 3 points rejected, the first in line 3: missing fields"`},
		{"POST /api/v2/write?bucket=d", "m v=1\ndown v=1\nm", 503, `{"code":"unavailable","error":"no quorum","message":"no quorum"}`},
		{"POST /api/v2/write?db=d", "m v=1", 400, "the parameter bucket must name a database"},
		{"POST /write?db=d&precision=days", "m v=1", 400, "invalid precision"},
		{"HEAD /ping", "", 204, ""},
		{"GET /health", "", 200, `"status":"pass"`},
		{"POST /query?q=create+database+%22d%22", "", 200, `{"results":[{"statement_id":0}]}`},
		{"GET /query?q=show++Databases%3B", "", 200, `"series":[{"columns":["name"],"name":"databases","values":[["d"],["root"]]}]`},
		{"GET /query?q=SELECT+1", "", 400, "query the tables with SQL"},
	})
}

func TestInfluxParameters(t *testing.T) {
	for precision, micros := range map[string]int64{"": 2, "n": 2, "ns": 2, "u": 2e3, "us": 2e3, "ms": 2e6, "s": 2e9, "m": 120e9, "h": 7200e9} {
		s := newServer()
		s.ask("POST /api/v2/write?org=o&bucket=my.db/autogen&precision="+precision, "m v=1 2000")
		if got := s.batch.Rows[0].Micros; got != micros || s.head.Db != "my_db" {
			t.Errorf("precision %q: %d µs in database %q", precision, got, s.head.Db)
		}
	}
}

func TestHealthFollowsReadiness(t *testing.T) {
	s := newServer()
	s.err = errors.New("no leader")
	s.expect(t, []exchange{{"GET /health", "", 503, `"message":"no leader","name":"dorisgo","status":"fail"`}, {"GET /ping", "", 204, ""}})
}
