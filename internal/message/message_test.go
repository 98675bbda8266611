package message

import (
	"encoding/json"
	"slices"
	"testing"
)

var (
	loadFormat     = Declare("test.load", "%s has %.1f %% of %q")
	chineseFormats = map[string]string{"test.load": "%[3]s：%[1]s %[2]s%%", "blue": "蓝组", "list": "%s；%s"}
)

func TestTranslateUsesCodesAndKeepsOtherTextInEnglish(t *testing.T) {
	blueLoad := loadFormat.New(Color(Text("blue")), 12.34, "order")
	tests := []struct {
		name                     string
		message                  Message
		wantEnglish, wantChinese string
		wantOK                   bool
	}{
		{"nested message", blueLoad, `blue has 12.3 % of "order"`, `"order"：蓝组 12.3%`, true},
		{"argument that looks like a code", loadFormat.New("blue", 1.0, "%s"), `blue has 1.0 % of "%s"`, `"%s"：blue 1.0%`, true},
		{"code without a translation", Color(Text("green")), "green", "green", false},
		{"plain text", Text("blue"), "blue", "blue", false},
		{"list", Join(Message{}, Color(Text("blue")), Message{}, Text("x"), Color(Text("green"))), "blue; x; green", "蓝组；x；green", true},
		{"empty list", Join(), "", "", false},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if got := tt.message.String(); got != tt.wantEnglish {
				t.Errorf("English: got %q, want %q", got, tt.wantEnglish)
			}
			if got, ok := tt.message.Translate(chineseFormats); got != tt.wantChinese || ok != tt.wantOK {
				t.Errorf("Chinese: got %q, %v, want %q, %v", got, ok, tt.wantChinese, tt.wantOK)
			}
		})
	}
}

func TestCodedIsEqualAfterJSONRoundTrip(t *testing.T) {
	undeclared := Format{"test.newer", "from a newer release: %d"}
	for _, want := range []Message{{}, Text("<a>"), Color(Text("blue")), undeclared.New(1), Join(loadFormat.New(Color(Text("green")), 1.0, "<"), Text("x"))} {
		data, err := json.Marshal(want.Coded())
		if err != nil {
			t.Fatal(err)
		}
		var got Message
		if err := json.Unmarshal(data, &got); err != nil || got != want {
			t.Errorf("%s: got %#v, %v, want %#v", data, got, err, want)
		}
	}
}

func TestSplitSeparatesVerbsFromFixedTexts(t *testing.T) {
	verbs, fixed := loadFormat.Split()
	if !slices.Equal(verbs, []string{"%s", "%.1f", "%q"}) || !slices.Equal(fixed, []string{"", " has ", " % of ", ""}) {
		t.Errorf("got the verbs %q between %q", verbs, fixed)
	}
}
