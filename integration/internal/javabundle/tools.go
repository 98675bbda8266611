package javabundle

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"sync"
)

// minJava is the minimum Java version for the servers.
const minJava = 17

// RequireEnv is the environment variable that makes tests fail, instead of being skipped, if this
// machine lacks a requirement. Its value must be "1".
const RequireEnv = "BLUEGREEN_REQUIRE_REAL"

// MissingError reports a requirement that this machine lacks.
type MissingError struct {
	What string
	Err  error
}

// Error implements error.
func (e *MissingError) Error() string {
	return fmt.Sprintf("missing on this machine: %s: %v", e.What, e.Err)
}

// Unwrap returns the cause.
func (e *MissingError) Unwrap() error { return e.Err }

// Required reports whether a MissingError must fail a test.
func Required() bool { return os.Getenv(RequireEnv) == "1" }

type tools struct{ java, version string }

var versionPattern = regexp.MustCompile(`version "(\d+)[^"]*"`)

// found caches the tools by the path of java, because the version check takes a second on a busy
// machine.
var found sync.Map

// findTools searches java on the PATH and checks its version.
func findTools(ctx context.Context) (tools, error) {
	java, err := exec.LookPath("java")
	if err != nil {
		return tools{}, &MissingError{What: fmt.Sprintf("a JDK of at least version %d", minJava), Err: err}
	}
	if t, ok := found.Load(java); ok {
		return t.(tools), nil
	}
	out, err := exec.CommandContext(ctx, java, "-version").CombinedOutput()
	if err != nil {
		return tools{}, &MissingError{What: "a working java", Err: err}
	}
	major, version := javaVersion(string(out))
	if major < minJava {
		return tools{}, &MissingError{What: fmt.Sprintf("a JDK of at least version %d", minJava), Err: fmt.Errorf("%s is %q", java, version)}
	}
	t := tools{java, version}
	found.Store(java, t)
	return t, nil
}

// javaVersion parses the output of `java -version`. major is 0 if the output is unknown.
func javaVersion(output string) (major int, version string) {
	m := versionPattern.FindStringSubmatch(output)
	if m == nil {
		return 0, output
	}
	major, _ = strconv.Atoi(m[1])
	return major, m[0]
}
