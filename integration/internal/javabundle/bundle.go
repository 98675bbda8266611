// Package javabundle creates a class path from a Maven project and Java sources. It downloads the
// jars once per machine, compares them with a list of checksums, and compiles the sources.
package javabundle

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Bundle contains the parts of a Java program.
type Bundle struct {
	// Name is the name of the directory in the cache, for instance "nacos-3.1.0".
	Name string
	// POM is the Maven project. Its runtime dependencies are the jars. It must fix all versions,
	// including that of the Maven plug-in.
	POM []byte
	// Checksums lists the jars, one "<sha256 in hex> <file name>" per line. Additional, missing or
	// different jars are an error.
	Checksums []byte
	// Sources are the Java files to compile: path below the source root → text. They are optional.
	Sources map[string][]byte
	// Resources are copied to the directory of the compiled classes.
	Resources map[string][]byte
}

// Resolved is a bundle that is ready to run on this machine.
type Resolved struct {
	JavaPath string // path of the java program
	JarDir   string // directory of the jars
	ClassDir string // directory of the compiled classes and resources
}

// ClassPath returns a class path with the classes first, then the named jars in the given order,
// and then all others.
func (r *Resolved) ClassPath(first ...string) string {
	parts := []string{r.ClassDir}
	for _, jar := range first {
		parts = append(parts, filepath.Join(r.JarDir, jar))
	}
	parts = append(parts, filepath.Join(r.JarDir, "*"))
	return strings.Join(parts, string(os.PathListSeparator))
}

// Resolve downloads missing jars into the cache, checks all jars, and compiles the sources. A
// MissingError means that this machine lacks a requirement; all other errors are faults. Processes
// that resolve the same bundle at the same time wait for each other.
func (b Bundle) Resolve(ctx context.Context) (*Resolved, error) {
	tools, err := findJava(ctx)
	if err != nil {
		return nil, err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, &MissingError{Requirement: "a user cache directory", Err: err}
	}
	dir := filepath.Join(cache, "bluegreen-integration", b.Name+"-"+hashParts(b.POM, b.Checksums)[:12])
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("javabundle: %w", err)
	}
	unlock, err := lockFile(ctx, filepath.Join(dir, "lock"))
	if err != nil {
		return nil, fmt.Errorf("javabundle: failed to lock directory %s: %w", dir, err)
	}
	defer unlock()
	r := &Resolved{JavaPath: tools.path, JarDir: filepath.Join(dir, "lib")}
	if err := b.ensureJars(ctx, dir, r.JarDir); err != nil {
		return nil, err
	}
	if r.ClassDir, err = b.ensureCompiledClasses(ctx, tools, dir, r); err != nil {
		return nil, err
	}
	return r, nil
}

// ensureJars fills lib if it does not exist, and always checks it.
func (b Bundle) ensureJars(ctx context.Context, dir, lib string) error {
	if _, err := os.Stat(lib); errors.Is(err, os.ErrNotExist) {
		if err := b.downloadJars(ctx, dir, lib); err != nil {
			return err
		}
	}
	if err := verifyChecksumsIfChanged(lib, b.Checksums); err != nil {
		return fmt.Errorf("javabundle: failed to verify bundle %s: %w\n(delete directory %s to download the jars again)", b.Name, err, dir)
	}
	return nil
}

// maxDownloadAttempts is the maximum number of attempts with Maven, because a connection can fail.
const maxDownloadAttempts = 3

