// Package javaservice builds the services of examples/java, and makes them programs for a journey.
package javaservice

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
)

var (
	//go:embed java/FaultFilter.java
	faultFilter []byte
	//go:embed dubbo.sha256
	dubboChecksums []byte
	//go:embed spring.sha256
	springChecksums []byte
)

// Example is one of the services.
type Example struct {
	folder string            // in examples/java
	extras javabundle.Bundle // the checksums, and what the journey adds
	flags  string            // of the JVM; the shell expands the variables of the journey
}

// The examples.
var (
	Dubbo = Example{
		folder: "dubbo",
		extras: javabundle.Bundle{
			Checksums: dubboChecksums,
			Sources:   map[string][]byte{"bluegreen/integration/FaultFilter.java": faultFilter},
			Resources: map[string][]byte{"META-INF/dubbo/org.apache.dubbo.rpc.Filter": []byte("fault=bluegreen.integration.FaultFilter\n")},
		},
		flags: `"-Ddubbo.registry.address=nacos://$BLUE_GREEN_NACOS_ADDR?namespace=$BLUE_GREEN_REGISTRY_NAMESPACE" -Ddubbo.protocol.port=${LISTEN#*:}` +
			` -Ddubbo.consumer.timeout=10000 -Ddubbo.consumer.retries=0` + // retries would hide a lost call
			` -XX:+BytecodeVerificationRemote`, // as by default; only then does Dubbo skip its extensions that lack their libraries
	}
	Spring = Example{
		folder: "spring",
		extras: javabundle.Bundle{Checksums: springChecksums},
		flags: `-Dspring.cloud.nacos.server-addr=$BLUE_GREEN_NACOS_ADDR -Dspring.cloud.nacos.discovery.namespace=$BLUE_GREEN_REGISTRY_NAMESPACE` +
			` -Dspring.cloud.nacos.discovery.ip=${LISTEN%:*} -Dserver.address=${LISTEN%:*} -Dserver.port=${LISTEN#*:}`,
	}
)

// Path returns the absolute path of a file in examples/java. The working directory must be inside the repository.
func Path(name string) (string, error) {
	dir, err := os.Getwd()
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		path := filepath.Join(dir, "examples", "java", name)
		if _, err := os.Stat(path); err == nil {
			return path, nil
		}
	}
	return "", errors.Join(fmt.Errorf("javaservice: no folder above the working directory has examples/java/%s", name), err)
}

// Prepare downloads the jars of the example and compiles it. Pass it to loopback.Main.
func (e Example) Prepare(ctx context.Context) error {
	_, _, err := e.resolve(ctx)
	return err
}

// JVMCommand is like [Example.Prepare], and returns the real path of java with its flags and the class path.
func (e Example) JVMCommand(ctx context.Context) ([]string, error) {
	_, files, err := e.resolve(ctx)
	if err != nil {
		return nil, err
	}
	java, err := filepath.EvalSymlinks(files.JavaPath)
	return append([]string{java}, javabundle.JVMFlags("-Xmx192m", "-cp", files.ClassPath())...), err
}

func (e Example) resolve(ctx context.Context) (dir string, files *javabundle.Resolved, err error) {
	if dir, err = Path(e.folder); err != nil {
		return "", nil, err
	}
	b := javabundle.Bundle{Name: "example-" + e.folder, Checksums: e.extras.Checksums, Sources: map[string][]byte{}, Resources: map[string][]byte{}}
	maps.Copy(b.Sources, e.extras.Sources)
	maps.Copy(b.Resources, e.extras.Resources)
	b.POM, err = os.ReadFile(filepath.Join(dir, "pom.xml"))
	if err = errors.Join(err, readFiles(filepath.Join(dir, "src/main/java"), b.Sources), readFiles(filepath.Join(dir, "src/main/resources"), b.Resources)); err != nil {
		return "", nil, fmt.Errorf("javaservice: %w", err)
	}
	files, err = b.Resolve(ctx)
	return dir, files, err
}

// readFiles adds the files below a folder to a map, by their relative paths.
func readFiles(dir string, files map[string][]byte) error {
	folder := os.DirFS(dir)
	return fs.WalkDir(folder, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[name], err = fs.ReadFile(folder, name)
		}
		return err
	})
}

// startScript takes the class path, the folder of the example and the flags. Like each process of a journey, the
// service ends with its standard input, which closes if the test is killed.
const startScript = `#!/bin/sh
exec 3<&0
{ cat <&3; kill -9 $$; } >/dev/null 2>&1 &
home=$(mktemp -d)
export CLASSPATH='%s' PAUSE_FILE=paused-$BLUE_GREEN_COLOR
exec '%s/start.sh' %s
`

// Program returns the path of a script that starts the example with the variables of a journey. It skips the test, or
// fails it with BLUEGREEN_REQUIRE_REAL=1, if the machine has no JDK, no Maven or no private networks.
func (e Example) Program(t testing.TB) string {
	t.Helper()
	dir, files, err := e.resolve(t.Context())
	if err == nil && !loopback.Private() {
		err = &javabundle.MissingError{Requirement: "private networks", Err: errors.New("the service listens on all interfaces")}
	}
	if _, isMissing := errors.AsType[*javabundle.MissingError](err); isMissing && !javabundle.IsSkipForbidden() {
		t.Skipf("JAVA SERVICE NOT TESTED: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	flags := javabundle.JVMFlags("-Xmx192m", `"-Duser.home=$home"`, `"-Djava.io.tmpdir=$home"`, e.flags)
	script := fmt.Sprintf(startScript, files.ClassPath(), dir, strings.Join(flags, " "))
	path := filepath.Join(t.TempDir(), e.folder+".sh")
	if err := os.WriteFile(path, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}
