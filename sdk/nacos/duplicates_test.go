package nacos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// duplicatingServer makes a server keep a hidden copy of each document. The server compares and writes the
// hidden copy first, like Nacos 3.0 to 3.2 in the public namespace.
type duplicatingServer struct {
	mu           sync.Mutex
	hiddenCopies map[string]string
	// betweenCopies may refuse a publish that has changed the hidden copy.
	betweenCopies func(content string) error
}

func withDuplicates(srv *devstack.Server) *duplicatingServer {
	w := &duplicatingServer{hiddenCopies: map[string]string{}}
	srv.Control("ConfigPublishRequest", func(r devstack.Request) (bool, error) {
		var body struct {
			DataID, Content string
			AdditionMap     map[string]string
			CasMd5          string
		}
		if err := json.Unmarshal(r.Body, &body); err != nil {
			return false, err
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		if now, ok := w.hiddenCopies[body.DataID]; ok && body.CasMd5 != "" && body.CasMd5 != checksumOf(now) {
			return false, errors.New("cas publish fail, server md5 may have changed")
		}
		w.hiddenCopies[body.DataID] = body.Content
		if w.betweenCopies != nil {
			return false, w.betweenCopies(body.Content)
		}
		return false, nil
	})
	return w
}

func (w *duplicatingServer) set(dataID, content string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.hiddenCopies[dataID] = content
}

// The server rejects a correct comparison because its hidden copy is outdated. The publisher that
// has written the outdated version can still publish.
func TestPublishDespiteStaleDuplicateOnServer(t *testing.T) {
	tier.Processes(t)
	srv := devstack.RunT(t)
	w := withDuplicates(srv)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	old := ""
	for i := range 5 {
		next := fmt.Sprintf("version %d", i)
		if err := n.Swap(ctx, "doc", next, old); err != nil {
			t.Fatal(err)
		}
		old = next
	}
	for _, stale := range []string{"version 3", "version 1", "next"} {
		w.set("doc", stale)
		if err := n.Swap(ctx, "doc", "next", old); err != nil {
			t.Errorf("with %q in the hidden copy: %v", stale, err)
		}
		if err := n.Swap(ctx, "doc", old+".", "next"); err != nil {
			t.Errorf("after %q was in the hidden copy: %v", stale, err)
		}
		old += "."
	}

	// A document of another publisher is never replaced.
	if err := srv.Publish(sdk.Group, "doc", "of another"); err != nil {
		t.Fatal(err)
	}
	w.set("doc", "version 3")
	if err := n.Swap(ctx, "doc", "mine", old); !errors.Is(err, ErrConflict) {
		t.Errorf("over another document: %v, want %v", err, ErrConflict)
	}
	if now, _ := srv.Config(sdk.Group, "doc"); now != "of another" {
		t.Errorf("document is %q, want that of the other one", now)
	}
}

// A slow publish has written only the hidden copy, and ends just after the repair has undone that.
func TestRepairOfDuplicateOutlivesItsCaller(t *testing.T) {
	tier.Processes(t)
	srv := devstack.RunT(t)
	w := withDuplicates(srv)
	n, other := open(t, testConfig(t, srv)), open(t, testConfig(t, srv))
	ctx, giveUp := context.WithCancel(testContext(t))
	defer giveUp()
	if err := n.Swap(ctx, "doc", "old", ""); err != nil {
		t.Fatal(err)
	}
	w.set("doc", "slow")
	w.mu.Lock()
	w.betweenCopies = func(content string) error {
		if content != "old" {
			return nil
		}
		giveUp()
		return errors.Join(errors.New("cas publish fail"), srv.Publish(sdk.Group, "doc", "slow"))
	}
	w.mu.Unlock()
	if err := n.Swap(ctx, "doc", "slow", "old"); !errors.Is(err, ErrUncertain) {
		t.Fatalf("got %v, want %v", err, ErrUncertain)
	}
	eventually.True(t, "another process can replace the document", func() bool {
		return other.Swap(t.Context(), "doc", "next", "slow") == nil
	})
}
