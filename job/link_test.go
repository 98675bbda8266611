package job

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

var errDisconnected = errors.New("no connection")

// fakeCoordinator is an in-memory coordinator that keeps all versions of its documents.
type fakeCoordinator struct {
	Memory

	inFlight sync.WaitGroup // requests whose callers may have given up

	mu       sync.Mutex
	versions map[string][]documentVersion // by document

	// Faults for tests that must fail.
	skipsCompareAndSet bool // publishes overwrite without comparing
	dropsTriggerTime   bool // claims are read without their trigger time
	dropsLane          bool // members are listed without their lane
}

// documentVersion is the content of a document from a time on.
type documentVersion struct {
	writtenAt time.Time
	text      string
}

var triggerLinePattern = regexp.MustCompile(`(?m)^fire: .*\n`)

// visibleContent returns a document as readers see it.
func (s *fakeCoordinator) visibleContent(text string) string {
	if s.dropsTriggerTime {
		return triggerLinePattern.ReplaceAllString(text, "")
	}
	return text
}

// Load implements [sdk.Source].
func (s *fakeCoordinator) Load(_ context.Context, id string) (string, error) {
	return s.loadPastVersion(id, 0), nil
}

// loadPastVersion returns a document as it was some time ago.
func (s *fakeCoordinator) loadPastVersion(id string, ago time.Duration) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, v := range slices.Backward(s.versions[id]) {
		if time.Since(v.writtenAt) >= ago {
			return s.visibleContent(v.text)
		}
	}
	return ""
}

// Publish implements [Coordinator]. As with Nacos, it creates a deleted document again, whatever
// the value of old.
func (s *fakeCoordinator) Publish(ctx context.Context, id, content, old string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	now, _ := s.Memory.Load(ctx, id)
	if s.skipsCompareAndSet || now == "" || old == s.visibleContent(now) {
		old = now
	}
	err := s.Memory.Publish(ctx, id, content, old)
	if err == nil && content != now {
		setEntry(&s.versions, id, append(s.versions[id], documentVersion{time.Now(), content}))
	}
	return err
}

// remove deletes a document.
func (s *fakeCoordinator) remove(id string) {
	s.mu.Lock()
	s.Memory.mu.Lock()
	delete(s.docs, id)
	setEntry(&s.versions, id, append(s.versions[id], documentVersion{time.Now(), ""}))
	calls := slices.Collect(maps.Values(s.watchers[id]))
	s.Memory.mu.Unlock()
	s.mu.Unlock()
	for _, call := range calls {
		call("")
	}
}

// faultyConn is the connection of one process to the server. As with nacos-sdk-go, a publish may still
// take effect after its caller has given up.
type faultyConn struct {
	*fakeCoordinator

	mu                  sync.Mutex
	isDisconnected      bool
	delay               time.Duration        // maximum delay of a request
	lossRate            float64              // fraction of publishes without an answer: they take effect, take effect later, or fail
	readLag             time.Duration        // maximum age of the content that Load returns
	lastSync            map[string]time.Time // last conflict or push of a document; Load returns no older content
	writeCount          int
	missedNotifications map[string]func(string) // callbacks for documents that changed while the link was down

	memberListName string
	member         *Member
	leave          func(context.Context) error // nil if the process is not on the list
}

// responseTimeout is how long a request waits for an answer. maxLateWriteDelay is the maximum delay with which
// it may still take effect afterwards.
const (
	responseTimeout   = 3 * time.Second
	maxLateWriteDelay = 20 * time.Second
)

func (l *faultyConn) setDisconnected(off bool) {
	l.mu.Lock()
	l.isDisconnected = off
	var missed map[string]func(string)
	if !off {
		missed, l.missedNotifications = l.missedNotifications, nil
	}
	l.mu.Unlock()
	for id, changed := range missed {
		changed(l.loadPastVersion(id, 0))
	}
}

func (l *faultyConn) isDown() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.isDisconnected
}

// setMaxDelay sets the maximum delay of a request.
func (l *faultyConn) setMaxDelay(most time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.delay = most
}

// setLossRate sets the fraction of publishes that get no answer.
func (l *faultyConn) setLossRate(share float64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lossRate = share
}

// simulateNetwork simulates the way of a request to the server. It returns an error if the link is down.
func (l *faultyConn) simulateNetwork(ctx context.Context) error {
	l.mu.Lock()
	delay, calm := l.delay, l.delay == 0 && !l.isDisconnected
	l.mu.Unlock()
	if calm && ctx.Err() == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	if delay > 0 {
		pause.For(ctx, 1+rand.N(delay))
	}
	if l.isDown() {
		<-ctx.Done()
	}
	if ctx.Err() != nil {
		return fmt.Errorf("%w: %w", errDisconnected, ctx.Err())
	}
	return nil
}

