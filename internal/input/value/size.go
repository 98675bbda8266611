package value

import (
	"fmt"
	"math"
)

// Size returns a number of bytes in the form that messages use, such as 256 KiB. It rounds up, so
// that a size above a limit never looks equal to the limit.
func Size(bytes int64) string {
	unit, name := 1.0, "bytes"
	switch {
	case bytes >= 1<<20:
		unit, name = 1<<20, "MiB"
	case bytes >= 1<<10:
		unit, name = 1<<10, "KiB"
	}
	return fmt.Sprintf("%g %s", math.Ceil(float64(bytes)/unit*10)/10, name)
}
