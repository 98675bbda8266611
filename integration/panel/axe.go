package panel

import (
	"archive/zip"
	"context"
	_ "embed"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"sync"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
)

//go:embed pom.xml
var mavenPOM []byte

//go:embed artifacts.sha256
var jarChecksums []byte

// axeJar is the Maven artifact that contains axe-core.
const axeJar = "selenium-4.10.2.jar"

// Prepare downloads axe-core (once per machine). Pass it to loopback.Main.
func Prepare(ctx context.Context) error {
	_, err := javabundle.Bundle{Name: "axe", POM: mavenPOM, Checksums: jarChecksums}.Resolve(ctx)
	return err
}

// loadAxeScript returns the script of axe-core, which checks the accessibility of a page.
var loadAxeScript = sync.OnceValues(func() (string, error) {
	r, err := javabundle.Bundle{Name: "axe", POM: mavenPOM, Checksums: jarChecksums}.Resolve(context.Background())
	if err != nil {
		return "", err
	}
	jar, err := zip.OpenReader(filepath.Join(r.JarDir, axeJar))
	if err != nil {
		return "", err
	}
	defer jar.Close()
	f, err := jar.Open("axe.min.js")
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := io.ReadAll(f)
	return string(text), err
})

// accessibilityViolation is a problem that axe-core has found.
type accessibilityViolation struct {
	ID, Impact, Help string
	Nodes            []struct {
		HTML           string
		FailureSummary string
	}
}

func (f accessibilityViolation) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s (%s): %s", f.ID, f.Impact, f.Help)
	for _, n := range f.Nodes {
		fmt.Fprintf(&b, "\n    %s\n    %s", n.HTML, strings.ReplaceAll(n.FailureSummary, "\n", " "))
	}
	return b.String()
}