func (l *faultyConn) Load(ctx context.Context, id string) (string, error) {
	if err := l.simulateNetwork(ctx); err != nil {
		return "", err
	}
	l.mu.Lock()
	ago := rand.N(l.readLag + 1)
	if met, ok := l.lastSync[id]; ok {
		ago = min(ago, time.Since(met))
	}
	l.mu.Unlock()
	return l.loadPastVersion(id, ago), nil
}

func (l *faultyConn) Publish(ctx context.Context, id, content, old string) error {
	l.mu.Lock()
	calm := l.delay == 0 && !l.isDisconnected && l.lossRate == 0
	l.mu.Unlock()
	if calm && ctx.Err() == nil {
		return l.publish(id, content, old)
	}
	done := make(chan error, 1)
	l.inFlight.Go(func() { done <- l.publish(id, content, old) })
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", errDisconnected, ctx.Err())
	}
}

func (l *faultyConn) publish(id, content, old string) error {
	ctx := context.Background()
	if err := l.simulateNetwork(ctx); err != nil {
		return err
	}
	l.mu.Lock()
	lost := rand.Float64() < l.lossRate
	l.mu.Unlock()
	if lost {
		switch rand.N(3) {
		case 0:
			_ = l.fakeCoordinator.Publish(ctx, id, content, old)
		case 1:
			l.inFlight.Go(func() {
				pause.For(ctx, 1+rand.N(maxLateWriteDelay))
				_ = l.fakeCoordinator.Publish(ctx, id, content, old)
			})
		}
		pause.For(ctx, []time.Duration{1, responseTimeout}[rand.N(2)])
		return errDisconnected
	}
	err := l.fakeCoordinator.Publish(ctx, id, content, old)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		setEntry(&l.lastSync, id, time.Now())
	} else {
		l.writeCount++
	}
	return err
}

// Watch implements [sdk.Source]. While the link is down, changes are delivered later.
func (l *faultyConn) Watch(id string, changed func(string)) (func(), error) {
	return l.fakeCoordinator.Watch(id, func(text string) {
		l.mu.Lock()
		setEntry(&l.lastSync, id, time.Now())
		off := l.isDisconnected
		if off {
			setEntry(&l.missedNotifications, id, changed)
		}
		l.mu.Unlock()
		if !off {
			changed(text)
		}
	})
}

func (l *faultyConn) Join(ctx context.Context, list string, m Member) (func(context.Context) error, error) {
	if err := l.simulateNetwork(ctx); err != nil {
		return nil, err
	}
	l.mu.Lock()
	l.memberListName, l.member = list, &m
	l.mu.Unlock()
	l.restoreToMemberList()
	return func(ctx context.Context) error {
		if err := l.simulateNetwork(ctx); err != nil {
			return err
		}
		l.mu.Lock()
		l.member = nil
		l.mu.Unlock()
		l.removeFromMemberList()
		return nil
	}, nil
}

func (l *faultyConn) isListed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.leave != nil
}

// removeFromMemberList removes the process from the member list, as the server does when it has lost contact.
func (l *faultyConn) removeFromMemberList() {
	l.mu.Lock()
	leave := l.leave
	l.leave = nil
	l.mu.Unlock()
	if leave != nil {
		_ = leave(context.Background())
	}
}

// restoreToMemberList adds the process to the member list again, unless it has left.
func (l *faultyConn) restoreToMemberList() {
	l.mu.Lock()
	m, there := l.member, l.leave != nil
	l.mu.Unlock()
	if m != nil && !there {
		leave, _ := l.fakeCoordinator.Join(context.Background(), l.memberListName, *m)
		l.mu.Lock()
		l.leave = leave
		l.mu.Unlock()
	}
}

func (l *faultyConn) Members(ctx context.Context, list string) ([]Member, error) {
	if err := l.simulateNetwork(ctx); err != nil {
		return nil, err
	}
	members, err := l.fakeCoordinator.Members(ctx, list)
	for i := range members {
		if l.dropsLane {
			members[i].Lane = ""
		}
	}
	return members, err
}

// WatchMembers implements [Coordinator]. While the link is down, changes are dropped.
func (l *faultyConn) WatchMembers(list string, changed func()) (func(), error) {
	return l.fakeCoordinator.WatchMembers(list, func() {
		if !l.isDown() {
			changed()
		}
	})
}
