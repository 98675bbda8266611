package panel

import (
	"errors"
	"syscall"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/systeminfo"
	"github.com/chromedp/chromedp"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// TestBrowserExits checks that the suite leaves no browser running.
func TestBrowserExits(t *testing.T) {
	var s sharedBrowser
	s.start()
	defer s.close()
	if s.startErr != nil {
		skipOrFail(t, "THE PANEL IN A BROWSER", s.startErr)
	}
	info, err := chromedp.CallBrowser(s.ctx, systeminfo.GetProcessInfo, cdp.Empty{})
	if err != nil {
		t.Fatal(err)
	}
	pid := 0
	for _, p := range info.ProcessInfo {
		if p.Type == "browser" {
			pid = int(p.ID)
		}
	}
	if pid == 0 {
		t.Fatalf("none of %d processes is the browser", len(info.ProcessInfo))
	}
	s.close()
	eventually.True(t, "the browser exits", func() bool { return errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) })
}
