package sdk

import (
	"errors"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

func TestMemorySource(t *testing.T) {
	s, err := NewMemorySource(channel(withRevision(4)), channel(withName("other", "mail")))
	if err != nil {
		t.Fatal(err)
	}
	text, err := s.Load(t.Context(), catalog.Index)
	if err != nil {
		t.Fatal(err)
	}
	if ix, err := ParseIndexStrict(text); err != nil || ix.Channels["shop"] != 4 || ix.Channels["other"] != 1 {
		t.Errorf("index %+v, %v", ix, err)
	}
	var got []string
	stop, err := s.Watch("x", func(content string) { got = append(got, content) })
	if err != nil {
		t.Fatal(err)
	}
	s.Put("x", "1")
	s.Put("y", "2")
	s.Put("x", "")
	stop()
	s.Put("x", "3")
	if len(got) != 2 || got[0] != "1" || got[1] != "" {
		t.Errorf("watched %q, want 1 and the deletion", got)
	}
	s.SetError(errDown)
	if _, err := s.Load(t.Context(), "x"); !errors.Is(err, errDown) {
		t.Errorf("Load = %v, want %v", err, errDown)
	}
}
