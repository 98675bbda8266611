// Package shared passes the addresses of servers from cmd/suites, which starts them, to the test
// binaries that share them.
package shared

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// ServersDirEnv is the environment variable with the directory that describes the servers.
const ServersDirEnv = "BLUEGREEN_SERVERS"

// WriteServerInfo writes the description of a server into the directory.
func WriteServerInfo(folder, name string, server any) error {
	text, err := json.Marshal(server)
	if err != nil {
		return fmt.Errorf("shared: failed to encode the description of server %s: %w", name, err)
	}
	return os.WriteFile(serverInfoPath(folder, name), text, 0o600)
}

// ReadServerInfo reads the description of a server. It returns false if this process must start its own
// server.
func ReadServerInfo(name string, server any) (bool, error) {
	folder := os.Getenv(ServersDirEnv)
	if folder == "" {
		return false, nil
	}
	text, err := os.ReadFile(serverInfoPath(folder, name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err == nil {
		err = json.Unmarshal(text, server)
	}
	if err != nil {
		return false, fmt.Errorf("shared: failed to read the description of server %s: %w", name, err)
	}
	return true, nil
}

func serverInfoPath(folder, name string) string { return filepath.Join(folder, name+".json") }
