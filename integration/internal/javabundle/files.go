package javabundle

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// maxReportedJars is the maximum number of jars in an error message.
const maxReportedJars = 5

// verifyChecksumsIfChanged calls verifyChecksums, unless a file next to the directory shows that
// the jars were checked before and have not changed.
func verifyChecksumsIfChanged(lib string, sums []byte) error {
	now, err := fingerprintJars(lib, sums)
	if err != nil {
		return err
	}
	checked := lib + ".checked"
	if before, err := os.ReadFile(checked); err == nil && string(before) == now {
		return nil
	}
	if err := verifyChecksums(lib, sums); err != nil {
		return err
	}
	return os.WriteFile(checked, []byte(now), 0o600)
}

// fingerprintJars returns a value that depends on the list and on the names, sizes and times of the
// jars.
func fingerprintJars(lib string, sums []byte) (string, error) {
	entries, err := os.ReadDir(lib)
	if err != nil {
		return "", err
	}
	parts := [][]byte{sums}
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			return "", err
		}
		parts = append(parts, fmt.Appendf(nil, "%s %d %d", e.Name(), info.Size(), info.ModTime().UnixNano()))
	}
	return hashParts(parts...), nil
}

// verifyChecksums compares the jars in a directory with a list of checksums, in both directions.
func verifyChecksums(lib string, sums []byte) error {
	want, err := parseChecksums(sums)
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(lib)
	if err != nil {
		return err
	}
	var problems []string
	for _, e := range entries {
		sum, listed := want[e.Name()]
		delete(want, e.Name())
		if !listed {
			problems = append(problems, e.Name()+": not in the checksum list")
			continue
		}
		got, err := fileChecksum(filepath.Join(lib, e.Name()))
		if err != nil {
			return err
		}
		if got != sum {
			problems = append(problems, fmt.Sprintf("%s: checksum is %s, want %s", e.Name(), got, sum))
		}
	}
	for name := range want {
		problems = append(problems, name+": missing")
	}
	if len(problems) == 0 {
		return nil
	}
	slices.Sort(problems)
	if more := len(problems) - maxReportedJars; more > 0 {
		problems = append(problems[:maxReportedJars], fmt.Sprintf("and %d more", more))
	}
	return fmt.Errorf("jars do not match the pinned checksums: %s", strings.Join(problems, "; "))
}

func parseChecksums(sums []byte) (map[string]string, error) {
	want := map[string]string{}
	lines := bufio.NewScanner(bytes.NewReader(sums))
	for lines.Scan() {
		sum, name, ok := strings.Cut(lines.Text(), "  ")
		if !ok || len(sum) != hex.EncodedLen(sha256.Size) {
			return nil, fmt.Errorf("malformed checksum line %q", lines.Text())
		}
		want[name] = sum
	}
	return want, lines.Err()
}

func fileChecksum(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

func writeFiles(dir string, files map[string][]byte) error {
	for name, text := range files {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

func sortedKeys(files map[string][]byte) []string {
	return slices.Sorted(maps.Keys(files))
}
