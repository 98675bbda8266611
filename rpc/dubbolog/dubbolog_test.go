package dubbolog_test

import (
	"bytes"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/logger"
	gostlogger "github.com/dubbogo/gost/log/logger"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/rpc/dubbolog"
)

// envLogFatal makes this binary log a fatal error instead of running tests.
const envLogFatal = "DUBBOLOG_TEST_END"

func TestMain(m *testing.M) {
	if os.Getenv(envLogFatal) != "" {
		dubbolog.Register(slog.New(slog.NewTextHandler(os.Stdout, nil)))
		gostlogger.Fatalf("the %s", "end")
		os.Exit(0)
	}
	leakcheck.Main(m)
}

func TestRegister(t *testing.T) {
	var b bytes.Buffer
	dubbolog.Register(slog.New(slog.NewTextHandler(&b, &slog.HandlerOptions{Level: slog.LevelDebug, AddSource: true})))
	made, err := extension.GetLogger(dubbolog.Driver, common.NewURLWithOptions())
	if err != nil {
		t.Fatal(err)
	}
	if made != logger.GetLogger() {
		t.Errorf("the driver makes %v, want what logs already", made)
	}
	gostlogger.Debug("a ", 1)
	gostlogger.Info("b ", 2)
	gostlogger.Warn("c ", 3)
	gostlogger.Error("d ", 4)
	gostlogger.Debugf("%d%%", 5)
	gostlogger.Infof("%d%%", 6)
	gostlogger.Warnf("%d%%", 7)
	gostlogger.Errorf("%d%%", 8)
	lines := strings.Split(strings.TrimSpace(b.String()), "\n")
	want := []string{`DEBUG|"a 1"`, `INFO|"b 2"`, `WARN|"c 3"`, `ERROR|"d 4"`, "DEBUG|5%", "INFO|6%", "WARN|7%", "ERROR|8%"}
	if len(lines) != len(want) {
		t.Fatalf("got %q, want %d lines", lines, len(want))
	}
	for i, line := range lines {
		level, text, _ := strings.Cut(want[i], "|")
		if !strings.Contains(line, "level="+level+" ") || !strings.HasSuffix(line, "msg="+text) || !strings.Contains(line, "dubbolog_test.go:") {
			t.Errorf("got %q, want %s, %s and this file", line, level, text)
		}
	}
	b.Reset()
	dubbolog.Register(slog.New(slog.NewTextHandler(&b, &slog.HandlerOptions{Level: slog.LevelWarn})))
	gostlogger.Info("quiet")
	if b.Len() != 0 {
		t.Errorf("logged %q below the handler's level", b.String())
	}
	if got := logger.NewOptions(dubbolog.With()).Logger.Driver; got != dubbolog.Driver {
		t.Errorf("driver %q, want %q", got, dubbolog.Driver)
	}
}

func TestFatalEndsTheProcess(t *testing.T) {
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), envLogFatal+"=1")
	out, err := cmd.Output()
	if cmd.ProcessState.ExitCode() != 1 || !strings.Contains(string(out), `level=ERROR msg="the end"`) {
		t.Errorf("exit %d, %v: %s, want 1 and the reason", cmd.ProcessState.ExitCode(), err, out)
	}
}
