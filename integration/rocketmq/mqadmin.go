package rocketmq

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
)

// MQAdmin creates a script that runs RocketMQ's mqadmin. It returns the path of the script, and the
// directory that the script needs as ROCKETMQ_HOME. The directory contains the account of the first
// user.
func (s *Server) MQAdmin() (script, home string, err error) {
	home = filepath.Join(s.homeDir, "mqadmin")
	if err := os.MkdirAll(filepath.Join(home, "conf"), 0o750); err != nil {
		return "", "", fmt.Errorf("rocketmq: %w", err)
	}
	account := fmt.Sprintf("accessKey: %s\nsecretKey: %s\n", s.opts.Admin.AccessKey, s.opts.Admin.SecretKey)
	if err := os.WriteFile(filepath.Join(home, "conf", "tools.yml"), []byte(account), 0o600); err != nil {
		return "", "", fmt.Errorf("rocketmq: %w", err)
	}
	script = filepath.Join(home, "mqadmin")
	text := fmt.Sprintf("#!/bin/sh\nexec java %s -Duser.home='%s' -Drocketmq.home.dir='%s' -cp '%s' org.apache.rocketmq.tools.command.MQAdminStartup \"$@\"\n",
		strings.Join(javabundle.JVMFlags(), " "), home, home, s.javaFiles.ClassPath())
	if err := os.WriteFile(script, []byte(text), 0o700); err != nil {
		return "", "", fmt.Errorf("rocketmq: %w", err)
	}
	return script, home, nil
}
