package journey

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// releaseUnderEverydayTraffic releases an entry that also gets uploads, streams, and the health checks of nginx.
func releaseUnderEverydayTraffic(j *Journey) {
	e := &everydayClients{Journey: j, client: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}
	ctx, cancel := context.WithCancel(j.t.Context())
	var running sync.WaitGroup
	stop := func() { cancel(); running.Wait() }
	defer stop()
	running.Go(func() {
		for pause.For(ctx, time.Second) {
			running.Go(func() { e.stream(ctx) })
			e.upload(100<<10, http.StatusOK)
			e.upload(4<<20, http.StatusRequestEntityTooLarge)
			e.checkHealth("blue")
			e.checkHealth("green")
		}
	})
	ReleaseEqualCode(j)
	stop()
	if e.checks.Load() == 0 || e.endedNewStreams.Load() == 0 {
		j.t.Errorf("got %d health checks, and %d streams of the new code that a drain has ended; want some of each", e.checks.Load(), e.endedNewStreams.Load())
	}
	j.await("the files of all uploads are deleted", func() error {
		if left, _ := filepath.Glob(j.path("multipart-*")); len(left) > 0 {
			return fmt.Errorf("%d are left", len(left))
		}
		return nil
	})
}

type everydayClients struct {
	*Journey
	client                  *http.Client
	checks, endedNewStreams atomic.Int64
}

// readAnswer returns status 0 and the text of an error.
func readAnswer(res *http.Response, err error) (status int, body string) {
	if err != nil {
		return 0, err.Error()
	}
	defer func() { _ = res.Body.Close() }()
	text, _ := io.ReadAll(res.Body) // a stream may break off
	return res.StatusCode, string(text)
}

func (e *everydayClients) upload(size, want int) {
	var body bytes.Buffer // its writes cannot fail
	form := multipart.NewWriter(&body)
	file, _ := form.CreateFormFile("photo", "photo.jpg")
	_, _ = file.Write(make([]byte, size))
	_ = form.Close()
	if got, text := readAnswer(e.client.Post("http://"+e.Address+"/photos", form.FormDataContentType(), &body)); got != want {
		e.t.Errorf("an upload of %d bytes got %d %q, want %d", size, got, text, want)
	}
}

func (e *everydayClients) checkHealth(color string) {
	switch status, got := readAnswer(e.client.Get("http://" + e.Address + "/check/" + color)); {
	case got == color:
		e.checks.Add(1)
	case status != http.StatusBadGateway: // the process is restarting
		e.t.Errorf("the health check of %s got %d %q", color, status, got)
	}
}

func (e *everydayClients) stream(ctx context.Context) {
	r, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+e.Address+"/prices", nil) // the URL is valid
	switch status, lines := readAnswer(e.client.Do(r)); {
	case ctx.Err() != nil:
	case status != http.StatusOK:
		e.t.Errorf("a stream got %d %q", status, lines)
	case strings.Contains(lines, New):
		e.endedNewStreams.Add(1)
	}
}
