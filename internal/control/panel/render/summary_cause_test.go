package render

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

func TestAbortShowsItsCauseWithLinks(t *testing.T) {
	views, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	backend := store.NewMemory()
	backend.Put(catalog.Release+"checkout", `{apiVersion: bluegreen/v1, channel: checkout, state: {status: aborted, at: 1},
  plan: "{apiVersion: bluegreen/v1, channel: checkout, release: r1, first: blue, deploy: {manual: true}}",
  facts: {cause: {service: order, operation: "GET /<x>", symptom: failed, color: blue, status: "503", examples: [
    {id: a1, trace: sampled, link: "https://traces.example/a1"}, {id: b2c3, trace: none}]}}}`)
	c := &state.Channel{Doc: checkoutChannel}
	if c.Release, err = release.NewRunner(store.New(backend)).Get(t.Context(), "checkout"); err != nil {
		t.Fatal(err)
	}
	for lang, status := range map[string]string{"en": "commonest status: 503", "zh": "最常见的状态：503"} {
		var page strings.Builder
		for _, f := range views[lang].renderRelease(PageKey{}, c, &state.Snapshot{}, nil) {
			page.WriteString(string(f.HTML))
		}
		for _, want := range []string{"order GET /&lt;x&gt;", status, `<a href="https://traces.example/a1"`, "ID b2c3"} {
			if !strings.Contains(page.String(), want) {
				t.Errorf("%s: want %q in\n%s", lang, want, &page)
			}
		}
	}
}
