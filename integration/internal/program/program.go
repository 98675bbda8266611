// Package program builds the commands of the main module for tests that run them as processes.
package program

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Command is the directory of a command in the main module, such as "cmd/bluegreen". It is used
// from a package two directories below the module's root.
type Command string

// Path returns the path of the built command. Each clone of the repository uses a separate
// directory.
func (c Command) Path() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("program: %w", err)
	}
	dir, err := filepath.Abs(c.sourceDir())
	if err != nil {
		return "", fmt.Errorf("program: %w", err)
	}
	return filepath.Join(cache, "bluegreen-integration", "bin", fmt.Sprintf("%x", sha256.Sum256([]byte(dir)))[:12], filepath.Base(dir)), nil
}

func (c Command) sourceDir() string { return filepath.Join("..", "..", filepath.FromSlash(string(c))) }

// Build compiles the command if the last build is outdated. Pass it to loopback.Main.
func (c Command) Build(ctx context.Context) error {
	exe, err := c.Path()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-o", exe, ".")
	cmd.Dir = c.sourceDir()
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("failed to build command %s: %w\n%s", c, err, out)
	}
	return nil
}
