package mq

import (
	"errors"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestOpenAndClose(t *testing.T) {
	start, err := ParseHistory("")
	if err != nil {
		t.Fatal(err)
	}
	prepared, err := start.Prepare(sub, sub)
	if err != nil {
		t.Fatal(err)
	}
	if !prepared.IsPrepared(sub) || len(prepared.Prepared) != 1 || start.IsPrepared(sub) || prepared.Epoch != 0 {
		t.Fatalf("prepared %+v after %+v", prepared, start)
	}
	open, err := prepared.Open(NewMark(), Entry{Service: "stock", Subscription: sub, Channel: "a"})
	if err != nil {
		t.Fatal(err)
	}
	if !open.IsOpen(sub) || open.IsPrepared(sub) || open.Epoch != 1 || prepared.IsOpen(sub) {
		t.Errorf("got %+v", open)
	}
	blue := open.Stamp("a:b:17")
	if o := Owner(open, sub, blue); o.Color != sdk.Blue {
		t.Errorf("got %+v, want blue", o)
	}
	closed, err := open.Close(NewMark(), sub)
	if err != nil {
		t.Fatal(err)
	}
	if closed.IsOpen(sub) || !closed.IsPrepared(sub) || open.Entries[0].To != 0 {
		t.Errorf("got %+v after %+v", closed, open)
	}
	if o := Owner(closed, sub, blue); o.Color != sdk.Blue {
		t.Errorf("got %+v, want blue for what was sent before", o)
	}
	if o := Owner(closed, sub, closed.Stamp("a:b:17")); o != (Ownership{}) {
		t.Errorf("got %+v, want base", o)
	}
	retired, err := closed.Retire(sub)
	if err != nil || retired.IsPrepared(sub) || retired.Epoch != 2 || !closed.isOlderThan(retired) {
		t.Errorf("got %+v, %v", retired, err)
	}
	again, err := closed.Open(NewMark(), Entry{Service: "stock", Subscription: sub, Channel: "b"})
	if err != nil || !again.IsOpen(sub) || again.follows(open) != nil {
		t.Errorf("got %+v, %v", again, err)
	}
	doc, err := again.Document()
	if err != nil {
		t.Fatal(err)
	}
	if read, err := ParseHistory(doc); err != nil || !read.IsOpen(sub) || read.Epoch != 3 {
		t.Errorf("read back: %+v, %v", read, err)
	}
}

func TestOpenAndCloseRejectInvalidChanges(t *testing.T) {
	open, closed := openAndClosedHistories(t)
	entry := Entry{Service: "stock", Subscription: sub, Channel: "a"}
	nameless, other := entry, entry
	nameless.Service = ""
	other.Topic, other.Channel = "refunds", "b"
	for name, f := range map[string]func() (*History, error){
		"open twice":                func() (*History, error) { return open.Open(NewMark(), entry) },
		"the same entry twice":      func() (*History, error) { return closed.Open(NewMark(), entry, entry) },
		"without a service":         func() (*History, error) { return closed.Open(NewMark(), nameless) },
		"invalid epoch mark":        func() (*History, error) { return closed.Open("", entry) },
		"a mark twice":              func() (*History, error) { return closed.Open("aaaaaaaa", entry) },
		"nothing to open":           func() (*History, error) { return open.Open(NewMark()) },
		"one service, two channels": func() (*History, error) { return open.Open(NewMark(), other) },
		"closed already":            func() (*History, error) { return closed.Close(NewMark(), sub) },
		"retired twice":             func() (*History, error) { return closed.Retire(sub) },
		"no subscription":           func() (*History, error) { return closed.Prepare(Subscription{}) },
		"nothing to close":          func() (*History, error) { return open.Close(NewMark()) },
	} {
		if h, err := f(); h != nil || !errors.Is(err, ErrHistory) {
			t.Errorf("%s: got %+v, %v; want %v", name, h, err, ErrHistory)
		}
	}
}
