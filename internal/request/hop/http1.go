package hop

import (
	"bufio"
	"context"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// connectionHeaders describe one connection, so writeHead writes its own.
var connectionHeaders = map[string]bool{"Host": true, "Connection": true, "Upgrade": true, "Content-Length": true, "Transfer-Encoding": true}

func (x *exchange) roundTripHTTP1(c *conn, sealed string) (*http.Response, error) {
	if err := writeHead(c.writer, x.r, sealed); err != nil {
		return nil, err
	}
	if x.r.Header.Get("Expect") == "" { // otherwise the handler decides whether the client sends the body
		x.beginUpload(c)
	}
	for {
		res, err := http.ReadResponse(c.reader, x.r)
		if err != nil || res.StatusCode >= http.StatusOK || res.StatusCode == http.StatusSwitchingProtocols {
			return res, err
		}
		if x.copyInterimResponse(res.StatusCode, res.Header); res.StatusCode == http.StatusContinue {
			x.beginUpload(c)
		}
	}
}

// writeHead sends the request without its body. The server has already validated all its parts.
func writeHead(w *bufio.Writer, r *http.Request, sealed string) error {
	writeLine(w, r.Method, " ", r.RequestURI, " HTTP/1.1")
	writeLine(w, "Host: ", r.Host)
	writeLine(w, header, ": ", sealed)
	if r.ContentLength < 0 {
		writeLine(w, "Transfer-Encoding: chunked")
	} else if r.ContentLength > 0 || r.Header["Content-Length"] != nil {
		writeLine(w, "Content-Length: ", strconv.FormatInt(r.ContentLength, 10))
	}
	if len(r.Trailer) > 0 {
		writeLine(w, "Trailer: ", joinNames(r.Trailer))
	}
	for _, protocol := range r.Header["Upgrade"] {
		if !strings.Contains(strings.ToLower(protocol), "h2c") { // later requests must not bypass this process
			writeLine(w, "Upgrade: ", protocol)
			writeLine(w, "Connection: Upgrade")
		}
	}
	_ = r.Header.WriteSubset(w, connectionHeaders) // Flush returns the error
	writeLine(w)
	return w.Flush()
}

// writeLine leaves an error to the next Flush.
func writeLine(w *bufio.Writer, parts ...string) {
	for _, part := range parts {
		_, _ = w.WriteString(part)
	}
	_, _ = w.WriteString("\r\n")
}

func joinNames(h http.Header) string { return strings.Join(slices.Sorted(maps.Keys(h)), ", ") }

// isTunnel reports whether the handler has taken the connection over for another protocol.
func isTunnel(r *http.Request, res *http.Response) bool {
	return res.StatusCode == http.StatusSwitchingProtocols ||
		r.Method == http.MethodConnect && res.StatusCode == http.StatusOK && res.ContentLength < 0 && res.TransferEncoding == nil
}

// tunnel copies bytes in both directions until the peer closes its connection.
func (x *exchange) tunnel(c *conn, res *http.Response) Result {
	x.endUpload(c)
	client, buffered, err := x.client.Hijack()
	if err != nil {
		return Result{IsSent: true}
	}
	closeBoth := func() { c.close(); _ = client.Close() }
	var copying sync.WaitGroup
	defer copying.Wait()
	defer closeBoth()
	defer context.AfterFunc(x.ctx, closeBoth)()
	copying.Go(func() {
		// The buffer would cancel the request when the client closes only its own direction.
		_, _ = io.Copy(c.stream, io.MultiReader(io.LimitReader(buffered, int64(buffered.Reader.Buffered())), client))
		c.closeWrite()
	})
	writeLine(buffered.Writer, res.Proto, " ", res.Status)
	_ = res.Header.Write(buffered) // Flush returns the error
	if writeLine(buffered.Writer); buffered.Flush() == nil {
		_, _ = io.Copy(client, c.reader) // the client sees the end in either case
	}
	return Result{IsSent: true, Status: res.StatusCode}
}
