package condition

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/twmb/murmur3"
)

// TestMurmur3 compares the hash with published test vectors: processes of all versions must get
// the same result, and so must other programs that compute a point.
func TestMurmur3(t *testing.T) {
	for _, v := range []struct {
		text string
		seed uint32
		want uint32
	}{
		{"", 0, 0}, {"", 1, 0x514e28b7}, {"", 0xffffffff, 0x81f16f39}, {"abc", 0, 0xb3dd93fa}, {"Hello, world!", 0, 0xc0363e43},
		{"aaaa", 0x9747b28c, 0x5a97808a}, {"test", 0x9747b28c, 0x704b81dc}, {"Hello, world!", 0x9747b28c, 0x24884cba},
		{"The quick brown fox jumps over the lazy dog", 0x9747b28c, 0x2fa826cd},
	} {
		if got := murmur3.SeedStringSum32(v.seed, v.text); got != v.want {
			t.Errorf("%q, seed %#x: %#x, want %#x", v.text, v.seed, got, v.want)
		}
		if got, want := point(v.seed, v.text), v.want%10_000; got != want {
			t.Errorf("Point(%#x, %q) = %d, want %d", v.seed, v.text, got, want)
		}
	}
}

// chiSquare returns the probability of a deviation of at least this size by chance (Wilson and
// Hilferty's approximation).
func chiSquare(counts []int, expected float64) float64 {
	sum := 0.0
	for _, n := range counts {
		sum += (float64(n) - expected) * (float64(n) - expected) / expected
	}
	df := float64(len(counts) - 1)
	z := (math.Cbrt(sum/df) - (1 - 2/(9*df))) / math.Sqrt(2/(9*df))
	return 0.5 * math.Erfc(z/math.Sqrt2)
}

const minPValue = 0.001

// TestSplitIsEven: values of many kinds, and requests, are evenly distributed on the scale.
func TestSplitIsEven(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	const n, cells = 200_000, 100
	for name, id := range map[string]func(i int) string{
		"counted": strconv.Itoa,
		"padded":  func(i int) string { return fmt.Sprintf("tenant-%08d", i) },
		"phones":  func(i int) string { return strconv.Itoa(13800000000 + i*7) },
		"random":  func(int) string { return fmt.Sprintf("%016x", random.Uint64()) },
	} {
		counts := make([]int, cells)
		for i := range n {
			counts[point(salt("checkout\n2026-11-21-a"), id(i))*cells/points]++
		}
		if p := chiSquare(counts, n/cells); p < minPValue {
			t.Errorf("%s: p = %g, want %g or more", name, p, minPValue)
		}
	}
	for name, seed := range map[string]func(i int) uint32{
		"counted seeds": func(i int) uint32 { return uint32(i) },
		"random seeds":  func(int) uint32 { return random.Uint32() },
	} {
		counts := make([]int, cells)
		for i := range n {
			counts[percentLeaf{salt: salt("x")}.hashPosition(seed(i))*cells/points]++
		}
		if p := chiSquare(counts, n/cells); p < minPValue {
			t.Errorf("%s: p = %g, want %g or more", name, p, minPValue)
		}
	}
}

// TestChiSquare: the test itself can detect a deviation, and returns the value from a table.
func TestChiSquare(t *testing.T) {
	if p := chiSquare([]int{1100, 900}, 1000); p > minPValue {
		t.Errorf("1100 to 900: p = %g", p)
	}
	skewed := make([]int, 10) // a sum of 16.92 with 9 degrees of freedom is p = 0.05
	for i := range skewed {
		skewed[i] = 100_000
	}
	d := int(math.Sqrt(16.92 * 100_000 / 2))
	skewed[0], skewed[1] = skewed[0]+d, skewed[1]-d
	if p := chiSquare(skewed, 100_000); math.Abs(p-0.05) > 0.002 {
		t.Errorf("p = %g, want 0.05", p)
	}
}

// TestLargerPercentageKeepsAllMembers: a larger percentage contains all members of a smaller one.
func TestLargerPercentageKeepsAllMembers(t *testing.T) {
	steps := []float64{0.5, 1, 5, 20, 40, 60, 80, 100}
	tests := make([]Test, len(steps))
	for i, p := range steps {
		tests[i] = compile(t, "salt", Condition{Attribute: "a", Percent: p})
	}
	counts := make([]int, len(steps))
	const users = 20_000
	for u := range users {
		was := No
		for i := range tests {
			is := tests[i].Ask(request("a", "user-"+strconv.Itoa(u)), &Values{})
			if was == Yes && is != Yes {
				t.Fatalf("user %d is in at %v%%, but not at %v%%", u, steps[i-1], steps[i])
			}
			if was = is; is == Yes {
				counts[i]++
			}
		}
	}
	for i, p := range steps {
		want := p * users / 100
		if off := math.Abs(float64(counts[i]) - want); off > 4*math.Sqrt(want) {
			t.Errorf("%v%%: %d users, want about %.0f", p, counts[i], want)
		}
	}
}

// TestSaltsAreIndependent: the members of a 10 % group by one salt are not more likely to be in a
// 10 % group by another salt.
func TestSaltsAreIndependent(t *testing.T) {
	const users, cells = 100_000, 10
	counts := make([]int, cells*cells)
	a, b := salt("checkout\nrelease-1"), salt("checkout\nrelease-2")
	for u := range users {
		id := strconv.Itoa(u)
		counts[point(a, id)*cells/points*cells+point(b, id)*cells/points]++
	}
	if p := chiSquare(counts, users/cells/cells); p < minPValue {
		t.Errorf("p = %g, want %g or more", p, minPValue)
	}
}
