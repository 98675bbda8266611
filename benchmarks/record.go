package benchmarks

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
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

// pagesWithTables are relative to the root of the repository.
var pagesWithTables = []string{"docs/performance.md", "docs/reference/measurements.md", "benchmarks/README.md"}

var errNoTable = errors.New("the page has no such table")

// Print prints a table that the documentation does not contain.
func Print(t testing.TB, name string, table []string) {
	t.Helper()
	t.Logf("%s\n%s", name, strings.Join(table, "\n"))
}

// Show prints a table. With "update" it also writes the table to the documentation.
func Show(t testing.TB, name string, table []string) {
	t.Helper()
	Print(t, name, table)
	if os.Getenv(Env) != "update" {
		return
	}
	var err error
	for _, page := range pagesWithTables {
		if err = writeTableToPage(page, name, table); !errors.Is(err, errNoTable) {
			break
		}
	}
	if err != nil {
		t.Errorf("table %q in %s: %v", name, pagesWithTables, err)
	}
}

// writeTableToPage replaces the table in the page that is marked with this name.
func writeTableToPage(page, name string, table []string) error {
	path, err := findRepositoryFile(page)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	begin, end := "<!-- "+name+" -->\n", "<!-- end -->"
	before, rest, found := strings.Cut(string(text), begin)
	_, after, closed := strings.Cut(rest, end)
	if !found || !closed {
		return errNoTable
	}
	updated := before + begin + strings.Join(table, "\n") + "\n" + end + after
	return os.WriteFile(path, []byte(updated), 0o600) //nolint:gosec // a page of this repository
}

// findRepositoryFile returns the path of a file in the repository relative to the working directory, which in a
// test is the directory of its package.
func findRepositoryFile(file string) (string, error) {
	for up := ""; len(up) < 12; up += "../" {
		if path := filepath.Join(up, file); fileExists(path) {
			return path, nil
		}
	}
	return "", fmt.Errorf("%s: %w", file, os.ErrNotExist)
}

func fileExists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
