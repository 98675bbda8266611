//go:build !replay

package replay

// IsOn reports whether the program has the changed runtime.
const IsOn = false

func setBubbleSeed(uint64) {}
