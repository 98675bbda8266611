package soak

import "testing"

func TestPick(t *testing.T) {
	t.Setenv(Env, "")
	if got := Pick(20, 4000); got != 20 {
		t.Errorf("Pick = %d, want the sample", got)
	}
	t.Setenv(Env, "1")
	if got := Pick(20, 4000); got != 4000 {
		t.Errorf("Pick = %d, want the long form", got)
	}
}
