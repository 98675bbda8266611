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

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// envNode makes this binary run as a subscriber. Its value is a childConfig.
const envNode = "BLUEGREEN_LEDGER_NODE"

type childConfig struct {
	Color     sdk.Color
	Names     string
	Late      time.Duration // delay with which it learns of a consumer group migration
	Documents map[string]string
}

// command and answer are the lines between parent and child. A command contains a document, or asks
// whether the child is ready. An answer contains a handled message, a report of the process, or the
// reply to a command.
type command struct {
	ID              int
	DataID, Content string
	Position        position
}

type answer struct {
	ID      int
	Err     string
	Handled *handling
	Report  *sdk.Report
}

// tell sends an answer to the parent. It is also the reporter of the child.
type tell func(answer)

var _ sdk.Reporter = tell(nil)

// Report implements [sdk.Reporter].
func (t tell) Report(_ context.Context, r sdk.Report) error {
	t(answer{Report: &r})
	return nil
}

// Close implements [sdk.Reporter]. It has no effect, because the parent detects the end of the
// process.
func (tell) Close(context.Context) error { return nil }

// childMain runs a subscriber until standard input is closed, and then exits, if the process was
// started as one.
func childMain() {
	raw := os.Getenv(envNode)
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
	say := tell(func(a answer) {
		mu.Lock()
		defer mu.Unlock()
		_ = out.Encode(a) // a single write, so that a crash cannot truncate it
	})
	s, err := startSubscriber(cfg.Color, cfg.Names, source, say, func(h handling) { say(answer{Handled: &h}) })
	if err != nil {
		return err
	}
	for in := json.NewDecoder(os.Stdin); ; {
		var c command
		if err := in.Decode(&c); err != nil {
			return s.stop()
		}
		if c.ID == 0 {
			if c.DataID == mq.DataID {
				<-time.NewTimer(cfg.Late).C
			}
			source.Put(c.DataID, c.Content)
			continue
		}
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
			defer cancel()
			a := answer{ID: c.ID}
			if err := s.ready(ctx, c.Position); err != nil {
				a.Err = err.Error()
			}
			say(a)
		}()
	}
}

// child is a subscriber in a separate process.
type child struct {
	cmd  *exec.Cmd
	in   io.WriteCloser
	gone chan struct{} // closed when the process has ended and all its answers have been read

	mu   sync.Mutex
	last int
	wait map[int]chan answer
}

var _ node = (*child)(nil)

// startChild starts a process. Its reports go to reports.
func startChild(cfg childConfig, reports *store.Memory, handled func(handling)) (*child, error) {
	raw, err := json.Marshal(cfg)
	if err != nil {
		return nil, err
	}
	exe, err := os.Executable()
	if err != nil {
		return nil, err
	}
	c := &child{cmd: exec.Command(exe), gone: make(chan struct{}), wait: map[int]chan answer{}}
	c.cmd.Env = append(os.Environ(), envNode+"="+string(raw))
	c.cmd.Stderr = os.Stderr
	if c.in, err = c.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := c.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := c.cmd.Start(); err != nil {
		return nil, err
	}
	go c.hear(out, reports, handled)
	return c, nil
}

// hear processes the answers of the child until it ends.
func (c *child) hear(out io.Reader, reports *store.Memory, handled func(handling)) {
	defer close(c.gone)
	boot := ""
	for in := json.NewDecoder(out); ; {
		var a answer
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
		c.wait[a.ID] <- a
		c.mu.Unlock()
	}
}

// put sends a document. Errors are ignored, because a child that has ended needs no documents.
func (c *child) put(dataID, content string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = json.NewEncoder(c.in).Encode(command{DataID: dataID, Content: content})
}

func (c *child) ready(ctx context.Context, p position) error {
	c.mu.Lock()
	c.last++
	heard := make(chan answer, 1)
	c.wait[c.last] = heard
	err := json.NewEncoder(c.in).Encode(command{ID: c.last, Position: p})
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
	case <-c.gone:
		return errors.New("the process has ended")
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// kill kills the process, like a crash.
func (c *child) kill() {
	_ = c.cmd.Process.Signal(syscall.SIGKILL)
	<-c.gone
}

func (c *child) stop() error {
	_ = c.in.Close()
	limit := time.NewTimer(eventually.Limit)
	defer limit.Stop()
	select {
	case <-c.gone:
	case <-limit.C:
		c.kill()
		return errors.New("the process does not end")
	}
	if code := c.cmd.ProcessState.ExitCode(); code != 0 {
		return fmt.Errorf("the process ended with %d", code)
	}
	return nil
}
