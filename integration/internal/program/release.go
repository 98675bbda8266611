package program

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Released is the Git revision of the last release, or empty. `make integration` sets it.
var Released = os.Getenv("BLUEGREEN_RELEASED")

// ReleasedPath returns the path of the command that [Command.BuildReleased] has built.
func (c Command) ReleasedPath() (string, error) {
	exe, err := c.Path()
	return exe + "-released", err
}

// BuildReleased compiles the command in a copy of the last release. The copy gets the current version of some folders.
// BuildReleased needs the Git history, and does nothing if [Released] is empty.
func (c Command) BuildReleased(ctx context.Context, folders ...string) error {
	exe, err := c.ReleasedPath()
	if err != nil || Released == "" {
		return err
	}
	_ = os.Remove(exe) // a failed build must not leave an outdated program
	return inRelease(ctx, Command(".").sourceDir(), func(release string) error {
		for _, folder := range folders {
			target := filepath.Join(release, folder)
			if err := errors.Join(os.RemoveAll(target), os.CopyFS(target, os.DirFS(Command(folder).sourceDir()))); err != nil {
				return fmt.Errorf("program: %w", err)
			}
		}
		return run(ctx, filepath.Join(release, string(c)), "go", "build", "-trimpath", "-buildvcs=false", "-o", exe, ".")
	})
}

// DownloadReleasedModules downloads the modules that this module and the service of the journeys required in the
// last release, so that [Command.BuildReleased] needs no network. It must run in the directory of this module.
func DownloadReleasedModules(ctx context.Context) error {
	if Released == "" {
		return nil
	}
	return inRelease(ctx, "..", func(release string) error {
		return errors.Join(
			run(ctx, filepath.Join(release, "integration"), "go", "mod", "download"),
			run(ctx, filepath.Join(release, "internal/test/journey/service"), "go", "mod", "download"))
	})
}

// inRelease calls f with a temporary copy of the last release. root is the root of the repository.
func inRelease(ctx context.Context, root string, f func(release string) error) error {
	release, err := os.MkdirTemp("", "bluegreen-release-")
	if err != nil {
		return fmt.Errorf("program: %w", err)
	}
	defer os.RemoveAll(release)
	archive := filepath.Join(release, "release.tar")
	if err := run(ctx, root, "git", "archive", "--output", archive, Released); err != nil {
		return err
	}
	if err := run(ctx, release, "tar", "-xf", archive); err != nil {
		return err
	}
	return f(release)
}

func run(ctx context.Context, dir string, words ...string) error {
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("program: failed to run %s: %w\n%s", strings.Join(words, " "), err, out)
	}
	return nil
}
