//go:build !unix

package javabundle

import "context"

// lockFile has no effect on systems without advisory locks. Run only one test binary at a time there.
func lockFile(context.Context, string) (unlock func(), err error) { return func() {}, nil }
