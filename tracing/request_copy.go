package tracing

import (
	"errors"
	"io"
	"net/http"
	"sync/atomic"

	"github.com/bluegreen-go/bluegreen/internal/request/hop"
)

// requestCopy connects the request that a handler gets with the original. A new context needs a copy, but the
// server and outer handlers still use the original.
type requestCopy struct {
	original, inner *http.Request
	body            *watchedBody // nil if the end of the body does not matter
}

// connectCopy prepares inner for a handler. inner may be the original itself.
func connectCopy(original, inner *http.Request) requestCopy {
	c := requestCopy{original: original, inner: inner}
	if inner != original && inner.ProtoMajor == 1 && inner.Body != nil && (inner.ContentLength < 0 || mayResetUpload(inner)) {
		c.body = &watchedBody{ReadCloser: inner.Body, original: original, inner: inner}
		inner.Body = c.body
	}
	return c
}

// mayResetUpload reports whether net/http closes the connection at once if the handler leaves a part of the body
// unread. The client may then lose the response. A small body is completely in the server's buffer.
func mayResetUpload(r *http.Request) bool {
	isLarge := r.ContentLength < 0 || r.ContentLength > serverBufferBytes
	return r.Close && isLarge || r.ContentLength != 0 && r.Header["Expect"] != nil
}

// finish gives the original what the handler has stored in the copy. The server then deletes the temporary
// files of a form, and an outer handler finds the route.
func (c requestCopy) finish(w http.ResponseWriter) {
	if c.inner.Pattern != c.original.Pattern {
		c.original.Pattern = c.inner.Pattern
	}
	if c.inner != c.original && (c.inner.Form != nil || c.inner.MultipartForm != nil) {
		c.original.Form, c.original.PostForm, c.original.MultipartForm = c.inner.Form, c.inner.PostForm, c.inner.MultipartForm
	}
	if c.body != nil && c.body.isPartlyRead.Load() && mayResetUpload(c.original) {
		hop.CloseAfterResponse(w) // the handler's http.MaxBytesReader cannot reach the server through our writer
	}
}

// watchedBody notices the end of a body.
type watchedBody struct {
	io.ReadCloser
	original, inner *http.Request
	isPartlyRead    atomic.Bool
}

// Read implements [io.Reader].
func (b *watchedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.isPartlyRead.Store(err == nil)
	if errors.Is(err, io.EOF) && b.inner.Trailer == nil && b.original.Trailer != nil { // the client has not announced them
		b.inner.Trailer = b.original.Trailer
	}
	return n, err
}
