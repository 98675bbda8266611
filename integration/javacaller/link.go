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

// outputMessage is one line of output of the Java process: an answer, or a push without an ID.
type outputMessage struct {
	ID      int                  `json:"id"`
	OK      bool                 `json:"ok"`
	Error   string               `json:"error"`
	Replies map[string]wireCount `json:"replies"`
	Errors  map[string]wireCount `json:"errors"`
	Push    *Push                `json:"push"`
}

// processPipes implements the line protocol with the Java process.
type processPipes struct {
	stdin, stdout *os.File // the ends of the pipes in this process
	responses     chan outputMessage
	readerDone    chan struct{} // closed when the reader has ended

	commandMu     sync.Mutex // allows one command at a time
	lastCommandID int

	mu     sync.Mutex
	pushes []Push
}

// childPipeEnds contains the ends of the pipes in the Java process.
type childPipeEnds struct{ stdin, stdout *os.File }

func (e childPipeEnds) close() {
	_ = e.stdin.Close()
	_ = e.stdout.Close()
}

func newProcessPipes() (*processPipes, childPipeEnds, error) {
	childIn, in, err := os.Pipe()
	if err != nil {
		return nil, childPipeEnds{}, err
	}
	out, childOut, err := os.Pipe()
	if err != nil {
		_, _ = childIn.Close(), in.Close()
		return nil, childPipeEnds{}, err
	}
	l := &processPipes{stdin: in, stdout: out, responses: make(chan outputMessage, 16), readerDone: make(chan struct{})}
	go l.readLoop()
	return l, childPipeEnds{childIn, childOut}, nil
}

func (l *processPipes) readLoop() {
	defer close(l.readerDone)
	defer l.stdout.Close()
	lines := bufio.NewScanner(l.stdout)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var m outputMessage
		if err := json.Unmarshal(lines.Bytes(), &m); err != nil {
			m = outputMessage{ID: -1, Error: fmt.Sprintf("failed to parse output line %q: %v", lines.Text(), err)}
		}
		if m.Push != nil {
			l.mu.Lock()
			l.pushes = append(l.pushes, *m.Push)
			l.mu.Unlock()
			continue
		}
		select {
		case l.responses <- m:
		default: // commands are sent one at a time, so there cannot be that many answers
		}
	}
}

func (l *processPipes) pushesForService(service, group string) []Push {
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

// sendCommand sends one line and waits for its answer.
func (l *processPipes) sendCommand(ctx context.Context, died <-chan struct{}, text string) (outputMessage, error) {
	l.commandMu.Lock()
	defer l.commandMu.Unlock()
	l.lastCommandID++
	if _, err := fmt.Fprintf(l.stdin, "%d %s\n", l.lastCommandID, text); err != nil {
		return outputMessage{}, fmt.Errorf("%q: %w", text, err)
	}
	m, err := l.awaitResponse(ctx, l.lastCommandID, died)
	if err != nil {
		return outputMessage{}, fmt.Errorf("%q: %w", text, err)
	}
	return m, nil
}

// awaitResponse waits for the answer with the given ID. It ignores late answers to earlier commands.
func (l *processPipes) awaitResponse(ctx context.Context, id int, died <-chan struct{}) (outputMessage, error) {
	for {
		select {
		case m := <-l.responses:
			switch {
			case m.ID >= 0 && m.ID < id:
				continue
			case !m.OK:
				return outputMessage{}, errors.New(m.Error)
			}
			return m, nil
		case <-died:
			return outputMessage{}, errors.New("the Java process has exited")
		case <-ctx.Done():
			return outputMessage{}, context.Cause(ctx)
		}
	}
}

// closeStdin closes the standard input of the Java process, which ends the process.
func (l *processPipes) closeStdin() { _ = l.stdin.Close() }

// awaitReaderDone waits until the reader has ended.
func (l *processPipes) awaitReaderDone() { <-l.readerDone }
