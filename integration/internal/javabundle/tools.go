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

// minJavaVersion is the minimum Java version for the servers.
const minJavaVersion = 25

// ForbidSkipEnv is the environment variable that makes tests fail, instead of being skipped, if this
// machine lacks a requirement. Its value must be "1".
const ForbidSkipEnv = "BLUEGREEN_REQUIRE_REAL"

// MissingError reports a requirement that this machine lacks.
type MissingError struct {
	Requirement string
	Err         error
}

// Error implements error.
func (e *MissingError) Error() string {
	return fmt.Sprintf("this machine lacks %s: %v", e.Requirement, e.Err)
}

// Unwrap returns the cause.
func (e *MissingError) Unwrap() error { return e.Err }

// IsSkipForbidden reports whether a MissingError must fail a test.
func IsSkipForbidden() bool { return os.Getenv(ForbidSkipEnv) == "1" }

type javaInstallation struct{ path, version string }

var javaVersionPattern = regexp.MustCompile(`version "(\d+)[^"]*"`)

// javaInstallationCache caches the results by the path of java, because the version check takes a
// second on a busy machine.
var javaInstallationCache sync.Map

// findJava searches java on the PATH and checks its version.
func findJava(ctx context.Context) (javaInstallation, error) {
	java, err := exec.LookPath("java")
	if err != nil {
		return javaInstallation{}, &MissingError{Requirement: fmt.Sprintf("a JDK of at least version %d", minJavaVersion), Err: err}
	}
	if t, ok := javaInstallationCache.Load(java); ok {
		return t.(javaInstallation), nil
	}
	out, err := exec.CommandContext(ctx, java, "-version").CombinedOutput()
	if err != nil {
		return javaInstallation{}, &MissingError{Requirement: "a working java command", Err: err}
	}
	major, version := parseJavaVersion(string(out))
	if major < minJavaVersion {
		return javaInstallation{}, &MissingError{Requirement: fmt.Sprintf("a JDK of at least version %d", minJavaVersion), Err: fmt.Errorf("command %s reports %q", java, version)}
	}
	t := javaInstallation{java, version}
	javaInstallationCache.Store(java, t)
	return t, nil
}

// parseJavaVersion parses the output of `java -version`. major is 0 if the output is unknown.
func parseJavaVersion(output string) (major int, version string) {
	m := javaVersionPattern.FindStringSubmatch(output)
	if m == nil {
		return 0, output
	}
	major, _ = strconv.Atoi(m[1])
	return major, m[0]
}
