package printer

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

func TestTextHasLocalTimesThatFlagsAccept(t *testing.T) {
	local := time.Local
	defer func() { time.Local = local }()
	time.Local = time.FixedZone("CST", 8*60*60)
	at := time.Date(2026, 11, 21, 15, 59, 59, 0, time.UTC)
	var out strings.Builder
	p := New(&out, &out, nil)
	log := Log{Out: &out}
	log.WriteLine(at, "gate", "example: "+message.Stamp(at))
	log.WriteLine(at, "gate", "the same day")
	log.WriteLine(at.Add(time.Second), "gate", "the next day")
	WriteTable(&out, [][]string{{"AT", "BY"}, {message.Stamp(at), "ann"}})
	p.Logf("last seen %s\n", message.Stamp(at))
	p.PrintDocument(message.Stamp(at))
	const want = `events from 2026-11-21 23:59:59 +08:00:
23:59:59  gate    example: 2026-11-21 23:59:59 +08:00
23:59:59  gate    the same day
events from 2026-11-22 00:00:00 +08:00:
00:00:00  gate    the next day
AT                          BY
2026-11-21 23:59:59 +08:00  ann
last seen 2026-11-21 23:59:59 +08:00
2026-11-21 15:59:59 UTC`
	if out.String() != want {
		t.Errorf("got\n%s\nwant\n%s", out.String(), want)
	}
	if got, err := value.Time(LocalTimes(message.Stamp(at))); err != nil || !got.Equal(at) {
		t.Errorf("a flag reads %v, %v; want %v", got, err, at)
	}
}
