package encodable

import (
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestCheckRefusesOnlyWhatProtobufRefuses(t *testing.T) {
	for name, c := range map[string]struct {
		reply     any
		isRefused bool
	}{
		"valid text":    {wrapperspb.String("库存"), false},
		"invalid text":  {wrapperspb.String("\xff"), true},
		"any bytes":     {wrapperspb.Bytes([]byte("\xff")), false},
		"a nil message": {(*wrapperspb.StringValue)(nil), false},
		"no message":    {"\xff", false},
		"no reply":      {nil, false},
	} {
		if err := Check(c.reply); (err != nil) != c.isRefused {
			t.Errorf("%s: got %v, want an error: %t", name, err, c.isRefused)
		}
	}
}

func TestCheckDoesNotAllocate(t *testing.T) {
	reply := wrapperspb.String("in stock")
	if got := testing.AllocsPerRun(1000, func() { _ = Check(reply) }); got != 0 {
		t.Errorf("got %v allocations, want 0", got)
	}
}
