package outcome

// The root of a tester's request sets the upper half of the seed to testerMark. The seed is the only
// part of the carried text that processes of all versions pass on whatever its value is. One in
// 65,536 other requests has the mark by chance, on either colour.
const (
	testerMark uint32 = 0xfeed << 16
	testerMask uint32 = 0xffff << 16
)

// MarkTester returns the seed for a request that a pass or a rule for testers has decided.
func MarkTester(seed uint32) uint32 { return testerMark | seed&^testerMask }

// IsTester reports whether a request has the mark of [MarkTester] or is in a lane. Such requests are
// not counted, because testers provoke errors.
func IsTester(seed uint32, lane string) bool { return seed&testerMask == testerMark || lane != "" }
