package stories

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/bluegreen-go/bluegreen/internal/test/world"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

const ms = time.Millisecond

// usualCode is that of the services behind order, unless a row has its own.
var usualCode = world.Handlers{Stock: page(100), Pay: func(ctx context.Context) error { return work(ctx, 100*ms) }}

// work takes 75 to 125 % of a duration, on the virtual clock of the world.
func work(ctx context.Context, d time.Duration) error {
	pause.For(ctx, d*3/4+rand.N(d/2))
	return ctx.Err()
}

func happens(percent int) bool { return rand.N(100) < percent }

// Handlers that wrap others.

func sometimes(percent int, rare, usual http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if happens(percent) {
			rare(w, r)
		} else {
			usual(w, r)
		}
	}
}

func delay(d time.Duration, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !isOver(w, r, work(r.Context(), d)) {
			next(w, r)
		}
	}
}

// isOver answers an error, and reports whether there was one.
func isOver(w http.ResponseWriter, r *http.Request, err error) bool {
	switch {
	case err == nil:
	case r.Context().Err() != nil:
		w.WriteHeader(499)
	default:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
	return err != nil
}

// inFramework hides ReadFrom, as gin and echo do.
func inFramework(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) { next(struct{ http.ResponseWriter }{w}, r) }
}

type compressingWriter struct {
	http.ResponseWriter
	body *gzip.Writer
}

func (w compressingWriter) WriteHeader(status int) {
	w.Header().Del("Content-Length")
	w.ResponseWriter.WriteHeader(status)
}

func (w compressingWriter) Write(b []byte) (int, error) { return w.body.Write(b) }

func compress(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Encoding", "gzip")
		body, _ := gzip.NewWriterLevel(w, gzip.NoCompression) // the content has only zeros, and must stay large
		defer body.Close()
		next(compressingWriter{w, body}, r)
	}
}

func withETag(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if w.Header().Set("ETag", `"1"`); r.Header.Get("If-None-Match") == `"1"` {
			w.WriteHeader(http.StatusNotModified)
		} else {
			next(w, r)
		}
	}
}

// Pages and failures.

// content is larger than the buffers between a handler and its client.
var content = make([]byte, 700<<10)

func page(size int) http.HandlerFunc {
	return delay(20*ms, func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(content[:size]) })
}

func withLength(size int) http.HandlerFunc {
	return delay(20*ms, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", strconv.Itoa(size))
		_, _ = io.CopyN(w, bytes.NewReader(content), int64(size))
	})
}

func stream(parts int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for i := 0; i < parts && work(r.Context(), 20*ms) == nil; i++ {
			_, _ = w.Write(content[:2<<10])
			_ = http.NewResponseController(w).Flush()
		}
	}
}

var fail = delay(20*ms, failAtOnce)

func failAtOnce(w http.ResponseWriter, r *http.Request) { isOver(w, r, errors.New("no database")) }
func crash(http.ResponseWriter, *http.Request)          { panic("bug") }

func failIfCanceled(w http.ResponseWriter, r *http.Request) {
	if err := work(r.Context(), 100*ms); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

func hangForAll(w http.ResponseWriter, r *http.Request) {
	if r.FormValue("all") != "" {
		<-r.Context().Done()
	}
	page(100)(w, r)
}

// Files.

// disk takes about a millisecond for each large read. It has no WriteTo, like the part of a file that ServeContent sends.
type disk struct{ io.ReadSeeker }

func (d disk) Read(p []byte) (int, error) {
	if len(p) > 4<<10 {
		_ = work(context.Background(), ms)
	}
	return d.ReadSeeker.Read(p)
}

func openFilm(w http.ResponseWriter) disk {
	w.Header().Set("Content-Type", "video/mp4")
	return disk{bytes.NewReader(content)}
}

func copyFilm(w http.ResponseWriter, _ *http.Request) { _, _ = io.Copy(w, openFilm(w)) }
func serveFilm(w http.ResponseWriter, r *http.Request) {
	http.ServeContent(w, r, "", time.Time{}, openFilm(w))
}

// breakFilm sends less than each client reads.
func breakFilm(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Length", strconv.Itoa(len(content)))
	_, _ = io.CopyN(w, openFilm(w), peekSize/2)
}

func stallFilm(w http.ResponseWriter, r *http.Request) {
	breakFilm(w, r)
	<-r.Context().Done()
}

// Calls.

func requestStock(ctx context.Context, query string) (*http.Response, error) {
	r, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://stock/"+query, http.NoBody)
	return world.Stock(ctx).RoundTrip(r)
}

func getStock(ctx context.Context) error { return queryStock(ctx, "") }

func queryStock(ctx context.Context, query string) error {
	res, err := requestStock(ctx, query)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if _, err = io.Copy(io.Discard, res.Body); res.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d", res.StatusCode)
	}
	return err
}

