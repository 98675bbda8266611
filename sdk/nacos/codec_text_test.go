package nacos

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// drawMessages returns a list in which some texts have a code.
func drawMessages(t *rapid.T, label string) (list []message.Message) {
	for i, text := range drawList(t, label) {
		m := message.Text(text)
		if i%4 == 1 {
			m = wiretext.NoInstance.New(text)
		}
		list = append(list, m)
	}
	return list
}

func sendReport(t *testing.T, r sdk.Report) sdk.Report {
	t.Helper()
	r.Identity = sdk.Identity{Service: "order", Boot: "b"}
	parts, err := encodeParts(&r)
	if err == nil {
		r, err = decodeParts(parts)
	}
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestCodesStandNextToTheTextsThat0100Reads(t *testing.T) {
	_, err := sdk.ParseChannel("apiVersion: x")
	problems := []message.Message{sdk.Problem{Channel: "shop", Err: err}.Message()}
	blockers := []sdk.Blocker{message.Text("custom"), wiretext.StillListed.New("stock/blue"), wiretext.RegistryPending.New()}
	r := sdk.Report{Problems: problems, Channels: []sdk.ChannelReport{{Blind: blockers}}}
	if got := sendReport(t, r); !slices.Equal(got.Problems, problems) || !slices.Equal(got.Channels[0].Blind, blockers) {
		t.Errorf("got %#v and %#v, want the messages that were sent", got.Problems, got.Channels[0].Blind)
	}
	var earlier struct {
		Problems []string `json:"pr"`
		Channels []struct {
			Blind []string `json:"b"`
		} `json:"ch"`
	}
	text, err := marshal(&r)
	if err == nil {
		err = json.Unmarshal([]byte(text), &earlier)
	}
	if err != nil || !slices.Equal(earlier.Problems, message.Strings(problems)) || !slices.Equal(earlier.Channels[0].Blind, message.Strings(blockers)) {
		t.Errorf("0.10.0 reads %+v and %v from %s", earlier, err, text)
	}
}

func TestShortenedTextHasNoCode(t *testing.T) {
	long, short := wiretext.JobPending.New(strings.Repeat("x", maxEntryBytes)), wiretext.JobPending.New("x")
	if got := sendReport(t, sdk.Report{Problems: []message.Message{long, short}}).Problems; got[0].Code() != "" || got[1] != short {
		t.Errorf("got the codes %q and %q, want one for the second text only", got[0].Code(), got[1].Code())
	}
}

func TestCodesOfAListHaveALimit(t *testing.T) {
	nested := message.Text(strings.Repeat("x", maxTextBytes))
	for len(nested.String()) < maxEntryBytes/2 {
		nested = message.About.New("field", nested)
	}
	short := wiretext.RegistryPending.New()
	got := sendReport(t, sdk.Report{Problems: []message.Message{nested, short}}).Problems
	if want := []message.Message{message.Text(nested.String()), short}; !slices.Equal(got, want) {
		t.Errorf("got the codes %q and %q, want one for the second text only", got[0].Code(), got[1].Code())
	}
}

func TestCodesNeverMakeAReportTooLong(t *testing.T) {
	var r sdk.Report
	for range 40 {
		var c sdk.ChannelReport
		for i := range maxListEntries {
			c.Blind = append(c.Blind, wiretext.NoInstance.New(fmt.Sprint(strings.Repeat("x", 120), i, "/blue")))
		}
		r.Channels = append(r.Channels, c)
	}
	got, sent := sendReport(t, r).Channels[0].Blind[0], r.Channels[0].Blind[0]
	if got != message.Text(sent.String()) || !wiretext.NoInstance.Is(sent) {
		t.Errorf("got %q with the code %q, want only the text, and an unchanged original", got, got.Code())
	}
}