// downloadJars makes Maven copy the jars into a temporary directory, and then moves that directory to
// lib.
func (b Bundle) downloadJars(ctx context.Context, dir, lib string) error {
	mvn, err := exec.LookPath("mvn")
	if err != nil {
		return &MissingError{Requirement: "Maven (mvn on the PATH), needed to download bundle " + b.Name, Err: err}
	}
	// Maven's local repository supports only one writer at a time.
	unlock, err := lockFile(ctx, filepath.Join(filepath.Dir(dir), "maven.lock"))
	if err != nil {
		return fmt.Errorf("javabundle: %w", err)
	}
	defer unlock()
	work, err := os.MkdirTemp(dir, "resolve-")
	if err != nil {
		return fmt.Errorf("javabundle: %w", err)
	}
	defer os.RemoveAll(work)
	if err := os.WriteFile(filepath.Join(work, "pom.xml"), b.POM, 0o644); err != nil {
		return fmt.Errorf("javabundle: %w", err)
	}
	var out []byte
	for range maxDownloadAttempts {
		cmd := exec.CommandContext(ctx, mvn, "-q", "-B", "dependency:copy-dependencies", "-DoutputDirectory=lib", "-DincludeScope=runtime")
		cmd.Dir = work
		if out, err = cmd.CombinedOutput(); err == nil || ctx.Err() != nil {
			break
		}
	}
	if err != nil {
		return &MissingError{Requirement: "the jars of bundle " + b.Name + " (the Maven download failed)", Err: fmt.Errorf("%w\n%s", err, out)}
	}
	if err := os.Rename(filepath.Join(work, "lib"), lib); err != nil {
		return fmt.Errorf("javabundle: %w", err)
	}
	return nil
}

// ensureCompiledClasses compiles the sources into a directory with a name that depends on their
// contents.
func (b Bundle) ensureCompiledClasses(ctx context.Context, tools javaInstallation, dir string, r *Resolved) (string, error) {
	parts := [][]byte{[]byte(tools.version), []byte(classFileRelease)}
	for _, files := range []map[string][]byte{b.Sources, b.Resources} {
		for _, name := range sortedKeys(files) {
			parts = append(parts, []byte(name), files[name])
		}
	}
	classes := filepath.Join(dir, "classes-"+hashParts(parts...)[:12])
	if _, err := os.Stat(classes); err == nil {
		return classes, nil
	}
	work, err := os.MkdirTemp(dir, "compile-")
	if err != nil {
		return "", fmt.Errorf("javabundle: %w", err)
	}
	defer os.RemoveAll(work)
	out := filepath.Join(work, "classes")
	if len(b.Sources) > 0 {
		if err := compileSources(ctx, r.JarDir, b.Sources, filepath.Join(work, "src"), out); err != nil {
			return "", fmt.Errorf("javabundle: failed to compile bundle %s: %w", b.Name, err)
		}
	}
	if err := errors.Join(os.MkdirAll(out, 0o755), writeFiles(out, b.Resources)); err != nil {
		return "", fmt.Errorf("javabundle: %w", err)
	}
	if err := os.Rename(out, classes); err != nil {
		return "", fmt.Errorf("javabundle: %w", err)
	}
	return classes, nil
}

// classFileRelease is the version of Java that the classes are compiled for. The Spring in Nacos 2.2 cannot read
// those of Java 25.
const classFileRelease = "17"

// compileSources writes the sources below src and compiles them into out. The class path is lib.
func compileSources(ctx context.Context, lib string, sources map[string][]byte, src, out string) error {
	javac, err := exec.LookPath("javac")
	if err != nil {
		return &MissingError{Requirement: "a full JDK with javac on the PATH", Err: err}
	}
	if err := errors.Join(os.MkdirAll(out, 0o755), writeFiles(src, sources)); err != nil {
		return err
	}
	args := []string{"--release", classFileRelease, "-nowarn", "-proc:none", "-encoding", "UTF-8", "-cp", filepath.Join(lib, "*"), "-d", out}
	for _, name := range sortedKeys(sources) {
		args = append(args, filepath.Join(src, filepath.FromSlash(name)))
	}
	if output, err := exec.CommandContext(ctx, javac, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("javac failed: %w\n%s", err, output)
	}
	return nil
}

// hashParts returns a hash of the parts that also depends on their boundaries.
func hashParts(parts ...[]byte) string {
	h := sha256.New()
	for _, p := range parts {
		fmt.Fprintf(h, "%d:", len(p))
		h.Write(p)
	}
	return hex.EncodeToString(h.Sum(nil))
}
