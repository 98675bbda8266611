package journeys_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/bluegreen-go/bluegreen/integration/panel"
	"github.com/bluegreen-go/bluegreen/internal/test/journey"
	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

const (
	visitorCount = 8
	pageInterval = 250 * time.Millisecond
)

// inspectPage returns the version of the page and of its assets. It also loads the script of the visitor's
// previous page again, as a page does that has stayed open during a step.
const inspectPage = `(async () => {
	const earlier = await fetch(localStorage.script || document.scripts[0].src, {cache: "no-store"});
	localStorage.script = document.scripts[0].src;
	return {Page: document.title, Script: window.version, Style: getComputedStyle(document.body).getPropertyValue("--version"), Earlier: earlier.status};
})()`

type loadedPage struct {
	Page, Script, Style string
	Earlier             int
}

func TestVisitorsInChromium(t *testing.T) {
	if !wantsAllRows() {
		t.Skip("run `make real-journeys`")
	}
	chain := []script.Service{{Name: "web", Adapter: script.Front}}
	journey.Run(t, journey.Servers{}, []journey.Row{{Name: "released", Chain: chain, Steps: func(j *journey.Journey) {
		ctx, stop := context.WithCancel(t.Context())
		var browsing sync.WaitGroup
		defer func() { stop(); browsing.Wait() }()
		browsing.Go(func() {
			for i, versions := range browse(ctx, t, j.Address) {
				t.Logf("visitor %d loaded %d pages, the first %d with the old code", i, len(versions), slices.Index(versions, journey.New))
				if got := slices.Compact(versions); !slices.Equal(got, []string{journey.Old, journey.New}) {
					t.Errorf("visitor %d got the versions %q, want one change", i, got)
				}
			}
		})
		journey.ReleaseEqualCode(j)
	}}})
}

// browse loads pages until ctx ends, and returns their versions for each visitor.
func browse(ctx context.Context, t *testing.T, address string) (versions [visitorCount][]string) {
	path, err := panel.FindChromium()
	if err != nil {
		t.Error(err)
		return versions
	}
	allocator, free := chromedp.NewExecAllocator(t.Context(),
		append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.DisableGPU)...)
	defer free()
	tab, _ := chromedp.NewContext(allocator, chromedp.WithErrorf(func(string, ...any) {})) // the library does not know all events
	defer func() { _ = chromedp.Cancel(tab) }()
	_, port, _ := net.SplitHostPort(address)
	for i := 0; pause.For(ctx, pageInterval); i = (i + 1) % visitorCount {
		var got loadedPage
		url := fmt.Sprintf("http://visitor%d.shop.localhost:%s/", i, port) // each host has its own cookies
		err := chromedp.Do(tab, chromedp.Navigate(url))
		if err == nil {
			got, err = chromedp.Run(tab, chromedp.Evaluate[loadedPage](inspectPage, chromedp.EvalAwaitPromise))
		}
		if err != nil || got != (loadedPage{got.Page, got.Page, got.Page, 200}) {
			t.Errorf("visitor %d got the broken page %+v at %s: %v", i, got, time.Now().Format(time.StampMilli), err)
			break
		}
		versions[i] = append(versions[i], got.Page)
	}
	return versions
}
