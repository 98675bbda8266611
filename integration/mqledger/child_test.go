package mqledger_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// childConfigEnv makes this binary run as a subscriber. Its value is a childConfig.
const childConfigEnv = "BLUEGREEN_LEDGER_NODE"

type childConfig struct {
	Color     sdk.Color
	Names     string
	Late      time.Duration // delay with which it learns of a consumer group migration
	Documents map[string]string
}

// childCommand and childResponse are the lines between parent and child. A command contains a
// document, or asks whether the child is ready. A response contains a handled message, a report of
// the process, or the reply to a command.
type childCommand struct {
	ID              int
	DataID, Content string
	Position        documentVersion
}

type childResponse struct {
	ID      int
	Err     string
	Handled *handledMessage
	Report  *sdk.Report
}

// responseWriter sends an answer to the parent. It is also the reporter of the child.
type responseWriter func(childResponse)

var _ sdk.Reporter = responseWriter(nil)

// Report implements [sdk.Reporter].
func (t responseWriter) Report(_ context.Context, r sdk.Report) error {
	t(childResponse{Report: &r})
	return nil
}

// Close implements [sdk.Reporter]. It has no effect, because the parent detects the end of the
// process.
func (responseWriter) Close(context.Context) error { return nil }

// childMain runs a subscriber until standard input is closed, and then exits, if the process was
// started as one.
func childMain() {
	raw := os.Getenv(childConfigEnv)
	if raw == "" {
		return
	}
	if err := runChild(raw); err != nil {
		fmt.Fprintln(os.Stderr, "node:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func runChild(raw string) error {
	var cfg childConfig
	if err := json.Unmarshal([]byte(raw), &cfg); err != nil {
		return err
	}
	source, err := sdk.NewMemorySource()
	if err != nil {
		return err
	}
	for id, doc := range cfg.Documents {
		source.Put(id, doc)
	}
	var mu sync.Mutex
	out := json.NewEncoder(os.Stdout)
	say := responseWriter(func(a childResponse) {
		mu.Lock()
		defer mu.Unlock()
		_ = out.Encode(a) // a single write, so that a crash cannot truncate it
	})
	s, err := startSubscriber(cfg.Color, cfg.Names, source, say, func(h handledMessage) { say(childResponse{Handled: &h}) })
	if err != nil {
		return err
	}
	for in := json.NewDecoder(os.Stdin); ; {
		var c childCommand
		if err := in.Decode(&c); err != nil {
			return s.stop()
		}
		if c.ID == 0 {
			if c.DataID == catalog.Migrations {
				<-time.NewTimer(cfg.Late).C
			}
			source.Put(c.DataID, c.Content)
			continue
		}
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
			defer cancel()
			a := childResponse{ID: c.ID}
			if err := s.awaitReady(ctx, c.Position); err != nil {
				a.Err = err.Error()
			}
			say(a)
		}()
	}
}

// childProcess is a subscriber in a separate process.
type childProcess struct {
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	exited chan struct{} // closed when the process has ended and all its answers have been read

	mu               sync.Mutex
	lastCommandID    int
	pendingResponses map[int]chan childResponse
}

var _ subscriberNode = (*childProcess)(nil)

// startChild starts a process. Its reports go to reports.
func startChild(cfg childConfig, reports *store.Memory, handled func(handledMessage)) (*childProcess, error) {
	raw, err := json.Marshal(cfg)
	if err != nil {
		return nil, err
	}
	exe, err := os.Executable()
	if err != nil {
		return nil, err
	}
	c := &childProcess{cmd: exec.Command(exe), exited: make(chan struct{}), pendingResponses: map[int]chan childResponse{}}
	c.cmd.Env = append(os.Environ(), childConfigEnv+"="+string(raw))
	c.cmd.Stderr = os.Stderr
	if c.stdin, err = c.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := c.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := c.cmd.Start(); err != nil {
		return nil, err
	}
	go c.readResponses(out, reports, handled)
	return c, nil
}

// readResponses processes the answers of the child until it ends.
func (c *childProcess) readResponses(out io.Reader, reports *store.Memory, handled func(handledMessage)) {
	defer close(c.exited)
	boot := ""
	for in := json.NewDecoder(out); ; {
		var a childResponse
		if err := in.Decode(&a); err != nil {
			_ = c.cmd.Wait()
			reports.RemoveAgent(boot)
			return
		}
		if a.Handled != nil {
			handled(*a.Handled)
			continue
		}
		if a.Report != nil {
			boot = a.Report.Identity.Boot
			reports.PutAgent(*a.Report)
			continue
		}
		c.mu.Lock()
		c.pendingResponses[a.ID] <- a
		c.mu.Unlock()
	}
}

// sendDocument sends a document. Errors are ignored, because a child that has ended needs no documents.
func (c *childProcess) sendDocument(dataID, content string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = json.NewEncoder(c.stdin).Encode(childCommand{DataID: dataID, Content: content})
}

func (c *childProcess) awaitReady(ctx context.Context, p documentVersion) error {
	c.mu.Lock()
	c.lastCommandID++
	heard := make(chan childResponse, 1)
	c.pendingResponses[c.lastCommandID] = heard
	err := json.NewEncoder(c.stdin).Encode(childCommand{ID: c.lastCommandID, Position: p})
	c.mu.Unlock()
	if err != nil {
		return err
	}
	select {
	case a := <-heard:
		if a.Err != "" {
			return errors.New(a.Err)
		}
		return nil
	case <-c.exited:
		return errors.New("the process has ended")
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// kill kills the process, like a crash.
func (c *childProcess) kill() {
	_ = c.cmd.Process.Signal(syscall.SIGKILL)
	<-c.exited
}

func (c *childProcess) stop() error {
	_ = c.stdin.Close()
	limit := time.NewTimer(eventually.Limit)
	defer limit.Stop()
	select {
	case <-c.exited:
	case <-limit.C:
		c.kill()
		return errors.New("the process does not end")
	}
	if code := c.cmd.ProcessState.ExitCode(); code != 0 {
		return fmt.Errorf("the process ended with %d", code)
	}
	return nil
}
