package message

import (
	"encoding/json"
	"slices"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	loadFormat     = Declare("test.load", "%s has %.1f %% of %q")
	chineseFormats = map[string]string{"test.load": "%[3]s：%[1]s %[2]s%%", "blue": "蓝组", "list": "%s；%s"}
)

func TestTranslateUsesCodesAndKeepsOtherTextInEnglish(t *testing.T) {
	blueLoad := loadFormat.New(Color(sdk.Blue), 12.34, "order")
	tests := []struct {
		name                     string
		message                  Message
		wantEnglish, wantChinese string
		wantOK                   bool
	}{
		{"nested message", blueLoad, `blue has 12.3 % of "order"`, `"order"：蓝组 12.3%`, true},
		{"argument that looks like a code", loadFormat.New("blue", 1.0, "%s"), `blue has 1.0 % of "%s"`, `"%s"：blue 1.0%`, true},
		{"code without a translation", Color(sdk.Green), "green", "green", false},
		{"plain text", Text("blue"), "blue", "blue", false},
		{"list", Join(Message{}, Color(sdk.Blue), Message{}, Text("x"), Color(sdk.Green)), "blue; x; green", "蓝组；x；green", true},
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
	for _, want := range []Message{{}, Text("<a>"), Color(sdk.Blue), undeclared.New(1), Join(loadFormat.New(Color(sdk.Green), 1.0, "<"), Text("x"))} {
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

func TestDeclaredListsFormatsWithTheirArguments(t *testing.T) {
	if got, want := Declared(), []Format{blueFormat, concatenationFormat, commaFormat, greenFormat, semicolonFormat, loadFormat}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := loadFormat.NumArgs(); got != 3 {
		t.Errorf("got %d arguments, want 3", got)
	}
}

func TestOnlyCodedEncodesTheCode(t *testing.T) {
	type document struct {
		Plain Message `json:"plain" yaml:"plain"`
		Coded Coded   `json:"coded" yaml:"coded"`
	}
	blue := Color(sdk.Blue)
	written := document{blue, blue.Coded()}
	if got, err := json.Marshal(written); err != nil || string(got) != `{"plain":"blue","coded":{"code":"blue","text":"blue"}}` {
		t.Errorf("JSON: got %s, %v", got, err)
	}
	text, err := yaml.Marshal(written)
	if err != nil || string(text) != "plain: blue\ncoded: '{\"code\":\"blue\",\"text\":\"blue\"}'\n" {
		t.Errorf("YAML: got %s, %v", text, err)
	}
	var read document
	if err := yaml.Unmarshal(text, &read); err != nil || read != (document{Text("blue"), blue.Coded()}) {
		t.Errorf("got %#v, %v, want the code only in Coded", read, err)
	}
}
