package nacos

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/nacos-group/nacos-sdk-go/v2/common/logger"
)

// installLogger sets the logger of nacos-sdk-go, which all its clients in the process share.
func installLogger(cfg Config) error {
	if cfg.LogDir == "" {
		logger.SetLogger(contentFilter{newLibraryLogger(cfg)})
		return nil
	}
	if err := logger.InitLogger(logger.BuildLoggerConfig(cfg.clientConfig(""))); err != nil { // keeps an existing logger
		return &ConfigError{Field: "LogDir", Err: err}
	}
	present := logger.GetLogger()
	if _, isFiltered := present.(contentFilter); !isFiltered {
		logger.SetLogger(contentFilter{present})
	}
	return nil
}

// contentFilter removes the content of documents from the messages of nacos-sdk-go.
type contentFilter struct{ logger.Logger }

// contentPattern matches the content in the message about a failed request, a failed write of a cache
// file, a received change, and an error of the database.
var contentPattern = regexp.MustCompile(`(?s)body=\{.*\}, retryTimes=\d+, |value: .*, (err:)|, content=.*|(Incorrect string value|truncation error).*`)

func withoutContent(text string) string { return contentPattern.ReplaceAllString(text, "$1$2") }

func (f contentFilter) Warn(args ...any)  { f.Logger.Warn(withoutContent(fmt.Sprint(args...))) }
func (f contentFilter) Error(args ...any) { f.Logger.Error(withoutContent(fmt.Sprint(args...))) }

func (f contentFilter) Warnf(format string, args ...any)  { f.Warn(fmt.Sprintf(format, args...)) }
func (f contentFilter) Errorf(format string, args ...any) { f.Error(fmt.Sprintf(format, args...)) }

func (f contentFilter) Infof(format string, args ...any) {
	if strings.Contains(format, "content=") {
		f.Info(withoutContent(fmt.Sprintf(format, args...)))
		return
	}
	f.Logger.Infof(format, args...)
}

func (f contentFilter) Debugf(format string, args ...any) {
	if !strings.Contains(format, "request=") { // these have whole requests and answers
		f.Logger.Debugf(format, args...)
	}
}
