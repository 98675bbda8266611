package recovery

import (
	"encoding/json"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/kept"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const channelID, releaseID = catalog.Channel + "shop", "bluegreen.release.shop"

func channel(t *testing.T, revision int64) map[string]string {
	t.Helper()
	ch := &sdk.Channel{APIVersion: sdk.APIVersion, Name: "shop", Revision: revision, State: sdk.Active, Services: []string{"order"}, Share: sdk.Both(1), Stage: sdk.Both(sdk.Full)}
	text, err := ch.Document()
	if err != nil {
		t.Fatal(err)
	}
	return map[string]string{channelID: text}
}

// The backup has the channel at revision 5, and its release.
func TestDecideRestoresOnlyCurrentDocuments(t *testing.T) {
	following := func(revision int64, copies map[string]string) Evidence {
		return Evidence{Revisions: map[string]int64{channelID: revision}, DocumentCopies: copies, HasReports: true}
	}
	for name, tt := range map[string]struct {
		in               Input
		channel, release Action
	}{
		"current":                  {Input{Evidence: following(5, channel(t, 5))}, ActionFromBackup, ActionFromBackup},
		"a process has a copy":     {Input{Evidence: following(9, channel(t, 9))}, ActionFromProcesses, ActionSkipped},
		"the copy is outdated too": {Input{Evidence: following(9, channel(t, 7))}, ActionOutdated, ActionSkipped},
		"no copy":                  {Input{Evidence: following(9, nil)}, ActionOutdated, ActionSkipped},
		"forced":                   {Input{Evidence: following(9, nil), IsForced: true}, ActionFromBackup, ActionFromBackup},
		"no process":               {Input{}, ActionUnchecked, ActionSkipped},
		"stored is newer":          {Input{StoredDocuments: channel(t, 6)}, ActionKept, ActionSkipped},
		"stored is the same":       {Input{StoredDocuments: channel(t, 5)}, ActionKept, ActionFromBackup},
		"stored is older":          {Input{StoredDocuments: channel(t, 4), Evidence: following(5, nil)}, ActionFromBackup, ActionFromBackup},
	} {
		tt.in.Backup = channel(t, 5)
		tt.in.Backup[releaseID] = "revision: 3\n"
		got := Decide(tt.in)
		if got[0].Action != tt.channel || got[1].Action != tt.release {
			t.Errorf("%s: got %q and %q, want %q and %q", name, got[0].Action, got[1].Action, tt.channel, tt.release)
		}
		for _, d := range got {
			if isWritten := d.Action == ActionFromBackup || d.Action == ActionFromProcesses; isWritten != (d.Text != "") {
				t.Errorf("%s: %s is %q with text %q", name, d.ID, d.Action, d.Text)
			}
		}
	}
}

func TestCollectTakesOnlyValidRules(t *testing.T) {
	var docs kept.Documents
	docs.SetLost(channelID, true, 5, channel(t, 5)[channelID])
	docs.SetLost(catalog.Channel+"other", true, 5, channel(t, 5)[channelID])
	docs.SetLost(releaseID, true, 3, "revision: 3\n")
	report := sdk.Report{Sections: map[string][]json.RawMessage{}}
	for _, c := range docs.LostCopies() {
		data, _ := json.Marshal(c)
		report.Sections[kept.Section] = append(report.Sections[kept.Section], data)
	}
	if got := CollectEvidence([]sdk.Report{report}).DocumentCopies; len(got) != 1 || got[channelID] == "" {
		t.Errorf("got %v, want only the channel shop", got)
	}
}

func TestRecordOfAReleaseOutlivesSettingsButNotTheNextRelease(t *testing.T) {
	idle := func(revision int64, last sdk.Release) map[string]string {
		ch, err := sdk.ParseChannel(channel(t, revision)[channelID])
		if err != nil {
			t.Fatal(err)
		}
		ch.State, ch.Release = sdk.Idle, last
		text, err := ch.Document()
		if err != nil {
			t.Fatal(err)
		}
		return map[string]string{channelID: text}
	}
	for name, tt := range map[string]struct {
		last sdk.Release
		want Action
	}{
		"a setting":           {sdk.Release{ID: "r1", Fence: 7}, ActionFromBackup},
		"another release":     {sdk.Release{ID: "r2"}, ActionSkipped},
		"the same name again": {sdk.Release{ID: "r1", Fence: 20}, ActionSkipped},
	} {
		backup := idle(5, sdk.Release{ID: "r1", Fence: 7})
		backup[releaseID], backup["bluegreen.certificate.shop.blue"] = "revision: 8\n", "revision: 4\n"
		got := Decide(Input{Backup: backup, DocumentCopies: idle(9, tt.last), HasReports: true})
		if got[0].Action != ActionSkipped || got[2].Action != tt.want {
			t.Errorf("%s: got the certificate %s and the record %s, want skipped and %s", name, got[0].Action, got[2].Action, tt.want)
		}
	}
}

func TestFollowedChannelWithoutAnyTextIsRefused(t *testing.T) {
	got := Decide(Input{Revisions: map[string]int64{channelID: 2}, HasReports: true})
	if len(got) != 1 || !got[0].Action.IsRefusal() {
		t.Errorf("got %v, want a refusal of the channel", got)
	}
}
