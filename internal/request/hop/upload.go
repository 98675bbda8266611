package hop

import (
	"errors"
	"io"
	"net/http"
	"net/http/httputil"
	"strings"
	"sync/atomic"
	"time"
)

// upload is the body of a request on its way to the peer.
type upload struct {
	io.ReadCloser
	hasBegun          bool
	isClosed          atomic.Bool
	isRead, hasFailed atomic.Bool   // how the client's body has ended
	done              chan struct{} // HTTP/1: closed when the copy has ended
	isWritten         bool          // valid after done
}

// Read implements [io.Reader].
func (u *upload) Read(p []byte) (int, error) {
	n, err := u.ReadCloser.Read(p)
	if errors.Is(err, io.EOF) {
		u.isRead.Store(true)
	} else if err != nil && !u.isClosed.Load() {
		u.hasFailed.Store(true)
	}
	return n, err
}

// Close implements [io.Closer]. With HTTP/2, it interrupts Read.
func (u *upload) Close() error {
	u.isClosed.Store(true)
	return u.ReadCloser.Close()
}

func (x *exchange) hasUnreadBody() bool { return x.r.ContentLength != 0 && !x.upload.isRead.Load() }

// beginUpload starts to copy the body with HTTP/1, unless that has happened. A failed write does not fail the
// hop: the peer may have answered without reading the body.
func (x *exchange) beginUpload(c *conn) {
	u := &x.upload
	if x.r.ContentLength == 0 || u.hasBegun {
		return
	}
	u.ReadCloser, u.hasBegun, u.done = x.r.Body, true, make(chan struct{})
	go func() {
		defer close(u.done)
		if u.isWritten = x.writeBody(c); u.hasFailed.Load() {
			c.closeWrite() // the handler gets an error too, and answers it
		}
	}()
}

func (x *exchange) writeBody(c *conn) (ok bool) {
	to, isChunked := io.Writer(c.writer), x.r.ContentLength < 0
	if isChunked {
		to = httputil.NewChunkedWriter(to)
	}
	if readErr, writeErr := copyParts(to, &x.upload, c.writer.Flush); readErr != nil || writeErr != nil {
		return false
	}
	if isChunked {
		writeLine(c.writer, "0")
		_ = x.r.Trailer.Write(c.writer) // Flush returns the error
		writeLine(c.writer)
	}
	return c.writer.Flush() == nil
}

// endUpload stops the copy of the body, and reports whether the connection can carry another request.
func (x *exchange) endUpload(c *conn) bool {
	u, isUnread, past := &x.upload, x.hasUnreadBody(), time.Unix(1, 0)
	if u.done == nil {
		return !isUnread
	}
	if isUnread {
		CloseAfterResponse(x.w) // an interrupted read cancels all later requests of the connection
		_ = x.client.SetReadDeadline(past)
		defer func() { _ = x.client.SetReadDeadline(time.Time{}) }()
	}
	_ = c.socket.SetWriteDeadline(past) // fails only on a closed socket
	<-u.done
	return c.socket.SetWriteDeadline(time.Time{}) == nil && u.isWritten
}

// CloseAfterResponse makes an HTTP/1 server close the connection, but only after the client has had time to read
// the response. Closing at once during an upload would reset the connection. net/http offers this only through
// [http.MaxBytesReader], and only for its own writer.
func CloseAfterResponse(w http.ResponseWriter) {
	for {
		outer, ok := w.(interface{ Unwrap() http.ResponseWriter })
		if !ok {
			break
		}
		w = outer.Unwrap()
	}
	_, _ = http.MaxBytesReader(w, io.NopCloser(strings.NewReader("x")), 0).Read(make([]byte, 1))
}
