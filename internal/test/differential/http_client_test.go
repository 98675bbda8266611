package differential

import (
	"bytes"
	"context"
	"io"
	"mime/multipart"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"slices"
	"strings"
)

type clientKind int

const (
	sendsAnything clientKind = iota
	posts
	postsForm
	stalls // sends only the beginning of a large body
	converses
	upgrades
	leavesEarly
	leavesUpload
	leavesStream
)

// atEnd is an empty reader that calls a function.
type atEnd func()

func (f atEnd) Read([]byte) (int, error) { f(); return 0, io.EOF }

func newForm(photo []byte) (body []byte, contentType string) {
	var b bytes.Buffer
	form := multipart.NewWriter(&b)
	_, _ = form.SetBoundary("boundary"), form.WriteField("title", "假期")
	_, _ = must(form.CreateFormFile("photo", "a.jpg")).Write(photo)
	_ = form.Close()
	return b.Bytes(), form.FormDataContentType()
}

// newRequest returns the request. Its body continues with more, if the kind of client needs that.
func (x *httpRun) newRequest(ctx context.Context, p protocol, more io.ReadCloser) *http.Request {
	r, body := must(http.NewRequestWithContext(ctx, http.MethodPost, "http://web"+x.target, nil)), content(x.bodyBytes)
	if r.Header = x.header.Clone(); p.hasTLS {
		r.URL.Scheme = "https"
	}
	switch x.client {
	case sendsAnything, leavesEarly:
		r.Method = x.method
	case postsForm:
		var contentType string
		body, contentType = newForm(body)
		r.Header.Set("Content-Type", contentType)
	case upgrades:
		if r.Method = http.MethodGet; !p.isHTTP2 {
			r.Header["Connection"], r.Header["Upgrade"] = []string{"keep-alive, Upgrade"}, []string{"websocket"}
		}
		return r
	case converses:
		r.Body = more
		return r
	case stalls, leavesUpload:
		body, r.ContentLength = nil, 1<<30
		r.Body = struct {
			io.Reader
			io.Closer
		}{io.MultiReader(bytes.NewReader(content(10_000)), more), more}
	}
	if len(body) > 0 && x.isChunked {
		r.Trailer, r.TransferEncoding = http.Header{"Sum": nil}, []string{"chunked"}
		r.Body = io.NopCloser(io.MultiReader(bytes.NewReader(body), atEnd(func() { r.Trailer.Set("Sum", "7") })))
	} else if len(body) > 0 {
		r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	}
	// An HTTP/2 server hides this header, so the hop asks for the body at once.
	if x.expectsContinue && r.Body != nil && !p.isHTTP2 && x.client != leavesUpload {
		r.Header.Set("Expect", "100-continue")
	}
	return r
}

// send runs the client's side.
func (x *httpRun) send(ctx context.Context, p protocol, transport http.RoundTripper, isHop bool) {
	ctx, leave := context.WithCancel(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn:        func(c httptrace.GotConnInfo) { x.clientAddress.Store(c.Conn.LocalAddr().String()) },
		Got1xxResponse: func(status int, h textproto.MIMEHeader) error { x.note("interim", status, h); return nil },
	}))
	defer leave()
	more, upload := io.Pipe()
	go func() {
		select {
		case <-x.arrived:
			leave()
		case <-ctx.Done():
		}
		upload.CloseWithError(context.Canceled)
	}()
	r := x.newRequest(ctx, p, more)
	res, err := transport.RoundTrip(r)
	if err == nil {
		defer res.Body.Close()
	}
	if err != nil || isHop && x.hasNoAnswer && res.StatusCode == http.StatusBadGateway {
		x.note("no response")
		close(x.gotFirstByte)
		return
	}
	x.noteResponse(res)
	x.note("request of the response", res.Request.URL, res.Request.Header)
	if x.client == converses {
		x.converse(upload, res.Body, upload.Close)
	} else if socket, ok := res.Body.(interface{ CloseWrite() error }); ok {
		x.converse(res.Body.(io.Writer), res.Body, socket.CloseWrite)
	}
	x.note("first byte", summarize(io.ReadAll(io.LimitReader(res.Body, 1))))
	if close(x.gotFirstByte); x.client != leavesStream {
		x.note("response body", summarize(io.ReadAll(res.Body)))
		x.note("response trailer", res.Trailer)
	}
}

func (x *httpRun) converse(to io.Writer, from io.Reader, end func() error) {
	for _, letter := range []byte("abc") {
		_, _ = to.Write([]byte{letter})
		x.note("echo", summarize(io.ReadAll(io.LimitReader(from, 1))))
	}
	x.note("echo", end())
}

func (x *httpRun) noteResponse(res *http.Response) {
	h := res.Header.Clone()
	cookies := slices.DeleteFunc(h["Set-Cookie"], func(c string) bool { return strings.HasPrefix(c, "bg_visitor=") })
	if len(cookies) < len(h["Set-Cookie"]) && h.Get("Cache-Control") == "private" {
		h.Del("Cache-Control")
	}
	h.Del("Set-Cookie")
	h.Del("Date")
	x.note("response", res.Proto, res.Status, res.ContentLength, res.TransferEncoding, h, cookies, len(res.Header["Date"]))
	if x.client != converses { // the hop does not reuse a connection whose answer began during the upload
		x.note("closes", res.Close)
	}
}