func callStock(times int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for range times {
			if isOver(w, r, getStock(r.Context())) {
				return
			}
		}
		_, _ = w.Write(content[:8<<10])
	}
}

func askForAll(w http.ResponseWriter, r *http.Request) {
	isOver(w, r, queryStock(r.Context(), "?all=1"))
}

func callInTurn(w http.ResponseWriter, r *http.Request) {
	if !isOver(w, r, getStock(r.Context())) {
		isOver(w, r, world.Pay(r.Context()))
	}
}

func callInParallel(w http.ResponseWriter, r *http.Request) {
	calls, ctx := errgroup.WithContext(r.Context())
	calls.Go(func() error { return getStock(ctx) })
	calls.Go(func() error { return world.Pay(ctx) })
	isOver(w, r, calls.Wait())
}

func retryStock(w http.ResponseWriter, r *http.Request) {
	if getStock(r.Context()) != nil {
		isOver(w, r, getStock(r.Context()))
	}
}

func hedgeStock(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	results := make(chan error, 2)
	go func() { results <- getStock(ctx) }()
	defer time.AfterFunc(50*ms, func() { results <- getStock(ctx) }).Stop()
	isOver(w, r, <-results)
}

// withOptional makes a call during its own work, and does not wait for it.
func withOptional(call func(context.Context) error, takes time.Duration) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		go func() { _ = call(ctx) }()
		isOver(w, r, work(ctx, takes))
	}
}

func streamStock(w http.ResponseWriter, r *http.Request) {
	_, _ = w.Write(content[:2<<10])
	_ = http.NewResponseController(w).Flush()
	if getStock(r.Context()) == nil {
		_, _ = w.Write(content[:6<<10])
	}
}

func copyFromStock(w http.ResponseWriter, r *http.Request) {
	if res, err := requestStock(r.Context(), ""); !isOver(w, r, err) {
		defer res.Body.Close()
		_, _ = io.Copy(w, res.Body)
	}
}

func proxyToStock(w http.ResponseWriter, r *http.Request) {
	world.Proxy("stock", world.Stock(r.Context())).ServeHTTP(w, r)
}

// Users.

// peekSize is what a player reads of a film before it leaves.
const peekSize = 64 << 10

// get reads at most limit bytes of an answer. A client that stops early leaves a little later. headers has names and
// values in turn.
func get(ctx context.Context, client *http.Client, limit int64, headers ...string) {
	r, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://shop/", http.NoBody)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	res, err := client.Do(r)
	if err != nil {
		return
	}
	defer res.Body.Close()
	if _, err := io.CopyN(io.Discard, res.Body, limit); err == nil {
		_ = work(ctx, 50*ms)
	}
}

const everything = 1 << 30

// partOf returns a limit for some of the clients.
func partOf(percent int, limit int64) int64 {
	if happens(percent) {
		return limit
	}
	return everything
}

func read(client *http.Client)   { get(context.Background(), client, everything) }
func glance(client *http.Client) { get(context.Background(), client, partOf(20, 1<<10)) }
func watch(client *http.Client)  { get(context.Background(), client, partOf(30, peekSize)) }

func seek(client *http.Client) {
	get(context.Background(), client, partOf(30, peekSize), "Range", fmt.Sprintf("bytes=%d-", rand.N(len(content)/4)))
}

func revisit(client *http.Client) {
	get(context.Background(), client, everything, "If-None-Match", fmt.Sprintf(`"%d"`, rand.N(2)))
}

// leaveAfter returns users of whom some wait only for a time.
func leaveAfter(percent int, wait time.Duration) func(*http.Client) {
	return func(client *http.Client) {
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		if happens(percent) {
			defer time.AfterFunc(wait, cancel).Stop()
		}
		get(ctx, client, everything)
	}
}
