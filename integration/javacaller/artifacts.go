package javacaller

import (
	"context"
	_ "embed"
	"fmt"

	"github.com/bluegreen-go/bluegreen/integration/internal/dubbojava"
	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
)

// DubboVersion is the version of Dubbo that the caller uses.
const DubboVersion = dubbojava.Version

//go:embed java/Caller.java
var javaSource []byte

func javaBundle() javabundle.Bundle { return dubbojava.Bundle("Caller", javaSource) }

// resolveBundle returns the files of a caller, which include the interface of its service.
func resolveBundle(ctx context.Context, cfg Config) (*javabundle.Resolved, error) {
	if cfg.Interface == "" {
		return javaBundle().Resolve(ctx)
	}
	b, err := dubbojava.WithInterface(javaBundle(), cfg.Interface, cfg.Methods)
	if err != nil {
		return nil, fmt.Errorf("javacaller: %w", err)
	}
	return b.Resolve(ctx)
}

// Prepare downloads and checks the caller's artifacts (about 30 MB, once per machine), so that a
// later Start needs no network. Pass it to loopback.Main.
func Prepare(ctx context.Context) error {
	_, err := javaBundle().Resolve(ctx)
	return err
}
