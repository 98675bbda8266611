package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// fakeToolchain returns a toolchain whose files have only the texts that the edits replace.
func fakeToolchain(t *testing.T, edits []edit) toolchain {
	t.Helper()
	fake := toolchain{GOROOT: filepath.Join(t.TempDir(), "go"), GOMODCACHE: t.TempDir()}
	texts := map[string]string{}
	for _, e := range edits {
		texts[filepath.Join(fake.GOROOT, "src", e.file)] += strings.Repeat(e.old+"\n", e.count)
	}
	for path, text := range texts {
		if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return fake
}

func TestFlagsNameTheOverlay(t *testing.T) {
	var out, warnings strings.Builder
	folder := t.TempDir()
	err := printFlags(&out, &warnings, fakeToolchain(t, edits), folder, true)
	if want := "-tags=replay -overlay=" + filepath.Join(folder, "overlay.json") + "\n"; err != nil || out.String() != want || warnings.Len() > 0 {
		t.Errorf("got %q, the warning %q and %v; want %q", &out, &warnings, err, want)
	}
}

func TestUnfitToolchainWarnsOrFails(t *testing.T) {
	downloaded := fakeToolchain(t, edits)
	downloaded.GOMODCACHE = filepath.Dir(downloaded.GOROOT)
	for want, unfit := range map[string]toolchain{
		"go refuses an overlay for the downloaded toolchain": downloaded,
		`has "type synctestBubble struct {" 0 times, want 1`: fakeToolchain(t, edits[1:]),
	} {
		var out, warnings strings.Builder
		err := printFlags(&out, &warnings, unfit, t.TempDir(), false)
		if got := warnings.String(); err != nil || out.Len() > 0 || !strings.Contains(got, want) || strings.Count(got, "\n") != 1 {
			t.Errorf("got the flags %q, the warning %q and %v; want only one line with %q", &out, got, err, want)
		}
		if err := printFlags(&out, &warnings, unfit, t.TempDir(), true); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v with a required replay, want %q", err, want)
		}
	}
}

// TestEachEditIsNeeded runs the tests of package replay without one edit at a time. Each run compiles the runtime.
func TestEachEditIsNeeded(t *testing.T) {
	tier.Processes(t)
	installed, err := findToolchain(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	testWith := func(t *testing.T, edits []edit) ([]byte, error) {
		files, err := installed.apply(edits)
		if err != nil {
			t.Skip(err)
		}
		path, err := writeOverlay(t.TempDir(), files)
		if err != nil {
			t.Fatal(err)
		}
		return exec.CommandContext(t.Context(), "go", "test", "-tags=replay", "-overlay="+path, "-vet=off", "-count=3", "-timeout=30s", "..").CombinedOutput()
	}
	if out, err := testWith(t, edits); err != nil {
		t.Fatalf("got %v with all edits:\n%s", err, out)
	}
	for i, e := range edits {
		t.Run(e.reason, func(t *testing.T) {
			out, err := testWith(t, slices.Delete(slices.Clone(edits), i, i+1))
			if t.Logf("%.300s", out); err == nil {
				t.Errorf("got passing tests without the edit of %q in %s, want a failure", e.old, e.file)
			}
		})
	}
}
