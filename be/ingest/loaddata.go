package ingest

import (
	"errors"
	"fmt"
	"io"
	"net/textproto"
	"strings"

	"dorisgo/be/inflight"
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
	Pipeline *Pipeline
	// AppendAnswer encodes the answer to a Stream Load.
	AppendAnswer func([]byte, *Result) []byte
}

// Serve runs one load. Only the frontend's explicit mark ends the body: a stream that just breaks
// must not commit half a file.
func (r Relay) Serve(stream bepb.Backend_LoadDataServer) error {
	if !r.Running.Enter() {
		return doriserr.New(doriserr.NotAdmitted, "backend %d is starting or stopping", r.Writer.BackendID)
	}
	defer r.Running.Leave()
	first, err := stream.Recv()
	if err != nil {
		return doriserr.FromStatus(err)
	}
	ctx, head := stream.Context(), first.Head
	d := Description{Kind: LoadData, DB: head.GetDb(), Table: head.GetTable(), Header: textproto.MIMEHeader{}, Length: -1, ClientAddr: head.GetClient()}
	for name, v := range head.GetHeaders() {
		d.Header.Set(name, string(v))
	}
	if head.GetStreamLoad() {
		d.Kind = StreamLoad
	}
	// The statement often follows a TRUNCATE. If the copy stays behind, the load reports it.
	_ = r.Writer.Tables.CatchUp(ctx)
	res := r.Pipeline.Run(ctx, d, User{Name: head.GetUser()}, &relayedBody{stream: stream, streamLoad: head.GetStreamLoad()})
	if head.GetStreamLoad() {
		return stream.Send(&bepb.LoadDataReply{Answer: r.AppendAnswer(nil, res)})
	}
	warnings, err := res.forMySQL()
	if err != nil {
		return err
	}
	return stream.Send(&bepb.LoadDataReply{Loaded: res.Counts.Loaded, Filtered: res.Counts.Filtered, Warnings: warnings})
}

// forMySQL is the result of a LOAD DATA, whose client gets either warnings or an error.
func (r *Result) forMySQL() (warnings []string, err error) {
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
	if r.Status == StatusPublishTimeout {
		warnings = append(warnings, r.Message)
	}
	return warnings, r.Err
}

// clauseOf is how LOAD DATA says what a header does.
func clauseOf(header, value string) string {
	switch header {
	case "column_separator":
		return fmt.Sprintf("FIELDS TERMINATED BY '%s'", strings.ReplaceAll(value, `\x`, `\\x`))
	case "line_delimiter":
		return fmt.Sprintf("LINES TERMINATED BY '%s'", value)
	case "enclose":
		return fmt.Sprintf("ENCLOSED BY '%s'", value)
	case "escape":
		return fmt.Sprintf("ESCAPED BY '%s'", value)
	case "skip_lines":
		return fmt.Sprintf("IGNORE %s LINES", value)
	case "columns":
		return fmt.Sprintf("the column list (%s)", value)
	}
	return fmt.Sprintf("a Stream Load with the header `%s:%s`", header, value)
}

// relayedBody is a client's file. It asks for it at the first Read, so that a load
// that is refused earlier costs no upload.
type relayedBody struct {
	stream       bepb.Backend_LoadDataServer
	streamLoad   bool
	asked, ended bool
	data         []byte
}

func (b *relayedBody) Read(p []byte) (int, error) {
	if !b.asked {
		b.asked = true
		if err := b.stream.Send(&bepb.LoadDataReply{StreamLoad: b.streamLoad}); err != nil {
			return 0, err
		}
	}
	for len(b.data) == 0 {
		if b.ended {
			return 0, io.EOF
		}
		r, err := b.stream.Recv()
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return 0, err
		}
		b.data, b.ended = r.Data, r.End
	}
	n := copy(p, b.data)
	b.data = b.data[n:]
	return n, nil
}
