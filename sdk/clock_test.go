package sdk

import (
	"go/ast"
	"go/parser"
	"go/token"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// TestWallClockIsOnlyReported: a step of the wall clock changes no behaviour. The package reads a
// clock only in the places listed here. Start, At and the intervals of outcomes are only reported. All
//
// differences (since the start of the client, between two reports of one process) use the
// monotonic clock reading, which no code here removes.
func TestWallClockIsOnlyReported(t *testing.T) {
	allowed := map[string]int{
		"client.go NewClient time.Now":               1, // identity
		"client.go markSourceOpen time.Now":          1, // started (monotonic)
		"withdrawal.go TimeToDeadline Sub":           2, // between times of one document
		"withdrawal.go update time.Now":              1, // monotonic
		"withdrawal.go update Before":                1, // monotonic
		"client.go timeSinceSourceOpened time.Since": 1, // monotonic
		"converge.go buildReportFor time.Now":        1, // At
		"converge.go awaitReportDelay time.Now":      2, // the slot of outcomes; a step of the clock adds one report
		"entry.go isExpired Before":                  1, // exception: rules with an expiry
		"entry.go Review Before":                     1, // the same rules, for display
		"entry.go Review After":                      1,
		"pass.go SignPass Unix":                      1, // exception: passes with an expiry
		"pass.go colorForPass Unix":                  1,
		"pass.go isGuest Unix":                       1, // expiry of the guest, compared with that of the pass
		"load.go loadLoop time.Now":                  3, // monotonic
		"load.go loadLoop Sub":                       1, // difference of two monotonic readings
		"load.go isLoadReportDue time.Since":         1, // since a value of At in this process: monotonic
		"converge.go needsReport Sub":                3, // between two values of At in this process: monotonic
		"outcomes.go sampleOutcomes time.Now":        1, // monotonic
		"outcomes.go isOutcomeReportDue Sub":         1, // since a value of At in this process: monotonic
		"traffic.go isTrafficReportDue Sub":          2, // the same
		"traffic.go rate Sub":                        1, // difference of two monotonic readings
		"task.go TrackPath time.Now":                 1,
		"task.go logBlockingPaths Sub":               1, // difference of two monotonic readings
		"task.go nameOldestTasks Unix":               1, // only reported
		"task.go releaseLongTasks Sub":               1, // difference of two monotonic readings
		"identity.go IdentityFromEnv time.Now":       1,
		"links.go record time.Now":                   1, // Since
		"links.go record time.Since":                 1, // since the start of an outage in this process: monotonic
		"shutdown.go runHookWithLimit time.Until":    1, // of a deadline: monotonic
		"goodbye.go recordExit time.Until":           1, // of the same deadline
	}
	stripping := map[string]bool{"Round": true, "Truncate": true, "UTC": true, "Local": true, "In": true, "Unix": true,
		"UnixMilli": true, "UnixNano": true, "AddDate": true, "Before": true, "After": true, "Until": true, "Now": true, "Since": true, "Sub": true}
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	found, fset := map[string]int{}, token.NewFileSet()
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(fset, name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			fn, ok := decl.(*ast.FuncDecl)
			if !ok {
				continue
			}
			ast.Inspect(fn, func(n ast.Node) bool {
				if called := timeCall(n); stripping[strings.TrimPrefix(called, "time.")] {
					found[name+" "+fn.Name.Name+" "+called]++
				}
				return true
			})
		}
	}
	for what, n := range found {
		if allowed[what] != n {
			t.Errorf("%s: %d times, want %d: does it depend on the wall clock?", what, n, allowed[what])
		}
	}
	if len(found) != len(allowed) {
		t.Errorf("found %v, want %v", found, allowed)
	}
}

// timeCall returns the name of the called method or time function, or "".
func timeCall(n ast.Node) string {
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return ""
	}
	sel, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return ""
	}
	if x, ok := sel.X.(*ast.Ident); ok && x.Name == "time" {
		return "time." + sel.Sel.Name
	}
	return sel.Sel.Name
}

// TestIdentityStartTimeDoesNotAffectDeadlines: the start time of an identity may be far in the future or in the
// past after a clock step. That changes no deadline.
func TestIdentityStartTimeDoesNotAffectDeadlines(t *testing.T) {
	for _, off := range []time.Duration{-100 * 24 * time.Hour, 100 * 24 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			w := newTestClient(t, channel())
			w.source.SetError(errDown)
			id := blueOrderIdentity
			id.Start = time.Now().Add(off)
			c, err := NewClient(id, w.source, WithLastGoodFile(""), WithLogger(slog.New(slog.DiscardHandler)))
			if err != nil {
				t.Fatal(err)
			}
			w.client = c
			defer w.stop()
			start := time.Now()
			if err := c.WaitLoaded(t.Context()); err == nil || time.Since(start) != 3*time.Second {
				t.Errorf("WaitLoaded = %v after %v, want an error after 3s", err, time.Since(start))
			}
			w.source.SetError(nil)
			time.Sleep(maxRetryDelay)
			w.wantRevision(1)
		})
	}
}
