package nacos

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/cache"
	"github.com/nacos-group/nacos-sdk-go/v2/common/logger"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

const markedValue = "marked-value"

func TestContentReachesNoLogErrorOrFile(t *testing.T) {
	for _, hasLogDir := range []bool{false, true} {
		t.Run(fmt.Sprint("LogDir=", hasLogDir), func(t *testing.T) {
			srv := devstack.RunT(t)
			cfg := testConfig(t, srv)
			log, err := os.Create(filepath.Join(cfg.CacheDir, "process.log"))
			if err != nil {
				t.Fatal(err)
			}
			defer log.Close()
			cfg.Logger = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug}))
			if hasLogDir { // and the application has set up the library's logger
				cfg.LogDir = cfg.CacheDir
				verbose := cfg.clientConfig("")
				verbose.LogLevel = "debug"
				own, _ := logger.InitNacosLogger(logger.BuildLoggerConfig(verbose))
				logger.SetLogger(own)
			}
			fmt.Fprintln(log, useMarkedDocument(t, srv, open(t, cfg)))
			written := readAllFiles(cfg.CacheDir)
			if !strings.Contains(written, "cache file") || !strings.Contains(written, "Send request fail") || strings.Contains(written, markedValue) {
				t.Errorf("want both failures without the value, got:\n%s", written)
			}
		})
	}
}

// useMarkedDocument writes, watches and reads a document, and returns the error of a further write.
func useMarkedDocument(t *testing.T, srv *devstack.Server, n *Nacos) error {
	const content = "a: " + markedValue + ", err: " + markedValue + "\nb: " + markedValue
	var pushed contentRecorder
	_, err := n.Watch("secret", pushed.add)
	if err = errors.Join(err, n.Publish(t.Context(), "secret", content, "")); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the content is pushed", func() bool { return pushed.has(content) })
	_ = cache.WriteConfigToFile(strings.Repeat("too long", 40), t.TempDir(), content) // as the application's own client does
	failPublishes(srv, "Incorrect string value: '"+markedValue+"' for column 'content'")
	return n.Publish(t.Context(), "secret", content+"!", content)
}

func readAllFiles(dir string) string {
	var all strings.Builder
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		text, _ := os.ReadFile(path) // fails for a folder
		all.Write(text)
		return nil
	})
	return all.String()
}
