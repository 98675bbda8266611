// Command overlay prints the flags for go test with which a seed replays its run; see package replay. It copies some
// files of the installed Go into a folder and edits the copies.
//
//	go test $(go run ./internal/test/replay/overlay bin/overlay) ...
//
// If the edits cannot apply, it prints no flags and says why, so the tests run with the usual runtime. With
// BLUEGREEN_REQUIRE_REPLAY=1, it fails instead.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const requireVariable = "BLUEGREEN_REQUIRE_REPLAY"

// toolchain has the folders of an installed Go, as go env names them.
type toolchain struct{ GOROOT, GOMODCACHE string }

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: overlay FOLDER")
		os.Exit(2)
	}
	installed, err := findToolchain(context.Background())
	if err == nil {
		err = printFlags(os.Stdout, os.Stderr, installed, os.Args[1], os.Getenv(requireVariable) == "1")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "overlay:", err)
		os.Exit(1)
	}
}

// findToolchain asks the go command. go run and go test put their own one first on the PATH.
func findToolchain(ctx context.Context) (installed toolchain, err error) {
	out, err := exec.CommandContext(ctx, "go", "env", "-json", "GOROOT", "GOMODCACHE").Output()
	if err != nil {
		return installed, fmt.Errorf("go env: %w", err)
	}
	err = json.Unmarshal(out, &installed)
	return installed, err
}

// printFlags writes the overlay into the folder, and its flags to out. If the edits cannot apply, it writes one line
// to warnings, or returns an error if the replay is required.
func printFlags(out, warnings io.Writer, installed toolchain, folder string, isRequired bool) error {
	files, err := installed.apply(edits)
	if err != nil && isRequired {
		return fmt.Errorf("%s is set, but a seed cannot replay its run: %w", requireVariable, err)
	}
	if err != nil {
		fmt.Fprintln(warnings, "a seed does not replay its run here:", err)
		return nil
	}
	path, err := writeOverlay(folder, files)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(out, "-tags=replay -overlay="+path)
	return err
}

// apply returns the text of each edited or added file, by its path. It changes nothing on the disk.
func (t toolchain) apply(edits []edit) (map[string]string, error) {
	if below, err := filepath.Rel(t.GOMODCACHE, t.GOROOT); err == nil && filepath.IsLocal(below) {
		return nil, fmt.Errorf("go refuses an overlay for the downloaded toolchain in %s; install the version that go.mod names", t.GOROOT)
	}
	files := map[string]string{filepath.Join(t.GOROOT, "src", addedFile): addedCode}
	for _, e := range edits {
		path := filepath.Join(t.GOROOT, "src", e.file)
		if files[path] == "" {
			text, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			files[path] = string(text)
		}
		if got := strings.Count(files[path], e.old); got != e.count {
			return nil, fmt.Errorf("%s has %q %d times, want %d; adapt internal/test/replay/overlay/edits.go to this version of Go", path, e.old, got, e.count)
		}
		files[path] = strings.ReplaceAll(files[path], e.old, strings.ReplaceAll(e.new, "$", e.old))
	}
	return files, nil
}

// writeOverlay writes the files into the folder, and returns the path for the flag -overlay.
func writeOverlay(folder string, files map[string]string) (string, error) {
	absolute, err := filepath.Abs(folder)
	if err = errors.Join(err, os.MkdirAll(folder, 0o750)); err != nil {
		return "", err
	}
	copies := map[string]string{}
	for path, text := range files {
		// With the ending .go, the copies would be a package of this module.
		copies[path] = filepath.Join(absolute, filepath.Base(filepath.Dir(path))+"_"+filepath.Base(path)+".txt")
		if err := os.WriteFile(copies[path], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": copies})
	if err != nil {
		return "", err
	}
	path := filepath.Join(folder, "overlay.json")
	return path, os.WriteFile(path, overlay, 0o600)
}
