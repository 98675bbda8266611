package converge_test

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/converge"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

func TestMain(m *testing.M) {
	dubbotest.Main()
	leakcheck.Main(m)
}

func TestEveryProcessFollows(t *testing.T) {
	target := soak.Pick(
		converge.Target{Readers: 5, Callers: 2, PlainCallers: 1, ShareChanges: 2, Aborts: 1},
		converge.Target{Readers: 50, Callers: 6, PlainCallers: 2, ShareChanges: 3, Aborts: 2})
	target.Addr = devstack.RunT(t).Addr()
	shares, aborts := converge.Run(t, target)
	t.Logf("shares\n%saborts\n%s", shares, aborts)
}
