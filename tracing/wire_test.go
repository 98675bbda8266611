package tracing_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// The corpus contains texts of version 1 with their meaning (v1), and texts that a later version
// may write (later). The tests of sdk and sdk/nacos read rule documents and agent reports.
const corpus = "testdata/wire"

// trailCase is one line of trail.txt.
type trailCase struct {
	name, text, seed, decisions, err string
}

func trailCases(t *testing.T, folder string) []trailCase {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(corpus, folder, "trail.txt"))
	if err != nil {
		t.Fatal(err)
	}
	var cases []trailCase
	for line := range strings.Lines(string(b)) {
		if strings.HasPrefix(line, "# ") {
			continue
		}
		f := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		if len(f) != 5 {
			t.Fatalf("%s: %d columns in %q, want 5", folder, len(f), line)
		}
		cases = append(cases, trailCase{f[0], f[1], f[2], f[3], f[4]})
	}
	return cases
}

// formatResult formats the result of Parse like the table.
func formatResult(seed sdk.Seed, hasSeed bool, ds []sdk.Decision, err error) trailCase {
	c := trailCase{seed: "-", decisions: "-", err: "-"}
	if err != nil {
		for name, is := range map[string]error{
			"syntax": tracing.ErrSyntax, "too_long": tracing.ErrTooLong, "order": tracing.ErrOrder,
			"color": tracing.ErrColor, "version": tracing.ErrVersion,
		} {
			if errors.Is(err, is) {
				c.err = name
			}
		}
		return c
	}
	if hasSeed {
		c.seed = strconv.FormatUint(uint64(seed), 10)
	}
	var list []string
	for _, d := range ds {
		list = append(list, fmt.Sprintf("%s:%s:%d", d.Channel, d.Color.String()[:1], d.Revision))
	}
	if len(list) > 0 {
		c.decisions = strings.Join(list, " ")
	}
	return c
}

func TestDecisionWireFormatIsStable(t *testing.T) {
	for _, folder := range []string{"v1", "later"} {
		for _, want := range trailCases(t, folder) {
			t.Run(folder+"/"+want.name, func(t *testing.T) {
				seed, hasSeed, ds, err := tracing.Parse(want.text, nil)
				got := formatResult(seed, hasSeed, ds, err)
				got.name, got.text = want.name, want.text
				if got != want {
					t.Errorf("got  %+v\nwant %+v", got, want)
				}
				// For the same values, the current version must write exactly the text that
				// version 1 reads.
				if err == nil && hasSeed {
					if text := string(tracing.Append(nil, tracing.LaneOf(want.text), seed, ds)); text != want.text {
						t.Errorf("written as %q, want %q", text, want.text)
					}
				}
			})
		}
	}
}

// A text of a later version is treated as missing: the request continues, this process decides it
// again, and the text is counted.
func TestDecisionsInNewerFormatAreIgnored(t *testing.T) {
	for _, c := range trailCases(t, "later") {
		t.Run(c.name, func(t *testing.T) {
			tracer := newTracer(t, "gateway", sdk.Neutral, activeChannel("order", 100, "order"))
			_, trail := tracer.Receive(t.Context(), c.text, true)
			if trail == nil || len(trail.Decisions()) != 1 || trail.Decisions()[0].Color != sdk.Blue {
				t.Fatalf("trail %+v, want a decision of this version's own", trail)
			}
			if _, _, _, err := tracing.Parse(trail.Text(), nil); err != nil {
				t.Errorf("passed on as %q: %v", trail.Text(), err)
			}
			counts := tracer.Counters().Snapshot().CarrierErrors
			if len(counts) != 1 || counts[0].Reason != c.err {
				t.Errorf("counted %v, want one %s", counts, c.err)
			}
		})
	}
}

// TestWireCorpusIsFrozen fails if a file of version 1 was changed or removed, because processes
// of version 1 are still in use. For a new file, add a line to the list.
func TestWireCorpusIsFrozen(t *testing.T) {
	list, err := os.ReadFile(filepath.Join(corpus, "v1.sha256"))
	if err != nil {
		t.Fatal(err)
	}
	frozen := map[string]string{}
	for line := range strings.Lines(string(list)) {
		sum, name, ok := strings.Cut(strings.TrimSpace(line), "  ")
		if !ok {
			t.Fatalf("bad line %q", line)
		}
		frozen[name] = sum
	}
	files, err := filepath.Glob(filepath.Join(corpus, "v1", "*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		name := filepath.Base(file)
		switch got := fmt.Sprintf("%x", sha256.Sum256(b)); {
		case frozen[name] == "":
			t.Errorf("%s is new; add to v1.sha256: %s  %s", name, got, name)
		case frozen[name] != got:
			t.Errorf("%s was changed; it is what version 1 wrote, so a case that differs is a new file", name)
		}
		delete(frozen, name)
	}
	var gone []string
	for name := range frozen {
		gone = append(gone, name)
	}
	slices.Sort(gone)
	if len(gone) > 0 {
		t.Errorf("removed: %v", gone)
	}
}
