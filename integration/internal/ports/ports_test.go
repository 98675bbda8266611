package ports_test

import (
	"net"
	"strconv"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/internal/ports"
)

func TestClaimReservesAllPortsOfBlock(t *testing.T) {
	b := ports.Block{DefaultPort: 15400, ExtraPortOffsets: []int{-2, 1}}
	first, held, err := b.Claim(0)
	if err != nil {
		t.Fatal(err)
	}
	second, other, err := b.Claim(0)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if first == second {
		t.Errorf("both servers are given port %d", first)
	}
	for _, want := range []int{first, first + 1, first + 2, first - 1, first - 2, first - 3} {
		if port, c, err := b.Claim(want); err == nil {
			c.Close()
			t.Errorf("Claim(%d) = %d while %d is claimed, want an error", want, port, first)
		}
	}
	if err := held.Close(); err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp4", "127.0.0.1:"+strconv.Itoa(first+1))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if _, c, err := b.Claim(first); err == nil {
		c.Close()
		t.Errorf("Claim(%d) = nil error while a server listens at %d", first, first+1)
	}
}
