//go:build replay

package replay

import "runtime"

// IsOn reports whether the program has the changed runtime.
const IsOn = true

func setBubbleSeed(seed uint64) { runtime.SetBubbleSeed(seed) }
