package fleet

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// channel returns an active channel with both colours in.
func channel() *sdk.Channel {
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 7, State: sdk.Active, WhenEmpty: sdk.UseOther,
		Services: []string{"order", "payment"}, Share: sdk.Both(1), Stage: sdk.Both(sdk.Full),
	}
}

// report returns the report of a process. All these processes run on the same host.
func report(boot, service string, color sdk.Color, start int, c sdk.ChannelReport) sdk.Report {
	c.Channel = "checkout"
	return sdk.Report{
		Identity: sdk.Identity{Service: service, Color: color, Boot: boot, Host: "host", PID: start, Start: time.Unix(int64(start), 0)},
		Seq:      1, Origin: sdk.FromSource, Channels: []sdk.ChannelReport{c},
	}
}

func TestSuccessorReplacesOneMissingProcess(t *testing.T) {
	a := report("a", "order", sdk.Blue, 1, sdk.ChannelReport{})
	b := report("b", "order", sdk.Blue, 2, sdk.ChannelReport{})
	c := report("c", "order", sdk.Blue, 3, sdk.ChannelReport{})
	green := report("g", "order", sdk.Green, 4, sdk.ChannelReport{})
	old := report("o", "order", sdk.Blue, 0, sdk.ChannelReport{})
	d := report("0", "order", sdk.Blue, 5, sdk.ChannelReport{})
	leavingB := b
	leavingB.Leaving = true
	tests := []struct {
		name         string
		observations [][]sdk.Report
		want         int // missing
	}{
		{"all there", [][]sdk.Report{{a, b}, {a, b}}, 0},
		{"gone", [][]sdk.Report{{a}, {}}, 1},
		{"back", [][]sdk.Report{{a}, {}, {a}}, 0},
		{"replaced", [][]sdk.Report{{a}, {}, {b}}, 0},
		{"replaced between two checks", [][]sdk.Report{{a}, {b}}, 0},
		{"a neighbour is no successor", [][]sdk.Report{{a, b}, {b}}, 1},
		{"one successor for two", [][]sdk.Report{{a, b}, {}, {c}}, 1},
		{"another colour is no successor", [][]sdk.Report{{a}, {green}}, 1},
		{"an earlier process is no successor", [][]sdk.Report{{a}, {}, {old}}, 1},
		{"replaced twice", [][]sdk.Report{{a}, {b}, {c}}, 0},
		{"the order of the boot ids has no effect", [][]sdk.Report{{a}, {b}, {c}, {d}}, 0},
		{"only the last process of a crash loop is missing", [][]sdk.Report{{a}, {b}, {c}, {}}, 1},
		{"the successor shuts down", [][]sdk.Report{{a}, {leavingB}, {}}, 0},
		{"a crash loop replaces one of two", [][]sdk.Report{{a, b}, {c}, {d}}, 1},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			r := NewRoster()
			for i, reports := range tt.observations {
				r.Observe(time.Unix(int64(i), 0), reports)
			}
			if _, missing := r.PresentAndMissing(); len(missing) != tt.want {
				t.Errorf("got %d missing, want %d", len(missing), tt.want)
			}
		})
	}
}

func TestConvergedAtReturnsLowestRevisionOfColor(t *testing.T) {
	at := func(boot string, rev int64) sdk.Report {
		return report(boot, "order", sdk.Green, 1, sdk.ChannelReport{Converged: rev})
	}
	ch := channel()
	tests := []struct {
		name         string
		observations [][]sdk.Report
		want         int64
	}{
		{"no process", nil, 0},
		{"the slowest counts", [][]sdk.Report{{at("a", 5), at("b", 3)}}, 3},
		{"one never converged", [][]sdk.Report{{at("a", 5), at("b", 0)}}, 0},
		{"an earlier convergence still counts", [][]sdk.Report{{at("a", 5)}, {at("a", 0)}}, 5},
		{"a missing process counts", [][]sdk.Report{{at("a", 5), at("b", 2)}, {at("a", 6)}}, 2},
		{"other processes do not count", [][]sdk.Report{{
			at("a", 5), report("x", "stock", sdk.Green, 1, sdk.ChannelReport{}), report("y", "order", sdk.Blue, 1, sdk.ChannelReport{}),
		}}, 5},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			r := NewRoster()
			for i, reports := range tt.observations {
				r.Observe(time.Unix(int64(i), 0), reports)
			}
			if got := r.LowestConvergedRevision(ch, sdk.Green); got != tt.want {
				t.Errorf("got %d, want %d", got, tt.want)
			}
		})
	}
}

