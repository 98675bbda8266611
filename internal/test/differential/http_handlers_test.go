package differential

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"testing/iotest"
	"time"
)

// behaviour is what a handler does, with what it needs from its client.
type behaviour struct {
	name   string
	serve  func(x *httpRun, w http.ResponseWriter, r *http.Request)
	client clientKind
	// hasNoAnswer means that a plain server breaks the connection. The hop answers 502 instead.
	// A client that leaves may still read that answer, because TLS announces the end before it closes the socket.
	hasNoAnswer bool
}

var behaviours = []behaviour{
	{name: "answers", serve: (*httpRun).answer},
	{name: "writes nothing", serve: func(x *httpRun, _ http.ResponseWriter, r *http.Request) { x.readBody(r) }},
	{name: "sends hints", serve: func(x *httpRun, w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Link", "</app.css>; rel=preload")
		w.WriteHeader(http.StatusEarlyHints)
		x.answer(w, r)
	}},
	{name: "sends trailers", client: posts, serve: func(x *httpRun, w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Trailer", "Sum")
		x.beginStream(w, r)
		w.Header().Set("Sum", "1")
		w.Header().Set(http.TrailerPrefix+"Late", "2")
	}},
	{name: "serves a file", serve: func(x *httpRun, w http.ResponseWriter, r *http.Request) {
		x.readBody(r)
		http.ServeContent(w, r, "app.css", time.Unix(1e9, 0), bytes.NewReader(content(x.answerBytes)))
	}},
	{name: "copies a broken file", serve: func(x *httpRun, w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(w, iotest.ErrReader(io.ErrClosedPipe))
		x.answer(w, r)
	}},
	{name: "parses a form", client: postsForm, serve: func(x *httpRun, _ http.ResponseWriter, r *http.Request) {
		x.note("form", r.ParseMultipartForm(0), r.PostForm)
		if file, _, err := r.FormFile("photo"); err == nil {
			x.note("file", summarize(io.ReadAll(file)), file.Close())
		}
	}},
	{name: "answers early", client: stalls, serve: func(_ *httpRun, w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "log in", http.StatusUnauthorized)
	}},
	{name: "limits the body", client: stalls, serve: func(x *httpRun, w http.ResponseWriter, r *http.Request) {
		x.note("limited body", summarize(io.ReadAll(http.MaxBytesReader(w, r.Body, 100))))
		http.Error(w, "too large", http.StatusRequestEntityTooLarge)
	}},
	{name: "times out reading", client: stalls, serve: func(x *httpRun, w http.ResponseWriter, r *http.Request) {
		x.note("deadline", http.NewResponseController(w).SetReadDeadline(time.Unix(1, 0)))
		_, err := io.ReadAll(r.Body)
		http.Error(w, fmt.Sprint(err != nil), http.StatusRequestTimeout)
	}},
	{name: "times out writing", hasNoAnswer: true, serve: func(x *httpRun, w http.ResponseWriter, r *http.Request) {
		x.readBody(r)
		x.note("deadline", http.NewResponseController(w).SetWriteDeadline(time.Unix(1, 0)))
		if r.ProtoMajor == 2 {
			<-r.Context().Done()
		}
	}},
	{name: "times out working", serve: func(x *httpRun, w http.ResponseWriter, r *http.Request) {
		x.readBody(r)
		answered := make(chan struct{})
		defer close(answered)
		http.TimeoutHandler(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-answered }), 0, "late").ServeHTTP(w, r)
	}},
	{name: "panics", hasNoAnswer: true, serve: func(x *httpRun, _ http.ResponseWriter, r *http.Request) {
		x.readBody(r)
		panic("bug")
	}},
	{name: "panics in a stream", client: posts, serve: func(x *httpRun, w http.ResponseWriter, r *http.Request) {
		x.beginStream(w, r)
		panic("bug")
	}},
	{name: "flushes with a length", client: posts, serve: func(x *httpRun, w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Length", "2")
		x.beginStream(w, r)
		fmt.Fprint(w, "b")
	}},
	{name: "hangs", client: leavesEarly, hasNoAnswer: true, serve: func(x *httpRun, _ http.ResponseWriter, r *http.Request) {
		x.readBody(r)
		x.arrived <- struct{}{}
		<-r.Context().Done()
		panic(http.ErrAbortHandler) // an answer would race with the client's error
	}},
	{name: "loses an upload", client: leavesUpload, hasNoAnswer: true, serve: func(x *httpRun, _ http.ResponseWriter, r *http.Request) {
		x.arrived <- struct{}{}
		_, err := io.ReadAll(r.Body)
		x.note("upload broke", err != nil)
		panic(http.ErrAbortHandler)
	}},
	{name: "streams until a flush fails", client: leavesStream, serve: func(x *httpRun, w http.ResponseWriter, r *http.Request) {
		x.beginStream(w, r)
		<-r.Context().Done()
		for err := error(nil); err == nil; {
			_, err = w.Write(content(10_000))
		}
		x.note("flush failed", http.NewResponseController(w).Flush() != nil)
	}},
	{name: "echoes", client: converses, serve: func(_ *httpRun, w http.ResponseWriter, r *http.Request) {
		c := http.NewResponseController(w)
		for err := c.EnableFullDuplex(); err == nil; _, err = io.CopyN(w, r.Body, 1) {
			_ = c.Flush()
		}
	}},
	{name: "upgrades", client: upgrades, serve: func(x *httpRun, w http.ResponseWriter, r *http.Request) {
		conn, buffered, err := http.NewResponseController(w).Hijack()
		if err != nil {
			x.answer(w, r)
			return
		}
		defer conn.Close()
		fmt.Fprint(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		_, _ = io.Copy(conn, buffered)
		fmt.Fprint(conn, "bye")
	}},
}

func has[T any](w http.ResponseWriter) bool { _, ok := w.(T); return ok }

func (x *httpRun) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	x.note("request", r.Proto, r.Method, r.Host, r.RequestURI, r.URL, r.ContentLength, r.TransferEncoding, r.Close, r.Trailer)
	x.note("request header", withoutDecisions(r.Header))
	x.note("interfaces", has[http.Flusher](w), has[http.Hijacker](w), has[http.Pusher](w), has[io.ReaderFrom](w), has[io.StringWriter](w),
		has[interface{ CloseNotify() <-chan bool }](w))
	x.note("sees the client's address", x.clientAddress.Load() == r.RemoteAddr)
	if r.TLS != nil {
		x.note("TLS", r.TLS.Version, r.TLS.ServerName, r.TLS.NegotiatedProtocol)
	}
	x.serve(x, w, r)
}

func (x *httpRun) readBody(r *http.Request) {
	x.note("request body", summarize(io.ReadAll(r.Body)))
	x.note("request trailer", r.Trailer)
}

func (x *httpRun) answer(w http.ResponseWriter, r *http.Request) {
	x.readBody(r)
	maps.Copy(w.Header(), x.answerHeader.Clone())
	w.WriteHeader(x.status)
	_, _ = w.Write(content(x.answerBytes))
}

// beginStream returns when the client has got the first byte.
func (x *httpRun) beginStream(w http.ResponseWriter, r *http.Request) {
	x.readBody(r)
	fmt.Fprint(w, "a")
	w.(http.Flusher).Flush()
	<-x.gotFirstByte
}
