//go:build !linux && !darwin

package printer

import "os"

// IsForegroundTerminal returns false, because that is not known on this system.
func IsForegroundTerminal(*os.File) bool { return false }
