package printer

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
)

// LocalTimes returns a text with its times in the zone of this host. The functions of this package that write lines
// and tables apply it. Stored documents and JSON keep their times.
func LocalTimes(text string) string { return status.InZone(text, time.Local) }
