package workaround

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dubbogo/gost/log/logger"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/bluegreen-go/bluegreen/rpc/internal/falsewarning"
)

func TestRealFailuresOfTheServerAreLogged(t *testing.T) {
	defer logger.SetLogger(logger.GetLogger())
	level := zap.NewAtomicLevel()
	core, logs := observer.New(level)
	logger.SetLogger(&logger.DubboLogger{Logger: zap.New(core).Sugar(), DynamicLevel: level})
	DropFalseWarnings(falsewarning.Matches)
	logger.SetLoggerLevel("error")
	logger.Warn("below the level")
	for _, err := range []any{http.ErrServerClosed, "address already in use"} {
		logger.Errorf("[Triple][Server] server serve failed, err=%v", err)
	}
	if got := logs.All(); len(got) != 1 || !strings.HasSuffix(got[0].Message, "in use") {
		t.Errorf("logged %v, want only the address in use", got)
	}
}