func TestCheckConvergedNamesWhyAProcessBlocks(t *testing.T) {
	active := Document{Channel: channel(), Hash: "aa", IndexRevision: 20}
	idle := Document{Channel: active.Clone(), Hash: "aa", IndexRevision: 20}
	idle.State = sdk.Idle
	unnamed := func(index int64) sdk.Report { return sdk.Report{Index: index, Origin: sdk.FromSource} }
	is := func(c sdk.ChannelReport) sdk.Report { return report("a", "order", sdk.Blue, 1, c) }
	tests := []struct {
		name string
		doc  Document
		rep  sdk.Report
		want BlockerKind // "": not behind
	}{
		{"converged", active, is(sdk.ChannelReport{Revision: 7, Hash: "aa", Converged: 7}), ""},
		{"ahead", active, is(sdk.ChannelReport{Revision: 8, Hash: "bb", Converged: 8}), ""},
		{"older", active, is(sdk.ChannelReport{Revision: 6, Hash: "bb", Converged: 6}), KindBehind},
		{"blind", active, is(sdk.ChannelReport{Revision: 7, Hash: "aa", Blind: []sdk.Blocker{wiretext.NoInstance.New("payment/blue")}}), KindBlind},
		{"not yet", active, is(sdk.ChannelReport{Revision: 7, Hash: "aa"}), KindBehind},
		{"other content", active, is(sdk.ChannelReport{Revision: 7, Hash: "bb", Converged: 7}), KindDiffers},
		{"does not know an active channel", active, unnamed(20), KindBehind},
		{"does not name an idle one", idle, unnamed(20), ""},
		{"has not seen the index of an idle one", idle, unnamed(19), KindBehind},
	}
	for _, tt := range tests {
		b, blocks := CheckConverged(tt.doc, &tt.rep)
		if blocks != (tt.want != "") || b.Kind != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, b.Kind, tt.want)
		}
	}
}

func TestCleanShutdownIsNotMissing(t *testing.T) {
	for name, leaving := range map[string]bool{"with a goodbye": true, "without": false} {
		t.Run(name, func(t *testing.T) {
			r := NewRoster()
			rep := sdk.Report{Identity: sdk.Identity{Service: "gateway", Boot: "b", Host: "pod-1"}, Seq: 1}
			r.Observe(time.Unix(1, 0), []sdk.Report{rep})
			rep.Seq, rep.Leaving = 2, leaving
			r.Observe(time.Unix(2, 0), []sdk.Report{rep})
			if present, _ := r.PresentAndMissing(); len(present) != 1 {
				t.Errorf("%d present while it is leaving, want 1: it may still be calling", len(present))
			}
			r.Observe(time.Unix(3, 0), nil)
			if _, missing := r.PresentAndMissing(); (len(missing) == 0) != leaving {
				t.Errorf("%d missing once it is gone", len(missing))
			}
		})
	}
}

// An older snapshot does not bring back a process that has left in good order.
func TestOldSnapshotDoesNotRestoreStoppedProcess(t *testing.T) {
	rep := sdk.Report{Identity: sdk.Identity{Service: "gateway", Boot: "b", Host: "pod-1"}, Seq: 1}
	r := NewRoster()
	r.Observe(time.Unix(1, 0), []sdk.Report{rep})
	before := r.Snapshot()
	rep.Seq, rep.Leaving = 2, true
	r.Observe(time.Unix(2, 0), []sdk.Report{rep})
	r.Observe(time.Unix(3, 0), nil)
	if after := r.Snapshot(); len(after) != 0 {
		t.Errorf("after its goodbye: %+v", after)
	}
	clear(r.members) // as Expect does for processes that are gone
	r.Restore(before, false)
	if _, missing := r.PresentAndMissing(); len(missing) != 0 {
		t.Errorf("%d are missed again", len(missing))
	}
	fresh := NewRoster()
	fresh.Restore(before, true)
	if _, missing := fresh.PresentAndMissing(); len(missing) != 1 {
		t.Errorf("who has not seen the goodbye misses %d, want 1", len(missing))
	}
}

func TestGuardOnAnotherHostReplacesAMissingGuard(t *testing.T) {
	process := func(boot string, start int, caps ...string) sdk.Report {
		r := report(boot, "order", sdk.Blue, start, sdk.ChannelReport{})
		r.Identity.Host, r.Identity.Version, r.Caps = boot, sdk.Guarded, caps
		return r
	}
	first, second, drainer := process("first", 2, "guard"), process("second", 3, "guard"), process("drainer", 1, "job")
	for name, tt := range map[string]struct {
		before, after []sdk.Report
		want          int // missing
	}{
		"no successor":            {[]sdk.Report{first}, nil, 1},
		"a successor":             {[]sdk.Report{first}, []sdk.Report{second}, 0},
		"another kind of process": {[]sdk.Report{first, drainer}, []sdk.Report{first}, 1},
	} {
		watching, restored := NewRoster(), NewRoster()
		watching.Observe(time.Unix(10, 0), tt.before)
		restored.Restore(watching.Snapshot(), true)
		for kind, r := range map[string]*Roster{"watching": watching, "restored": restored} {
			r.Observe(time.Unix(20, 0), tt.after)
			if _, missing := r.PresentAndMissing(); len(missing) != tt.want {
				t.Errorf("%s, %s roster: got %d missing processes, want %d", name, kind, len(missing), tt.want)
			}
		}
	}
}
