package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// runDev runs dev with the flags and calls test with the printed addresses. Afterwards it stops dev
// and checks the exit code.
func runDev(t *testing.T, flags []string, want int, test func(addrs map[string]string)) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	r, w := io.Pipe()
	var wg sync.WaitGroup
	code := -1
	wg.Go(func() {
		code = cli.Run(ctx, cli.Environment{Out: w, Err: w}, append([]string{"dev", "--addr=", "-o", "json"}, flags...))
		_ = w.Close()
	})
	var got map[string]string
	if err := json.NewDecoder(r).Decode(&got); err != nil || !strings.HasPrefix(got["http"], "127.0.0.1:") {
		t.Errorf("got %v, %v", got, err)
	} else {
		test(got)
	}
	cancel()
	_, _ = io.Copy(io.Discard, r)
	wg.Wait()
	if code != want {
		t.Errorf("exit %d, want %d", code, want)
	}
}

func TestDevCommand(t *testing.T) {
	runDev(t, []string{"--panel=127.0.0.1:0"}, exit.OK, func(addrs map[string]string) {
		var out bytes.Buffer
		if c := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &out}, []string{"channel", "create", "checkout", "--services=order", "--nacos", addrs["http"]}); c != exit.OK {
			t.Errorf("channel create: exit %d: %s", c, out.String())
		}
		spans := formatSpanJSON("gateway", "1", "", "", "") + formatSpanJSON("order", "2", "0000000000000001", "", "")
		res, err := http.Post(addrs["traces"], "application/json", strings.NewReader(spans))
		if err != nil {
			t.Fatal(err)
		}
		_ = res.Body.Close()
		for path, want := range map[string]string{"": "checkout", "/messages": "bluegreen", "/jobs": "bluegreen", "/explain": "bluegreen", "/channels/checkout": "gateway → order"} {
			eventually.NoError(t, "panel"+path+" shows "+want, func() error {
				res, err := http.Get(addrs["panel"] + path)
				if err != nil {
					return err
				}
				defer res.Body.Close()
				page, err := io.ReadAll(res.Body)
				if res.StatusCode != http.StatusOK || !strings.Contains(string(page), want) || strings.Contains(string(page), "Not connected") {
					return fmt.Errorf("%s: %s", res.Status, page)
				}
				return err
			})
		}
		http.DefaultClient.CloseIdleConnections()
	})
}

// TestDevKeepsMessages checks that a topic still exists in the next run.
func TestDevKeepsMessages(t *testing.T) {
	flags := []string{"--panel=", "--rocketmq=127.0.0.1:0", "--messages=" + filepath.Join(t.TempDir(), "messages")}
	with := func(test func(c *remoting.Cluster)) {
		runDev(t, flags, exit.OK, func(addrs map[string]string) {
			c := remoting.NewCluster([]string{addrs["rocketmq"]}, remoting.Options{})
			defer c.Close()
			test(c)
		})
	}
	with(func(c *remoting.Cluster) {
		brokers, err := c.Brokers(t.Context(), "")
		if err == nil {
			err = c.EnsureTopic(t.Context(), brokers, "orders", 3)
		}
		if err != nil {
			t.Error(err)
		}
	})
	with(func(c *remoting.Cluster) {
		if route, err := c.Route(t.Context(), "orders"); err != nil || len(route.Queues) != 3 {
			t.Errorf("in the next run: %+v, %v; want 3 queues", route, err)
		}
	})
	var out bytes.Buffer
	if code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &out}, []string{"dev", "--addr=", "--rocketmq=", "--messages=x"}); code != exit.Usage {
		t.Errorf("a file without RocketMQ: exit %d, want %d: %s", code, exit.Usage, out.String())
	}
}

// TestDevReportsStorageErrors checks the exit code if the folder of the file does not exist at the
// end.
func TestDevReportsStorageErrors(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "gone")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	flags := []string{"--panel=", "--rocketmq=127.0.0.1:0", "--messages=" + filepath.Join(dir, "messages")}
	runDev(t, flags, exit.Failed, func(map[string]string) {
		if err := os.Remove(dir); err != nil {
			t.Error(err)
		}
	})
}
