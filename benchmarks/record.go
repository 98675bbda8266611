package benchmarks

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Env is the environment variable that requests complete measurements. With any value, the tests
// print the results and check their limits. With "update" they also write the results to the
// documentation.
const Env = "BLUEGREEN_BENCH"

// InFull reports whether complete measurements are requested. Otherwise tests check allocations and
// results, but no ratio of times, because that also depends on the load of the machine.
func InFull() bool { return os.Getenv(Env) != "" }

// pages lists the pages with tables, relative to the root of the repository.
var pages = []string{"docs/performance.md", "README.md", "README.zh-CN.md"}

// Show prints a table. With "update" it also writes the table to the documentation.
func Show(t testing.TB, name string, table []string) {
	t.Helper()
	t.Logf("%s\n%s", name, strings.Join(table, "\n"))
	if err := record(name, table); err != nil {
		t.Error(err)
	}
}

// record writes a table to all places in the documentation that are marked with its name. The first
// two lines are the header. It has an effect only with "update".
func record(name string, table []string) error {
	if os.Getenv(Env) != "update" {
		return nil
	}
	places := 0
	first, err := find(pages[0]) // other directories may also contain files with the other names
	if err != nil {
		return err
	}
	root := strings.TrimSuffix(first, pages[0])
	for _, page := range pages {
		path := root + page
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		begin, end := "<!-- "+name+" -->\n", "<!-- end -->"
		before, rest, found := strings.Cut(string(text), begin)
		old, after, closed := strings.Cut(rest, end)
		if !found || !closed {
			continue
		}
		places++
		rows := slices.Clone(table)
		if strings.Contains(page, ".zh-CN.") {
			rows[0], _, _ = strings.Cut(old, "\n") // keeps the Chinese header
		}
		now := []byte(before + begin + strings.Join(rows, "\n") + "\n" + end + after)
		if err := os.WriteFile(path, now, 0o600); err != nil { //nolint:gosec // a page of this repository
			return err
		}
	}
	if places == 0 {
		return fmt.Errorf("no page has a place for the table %q", name)
	}
	return nil
}

// find returns the path of a file in the repository relative to the working directory, which in a
// test is the directory of its package.
func find(file string) (string, error) {
	for up := ""; len(up) < 12; up += "../" {
		if path := filepath.Join(up, file); exists(path) {
			return path, nil
		}
	}
	return "", fmt.Errorf("%s: %w", file, os.ErrNotExist)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
