package record

import (
	"regexp"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestReplacementCountsTheRequestsOfItsName(t *testing.T) {
	text := planHead + "deploy: {command: x}\n"
	renamed := regexp.MustCompile(`release: \S+`).ReplaceAllString(text, "release: fix")
	last, _ := renderBegun(t, text, "")
	last.watch.Tally = baseline.Tally{Ended: 900, Failed: 13, Until: 77}
	for next, want := range map[string]baseline.Tally{text: last.watch.Tally, renamed: {Until: 77}} {
		rec, _ := renderBegun(t, next, "")
		if rec.TakeOver(last, &sdk.Channel{}); rec.watch.Tally != want {
			t.Errorf("release %s: got %+v, want %+v", rec.Release(), rec.watch.Tally, want)
		}
	}
}

func TestVersionProvesTheCodeOfAServiceThatHasLeft(t *testing.T) {
	begin := func(deploy, serving string, last *Record) *Record {
		rec, _ := renderBegun(t, planHead+"deploy: {command: x, "+deploy+"}\n", "")
		rec.Facts.Before = map[string]string{"cart": "1", "tax": serving}
		if last != nil {
			rec.inheritVersions(last)
		}
		return rec
	}
	train := begin("versions: {cart: 2, tax: 2}", "1", nil)
	for second, want := range map[string]bool{"versions: {cart: 2}": true, "versions: {cart: 2, tax: 1}": true, "services: [tax], version: '1'": false} {
		rec := begin(second, "2", train)
		for _, cart := range []string{"3", "4"} {
			rec = begin("versions: {cart: "+cart+"}", "2", rec)
			if got, to := rec.isProvenByVersion("tax", Deployment{}), rec.ChangeOf("tax").To; got != want || to != "1" {
				t.Errorf("after %q, with cart %s: got the proof %t for version %s, want %t for version 1", second, cart, got, to, want)
			}
		}
	}
}
