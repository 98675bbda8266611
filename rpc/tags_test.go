package rpc_test

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// By application, tags hold from the first list on, and after the list has changed.
func TestTagsHoldByApplication(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t)
	w.registrationMode = dubbotest.Application
	start := func(version, tag string) {
		cfg := w.config("order", "blue")
		cfg.Version = version
		cfg.Overrides.Tag = tag
		dubbotest.AwaitListed(t, w.launch(cfg))
	}
	start("stable", "")
	start("gray", "gray")
	untagged := w.start("gateway", "", "x.order")
	cfg := w.config("gateway", "", "x.order")
	cfg.Params = []string{"dubbo.force.tag=true"}
	cfg.Overrides.CallTag = "gray"
	tagged := w.launch(cfg)
	wantTags := func(when string) {
		for caller, isGray := range map[*dubbotest.Node]bool{untagged: false, tagged: true} {
			awaitReachable(t, caller, "x.order")
			got := caller.Call("x.order", "", 40, 1)
			wantSticky(t, got)
			for reply := range got.Replies {
				if strings.HasSuffix(reply, "/gray") != isGray {
					t.Errorf("%s: calls with the tag %q got %v", when, caller.Cfg.Overrides.CallTag, got.Replies)
				}
			}
		}
	}
	wantTags("at the start")
	start("third", "")
	eventually.True(t, "the third provider gets calls", func() bool { return len(untagged.Call("x.order", "", 10, 1).Replies) > 1 })
	wantTags("after a change")
}
