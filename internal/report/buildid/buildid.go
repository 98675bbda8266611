// Package buildid identifies the program that a process runs, whatever its version is called.
//
// Package internal/report/selfreport adds the ID to the report. When the new code is open, the runner compares the IDs of both
// colours (internal/control/release/steps). The timeline notes a service that still runs the old program.
package buildid

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"regexp"
	"runtime"
	"sync"
)

// Own returns the ID of the running program, or "" if the process cannot read its file. The ID begins with the
// platform and a space. Equal IDs mean equal content.
var Own = sync.OnceValue(func() string {
	file, err := openExecutable()
	if err != nil {
		return ""
	}
	defer func() { _ = file.Close() }()
	id, err := read(file)
	if err != nil {
		return ""
	}
	return runtime.GOOS + "/" + runtime.GOARCH + " " + id
})

// openExecutable prefers the link of Linux, which leads to the running program even after its file was replaced.
func openExecutable() (*os.File, error) {
	if file, err := os.Open("/proc/self/exe"); err == nil {
		return file, nil
	}
	path, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return os.Open(path)
}

// headBytes is the part of a program in which the linker puts the build ID.
const headBytes = 32 << 10

// goBuildID matches the ID in the note of an ELF file, or at the start of the code in other formats. The last of its
// four parts is a hash of the linked program.
var goBuildID = regexp.MustCompile(`Go(?:\x00\x00| build ID: ")(?:[\w-]{20}/){3}([\w-]{12})`)

// read returns the hash in Go's build ID. Some build tools remove that ID, and read then returns a checksum of the file.
func read(file io.Reader) (string, error) {
	head, err := io.ReadAll(io.LimitReader(file, headBytes))
	if err != nil {
		return "", err
	}
	if match := goBuildID.FindSubmatch(head); match != nil {
		return string(match[1]), nil
	}
	sum := crc32.NewIEEE()
	_, err = io.Copy(sum, io.MultiReader(bytes.NewReader(head), file))
	return fmt.Sprintf("crc-%08x", sum.Sum32()), err
}
