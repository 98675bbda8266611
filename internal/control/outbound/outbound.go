// Package outbound sends the HTTP requests of deployments, gates and notifications. Its errors and
// summaries contain no secrets of the request, and it never takes a sign-in page for an answer.
package outbound

import (
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

const (
	maxSummaryBytes = 300 // of a body
	maxRedirects    = 3
	defaultMaxBytes = 64 << 10
)

// ErrNotAnswered means that a redirect or a sign-in page came instead of an answer. A retry does not help.
var ErrNotAnswered = message.DeclareError("query.not-answered.v2", "the request has not reached its receiver")

// Client sends requests. The zero value is ready for use, and it may be used concurrently.
type Client struct {
	HTTP     *http.Client // has the transport and the timeout; nil: [http.DefaultClient]
	MaxBytes int64        // of a body that is read; 0: 64 KiB
	Header   http.Header  // is added to each request
	Secret   string       // is hidden in addition to the secrets in a request
}

// Response is the answer of a server.
type Response struct {
	Code    int
	Body    []byte // may contain secrets
	ReadErr error  // why Body is incomplete
	Summary string // the status and the beginning of the body in one line, without secrets
}

// IsSuccess reports whether the status is 2xx.
func (r Response) IsSuccess() bool { return r.Code/100 == 2 }

// Do sends a request. A status such as 404 or 500 is not an error. Errors do not name the URL.
func (c Client) Do(req *http.Request) (Response, error) {
	client := *http.DefaultClient
	if c.HTTP != nil {
		client = *c.HTTP
	}
	if client.CheckRedirect == nil {
		client.CheckRedirect = checkRedirect
	}
	if c.MaxBytes == 0 {
		c.MaxBytes = defaultMaxBytes
	}
	maps.Copy(req.Header, c.Header)
	req.Close = true            // HTTP/2 would keep using a connection that has died in silence
	resp, err := client.Do(req) //nolint:gosec,nolintlint // the URL comes from the plan of an operator; gosec does not always report it
	if err != nil {
		return Response{}, WithoutURL(err)
	}
	defer func() { _ = resp.Body.Close() }()
	r := Response{Code: resp.StatusCode, Summary: resp.Status}
	r.Body, r.ReadErr = io.ReadAll(io.LimitReader(resp.Body, c.MaxBytes))
	switch {
	case r.Code/100 == 3:
		return r, textRedirect.NewError(ErrNotAnswered, r.Code)
	case r.IsSuccess() && strings.Contains(resp.Header.Get("Content-Type"), "html") && signInPattern.Match(r.Body):
		return r, textSignIn.NewError(ErrNotAnswered)
	}
	text := hideSecrets(string(r.Body[:min(len(r.Body), defaultMaxBytes)]), req, c.Secret)
	if text = strings.Join(strings.Fields(text), " "); len(text) > maxSummaryBytes {
		text = text[:maxSummaryBytes] + "…"
	}
	r.Summary = strings.TrimSpace(resp.Status + " " + strings.ToValidUTF8(text, ""))
	return r, nil
}

// signInPattern matches a password field, or a title or heading that asks the user to sign in.
var signInPattern = regexp.MustCompile(`(?i)<input[^>]*\stype\s*=\s*["']?password|<(title|h1)[^>]*>[^<]*(\b(sign|log)[ -]?(in|on)([\s<]|$)|登录)`)

// checkRedirect follows a redirect that repeats the request with HTTPS, or with another final slash.
func checkRedirect(next *http.Request, via []*http.Request) error {
	last := via[len(via)-1]
	from, to := last.URL, next.URL
	isUpgrade := from.Scheme == "http" && to.Scheme == "https" && from.Hostname() == to.Hostname()
	isSameServer := isUpgrade || from.Scheme == to.Scheme && from.Host == to.Host
	isSameRequest := last.Method == next.Method && strings.TrimSuffix(from.Path, "/") == strings.TrimSuffix(to.Path, "/")
	if isSameServer && isSameRequest && len(via) <= maxRedirects {
		return nil
	}
	return http.ErrUseLastResponse
}

// WithoutURL removes the URL from an error of net/http or net/url.
func WithoutURL(err error) error {
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		return withURL.Err
	}
	return err
}
