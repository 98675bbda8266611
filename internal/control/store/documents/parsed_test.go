package documents

import "testing"

func TestParseRecordParsesEachTextOnce(t *testing.T) {
	c := Client{State: &SharedState{}}
	first, _ := c.ParseRecord("a")
	if again, err := c.ParseRecord("a"); again != first || err != nil {
		t.Errorf("got another tree for the same text, and the error %v", err)
	}
	if other, err := c.ParseRecord("b"); err != nil || other.Content[0].Value != "b" {
		t.Errorf("got %v, %v, want the tree of the new text", other, err)
	}
	if _, err := c.ParseRecord("[c"); err == nil {
		t.Error("got no error for a damaged text")
	}
}
