package script

// Mistake is a fault in the set-up of one [Dubbo] process.
type Mistake string

// The mistakes.
const (
	TestGroup      Mistake = "test group"      // it registers in the group TEST
	SecondRegistry Mistake = "second registry" // it also registers in the namespace base, and no variable names its rules
	OtherRules     Mistake = "other rules"     // the same, but its rules are in base
	WrongReference Mistake = "wrong reference" // it refers to the next service with the dubbo group staging
)

// MistakeFile returns the name of the file that gives the next process of a unit a [Mistake].
func MistakeFile(unit string) string { return unit + ".mistake" }
