package message

import (
	"encoding/json"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestOnlyCodedEncodesTheCode(t *testing.T) {
	type document struct {
		Plain Message `json:"plain" yaml:"plain"`
		Coded Coded   `json:"coded" yaml:"coded"`
	}
	const coded = `{"code":"blue","text":"blue"}`
	blue := blueFormat.New()
	written := document{blue, blue.Coded()}
	if got, err := json.Marshal(written); err != nil || string(got) != `{"plain":"blue","coded":`+coded+`}` {
		t.Errorf("JSON: got %s, %v", got, err)
	}
	text, err := yaml.Marshal(written)
	if err != nil || string(text) != "plain: blue\ncoded: '"+coded+"'\n" {
		t.Errorf("YAML: got %s, %v", text, err)
	}
	var read document
	if err := yaml.Unmarshal(text, &read); err != nil || read != (document{Text("blue"), blue.Coded()}) {
		t.Errorf("got %#v, %v, want the code only in Coded", read, err)
	}
}

func TestCodedArgumentKeepsItsCode(t *testing.T) {
	blue := blueFormat.New()
	if got, want := loadFormat.New(blue.Coded(), 1.0, "a"), loadFormat.New(blue, 1.0, "a"); got != want {
		t.Errorf("got %#v, want %#v", got, want)
	}
}
