package hop

import (
	"errors"
	"io"
	"maps"
	"net/http"
	"sync"
	"time"
)

// copyInterimResponse sends a response with a 1xx status.
func (x *exchange) copyInterimResponse(status int, h http.Header) {
	if x.w == nil || x.delivery.Ticket.IsLookup || !x.r.ProtoAtLeast(1, 1) && status == http.StatusContinue {
		return
	}
	out := x.w.Header()
	final := maps.Clone(out)
	clear(out)
	maps.Copy(out, h)
	x.w.WriteHeader(status)
	clear(out)
	maps.Copy(out, final)
}

// copyResponse sends the final response, each part as soon as it arrives.
func (x *exchange) copyResponse(c *conn, res *http.Response) (readErr, writeErr error) {
	out := x.w.Header()
	out["Content-Type"], out["Date"] = nil, nil // the server must not add what the peer has omitted
	maps.Copy(out, res.Header)
	if len(res.Trailer) > 0 {
		out.Set("Trailer", joinNames(res.Trailer))
	}
	if !c.isHTTP2 && (res.Close || x.hasUnreadBody()) { // also keeps the server from discarding the body
		out.Set("Connection", "close")
	}
	x.w.WriteHeader(res.StatusCode)
	if res.ContentLength != 0 && x.r.Method != http.MethodHead {
		x.beginUpload(c) // a handler may read after it has begun to answer
		if c.isHTTP2 || res.ContentLength < 0 || c.reader.Buffered() == 0 {
			_ = x.client.Flush() // the next write fails too
		}
	}
	body := io.Reader(res.Body)
	if x.link.writeTimeout > 0 {
		body = &timedBody{body, x}
	}
	if res.StatusCode != http.StatusNotModified { // its length describes another response
		readErr, writeErr = copyParts(x.w, body, x.client.Flush)
	}
	for name, values := range res.Trailer {
		delete(out, name)
		out[http.TrailerPrefix+name] = values
	}
	return readErr, writeErr
}

type buffer [32 << 10]byte

var buffers = sync.Pool{New: func() any { return new(buffer) }}

// copyParts copies a body, and calls flush after each part but the last.
func copyParts(to io.Writer, from io.Reader, flush func() error) (readErr, writeErr error) {
	b := buffers.Get().(*buffer)
	defer buffers.Put(b)
	for readErr == nil && writeErr == nil {
		var n int
		if n, readErr = from.Read(b[:]); n > 0 {
			_, writeErr = to.Write(b[:n])
		}
		if errors.Is(readErr, io.EOF) {
			return nil, writeErr
		}
		if writeErr == nil {
			writeErr = flush()
		}
	}
	return readErr, writeErr
}

// suspendDeadlines leaves the server's timeouts to the peer, whose handler may extend them.
func (x *exchange) suspendDeadlines() {
	if x.link.readTimeout > 0 && x.hasUnreadBody() {
		_ = x.client.SetReadDeadline(time.Time{}) // after an error, the server's deadline stays
	}
	if x.link.writeTimeout > 0 {
		_ = x.client.SetWriteDeadline(time.Time{})
	}
}

func (x *exchange) resumeDeadlines() {
	if x.link.readTimeout > 0 && x.hasUnreadBody() {
		_ = x.client.SetReadDeadline(time.Now().Add(x.link.readTimeout))
	}
	if x.link.writeTimeout > 0 {
		_ = x.client.SetWriteDeadline(time.Now().Add(x.link.writeTimeout))
	}
}

// timedBody limits the time in which the client must take each part of a response.
type timedBody struct {
	body io.Reader
	*exchange
}

// Read implements [io.Reader].
func (b *timedBody) Read(p []byte) (int, error) {
	_ = b.client.SetWriteDeadline(time.Time{})
	n, err := b.body.Read(p)
	_ = b.client.SetWriteDeadline(time.Now().Add(b.link.writeTimeout))
	return n, err
}
