// Package dubbojava contains the common parts of the Java programs in the tests: a fixed version of
// Dubbo with a Nacos client, and generated interfaces of services.
package dubbojava

import (
	_ "embed"
	"fmt"
	"maps"
	"regexp"
	"strings"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
)

// Version is the version of Dubbo.
const Version = "3.3.2"

//go:embed pom.xml
var mavenPOM []byte

//go:embed artifacts.sha256
var jarChecksums []byte

// Bundle returns a bundle of Dubbo and one program of package bluegreen.integration, given by its
// class name and source.
func Bundle(class string, source []byte) javabundle.Bundle {
	return javabundle.Bundle{
		Name:      "dubbo-java-" + Version,
		POM:       mavenPOM,
		Checksums: jarChecksums,
		Sources:   map[string][]byte{"bluegreen/integration/" + class + ".java": source},
	}
}

var (
	javaTypeNamePattern   = regexp.MustCompile(`^([A-Za-z_]\w*\.)*[A-Za-z_]\w*$`)
	javaMethodNamePattern = regexp.MustCompile(`^[A-Za-z_]\w*$`)
)

// WithInterface returns the bundle with the Java interface of a service. The methods of the
// interface take and return a protobuf StringValue.
func WithInterface(b javabundle.Bundle, name string, methods []string) (javabundle.Bundle, error) {
	path, text, err := interfaceSource(name, methods)
	if err != nil {
		return b, err
	}
	b.Sources = maps.Clone(b.Sources)
	b.Sources[path] = text
	return b, nil
}

// interfaceSource returns the path and the source text of an interface.
func interfaceSource(name string, methods []string) (string, []byte, error) {
	if !javaTypeNamePattern.MatchString(name) {
		return "", nil, fmt.Errorf("dubbojava: %q is not a Java type name", name)
	}
	if len(methods) == 0 {
		return "", nil, fmt.Errorf("dubbojava: interface %s has no methods", name)
	}
	var text strings.Builder
	pkg, simple := "", name
	if before, after, ok := strings.CutLast(name, "."); ok {
		pkg, simple = before, after
		fmt.Fprintf(&text, "package %s;\n", pkg)
	}
	fmt.Fprintf(&text, "public interface %s {\n", simple)
	for _, m := range methods {
		if !javaMethodNamePattern.MatchString(m) {
			return "", nil, fmt.Errorf("dubbojava: %q is not a Java method name", m)
		}
		fmt.Fprintf(&text, "    com.google.protobuf.StringValue %s(com.google.protobuf.StringValue request);\n", m)
	}
	text.WriteString("}\n")
	return strings.ReplaceAll(name, ".", "/") + ".java", []byte(text.String()), nil
}
