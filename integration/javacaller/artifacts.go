package javacaller

import (
	"context"
	_ "embed"

	"github.com/bluegreen-go/bluegreen/integration/internal/dubbojava"
	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
)

// DubboVersion is the version of Dubbo that the caller uses.
const DubboVersion = dubbojava.Version

//go:embed java/Caller.java
var source []byte

func bundle() javabundle.Bundle { return dubbojava.Bundle("Caller", source) }

// Prepare downloads and checks the caller's artifacts (about 30 MB, once per machine), so that a
// later Start needs no network. Pass it to loopback.Main.
func Prepare(ctx context.Context) error {
	_, err := bundle().Resolve(ctx)
	return err
}
