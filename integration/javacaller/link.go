package javacaller

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"
)

// Push is a list of instances that the client has received for a watched service.
type Push struct {
	Service   string         `json:"service"`
	Group     string         `json:"group"`
	AtMs      int64          `json:"atMs"`
	Instances []PushInstance `json:"instances"`
}

// At returns the time at which the Java client received the list.
func (p Push) At() time.Time { return time.UnixMilli(p.AtMs) }

// PushInstance is an instance in the representation of the Java Nacos client.
type PushInstance struct {
	IP       string            `json:"ip"`
	Port     int               `json:"port"`
	Weight   float64           `json:"weight"`
	Enabled  bool              `json:"enabled"`
	Healthy  bool              `json:"healthy"`
	Metadata map[string]string `json:"metadata"`
}

type wireCount struct {
	N       int   `json:"n"`
	FirstMs int64 `json:"firstMs"`
	LastMs  int64 `json:"lastMs"`
}

// message is one line of output of the Java process: an answer, or a push without an ID.
type message struct {
	ID      int                  `json:"id"`
	OK      bool                 `json:"ok"`
	Error   string               `json:"error"`
	Replies map[string]wireCount `json:"replies"`
	Errors  map[string]wireCount `json:"errors"`
	Push    *Push                `json:"push"`
}

// link implements the line protocol with the Java process.
type link struct {
	in, out *os.File // the ends of the pipes in this process
	answers chan message
	ended   chan struct{} // closed when the reader has ended

	turn   sync.Mutex // allows one command at a time
	lastID int

	mu     sync.Mutex
	pushes []Push
}

// childEnds contains the ends of the pipes in the Java process.
type childEnds struct{ stdin, stdout *os.File }

func (e childEnds) close() {
	_ = e.stdin.Close()
	_ = e.stdout.Close()
}

func newLink() (*link, childEnds, error) {
	childIn, in, err := os.Pipe()
	if err != nil {
		return nil, childEnds{}, err
	}
	out, childOut, err := os.Pipe()
	if err != nil {
		_, _ = childIn.Close(), in.Close()
		return nil, childEnds{}, err
	}
	l := &link{in: in, out: out, answers: make(chan message, 16), ended: make(chan struct{})}
	go l.read()
	return l, childEnds{childIn, childOut}, nil
}

func (l *link) read() {
	defer close(l.ended)
	defer l.out.Close()
	lines := bufio.NewScanner(l.out)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var m message
		if err := json.Unmarshal(lines.Bytes(), &m); err != nil {
			m = message{ID: -1, Error: fmt.Sprintf("unreadable line %q: %v", lines.Text(), err)}
		}
		if m.Push != nil {
			l.mu.Lock()
			l.pushes = append(l.pushes, *m.Push)
			l.mu.Unlock()
			continue
		}
		select {
		case l.answers <- m:
		default: // commands are sent one at a time, so there cannot be that many answers
		}
	}
}

func (l *link) pushesOf(service, group string) []Push {
	l.mu.Lock()
	defer l.mu.Unlock()
	var out []Push
	for _, p := range l.pushes {
		if p.Service == service && p.Group == group {
			out = append(out, p)
		}
	}
	return slices.Clip(out)
}

// command sends one line and waits for its answer.
func (l *link) command(ctx context.Context, died <-chan struct{}, text string) (message, error) {
	l.turn.Lock()
	defer l.turn.Unlock()
	l.lastID++
	if _, err := fmt.Fprintf(l.in, "%d %s\n", l.lastID, text); err != nil {
		return message{}, fmt.Errorf("%q: %w", text, err)
	}
	m, err := l.answer(ctx, l.lastID, died)
	if err != nil {
		return message{}, fmt.Errorf("%q: %w", text, err)
	}
	return m, nil
}

// answer waits for the answer with the given ID. It ignores late answers to earlier commands.
func (l *link) answer(ctx context.Context, id int, died <-chan struct{}) (message, error) {
	for {
		select {
		case m := <-l.answers:
			switch {
			case m.ID >= 0 && m.ID < id:
				continue
			case !m.OK:
				return message{}, errors.New(m.Error)
			}
			return m, nil
		case <-died:
			return message{}, errors.New("the Java process has ended")
		case <-ctx.Done():
			return message{}, context.Cause(ctx)
		}
	}
}

// hangUp closes the standard input of the Java process, which ends the process.
func (l *link) hangUp() { _ = l.in.Close() }

// wait waits until the reader has ended.
func (l *link) wait() { <-l.ended }
