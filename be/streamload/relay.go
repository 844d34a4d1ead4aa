package streamload

import (
	"errors"
	"fmt"
	"io"
	"net/textproto"
	"strings"
	"sync"

	"dorisgo/be/inflight"
	"dorisgo/be/ingest"
	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// Relay runs the loads whose bytes a frontend passes on for a user whom it has authenticated:
// LOAD DATA LOCAL INFILE, and Stream Loads from the web page.
type Relay struct {
	Writer *write.Writer
	// Running counts the loads, and refuses new ones once the node stops.
	Running  *inflight.Counter
	Pipeline *ingest.Pipeline
	// AppendAnswer encodes the answer to a Stream Load.
	AppendAnswer func([]byte, *ingest.Result) []byte
}

// LoadData runs one load. It asks for the file at the first Read, so that a refused load costs no upload.
func (r Relay) LoadData(stream bepb.Backend_LoadDataServer) error {
	if entered := r.Running.Enter(); !entered {
		return doriserr.New(doriserr.NotAdmitted, "backend %d is starting or stopping", r.Writer.BackendID)
	}
	defer r.Running.Leave()
	first, err := stream.Recv()
	if err != nil {
		return doriserr.FromStatus(err)
	}
	ctx, head := stream.Context(), first.Head
	req := Request{Kind: LoadData, DB: head.GetDb(), Table: head.GetTable(), Length: -1, ClientAddr: head.GetClient(), Settings: map[string]string{}}
	if head.GetStreamLoad() {
		req.Kind, req.Header = StreamLoad, textproto.MIMEHeader{}
	}
	for name, v := range head.GetHeaders() {
		if req.Kind == StreamLoad {
			req.Header.Set(name, string(v))
		} else {
			req.Settings[name] = string(v)
		}
	}
	// The statement often follows a TRUNCATE. If the catalog stays behind, the load reports that.
	_ = r.Writer.Tables.CatchUp(ctx)
	ask := sync.OnceValue(func() error { return stream.Send(&bepb.LoadDataReply{StreamLoad: head.GetStreamLoad()}) })
	res := Run(ctx, r.Pipeline, req, ingest.User{Name: head.GetUser()}, &RelayedBody{Next: func() ([]byte, bool, error) {
		if err := ask(); err != nil {
			return nil, false, err
		}
		chunk, err := stream.Recv()
		return chunk.GetData(), chunk.GetEnd(), err
	}})
	if head.GetStreamLoad() {
		return stream.Send(&bepb.LoadDataReply{Answer: r.AppendAnswer(nil, res)})
	}
	warnings, err := answerLoadData(res)
	if err != nil {
		return err
	}
	return stream.Send(&bepb.LoadDataReply{Loaded: res.Counts.Loaded, Filtered: res.Counts.Filtered, Warnings: warnings})
}

// answerLoadData turns the result of a LOAD DATA into what a MySQL client gets: either warnings or an error.
func answerLoadData(r *ingest.Result) (warnings []string, err error) {
	if r.FirstError != "" {
		text := "first_error_msg: " + strings.ToValidUTF8(r.FirstError, "?")
		if r.ErrorURL != "" {
			text += " url: " + r.ErrorURL
		}
		if r.Err != nil {
			// The causes come first, since clients cut long messages.
			text = strings.Join(append(r.Warnings[:min(len(r.Warnings), 2)], text), " ")
			return nil, doriserr.New(doriserr.KindOf(r.Err), "%s. %s", strings.TrimSuffix(r.Err.Error(), "."), text)
		}
		warnings = append(warnings, text)
	}
	warnings = append(warnings, r.Warnings...)
	if r.Duplicate {
		warnings = append(warnings, fmt.Sprintf("duplicate: transaction %d has stored these rows under the same token", r.TxnID))
	}
	if r.Status == ingest.StatusPublishTimeout {
		warnings = append(warnings, r.Message)
	}
	return warnings, r.Err
}

// RelayedBody reads a body that a frontend passes on in chunks. Only the frontend's mark ends the body, since a
// stream that just breaks must not store half a file.
type RelayedBody struct {
	// Next receives the next chunk. Data has the unread bytes of the current chunk, and End marks the last chunk.
	Next func() (data []byte, end bool, err error)
	Data []byte
	End  bool
}

func (b *RelayedBody) Read(p []byte) (n int, err error) {
	for len(b.Data) == 0 && err == nil {
		if b.End {
			return 0, io.EOF
		}
		b.Data, b.End, err = b.Next()
	}
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	n = copy(p, b.Data)
	b.Data = b.Data[n:]
	return n, err
}
