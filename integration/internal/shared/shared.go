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

// Env is the environment variable with the directory that describes the servers.
const Env = "BLUEGREEN_SERVERS"

// Describe writes the description of a server into the directory.
func Describe(folder, name string, server any) error {
	text, err := json.Marshal(server)
	if err != nil {
		return fmt.Errorf("shared: describe %s: %w", name, err)
	}
	return os.WriteFile(file(folder, name), text, 0o600)
}

// Find reads the description of a server. It returns false if this process must start its own
// server.
func Find(name string, server any) (bool, error) {
	folder := os.Getenv(Env)
	if folder == "" {
		return false, nil
	}
	text, err := os.ReadFile(file(folder, name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err == nil {
		err = json.Unmarshal(text, server)
	}
	if err != nil {
		return false, fmt.Errorf("shared: find %s: %w", name, err)
	}
	return true, nil
}

func file(folder, name string) string { return filepath.Join(folder, name+".json") }
