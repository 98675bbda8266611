// Package sql92test contains expressions with the results of RocketMQ 5.3.3.
package sql92test

// The results of an expression.
const (
	True    = "true"
	False   = "false" // or NULL
	Invalid = "refused"
)

// MessageProperties contains the properties of the message for which [Cases] are evaluated. The properties
// "nothing" and "nowhere" do not exist.
var MessageProperties = map[string]string{"a": "x", "n": "5", "f": "2.5", "t": "TRUE", "TAGS": "it's", "s": "#7~order:b:1"}

// Cases contains expressions, grouped by their result.
var Cases = []struct {
	Want        string
	Expressions []string
}{
	{True, []string{
		"a = 'x'", "a <> 'y'", "'x' = a", "n = 5", "n = '5'", "n > 4", "n >= 5", "n < 5.5", "f = 2.5", "f > 2.4e0", "-5 < n", "n > -5",
		"n BETWEEN 5 AND 6", "n NOT BETWEEN 6 AND 7", "a IN ('y', 'x')", "a NOT IN ('y')", "TAGS IN ('it''s')", "t = TRUE", "a IS NOT NULL",
		"nothing IS NULL", "nothing = nowhere", "a <> nothing", "TRUE", "TRUE OR nothing", "nothing OR TRUE", "NOT (a = 'y')", "NOT FALSE",
		"s CONTAINS ':b:'", "s NOT CONTAINS ':g:'", "s STARTSWITH '#7'", "s ENDSWITH ':1'", "s NOT STARTSWITH 'order'", "NOT (nothing CONTAINS 'x')",
		"a = 'y' OR n = 5 AND f = 2.5", "(a = 'y' OR n = 5) AND a contains 'x'", "a = 'x' /* so */ AND -- and\nn = 5", "n = 5L",
	}},
	{False, []string{
		"a = 'y'", "a <> 'x'", "A = 'x'", "n = 6", "n > 5", "nothing = 'x'", "nothing <> 'x'", "a = nothing", "nothing IN ('x')", "nothing NOT IN ('x')",
		"nothing > 1", "nothing CONTAINS 'x'", "nothing NOT CONTAINS 'x'", "a CONTAINS ''", "a", "NULL", "NULL OR a = 'y'", "NOT (nothing = 'x')",
		"NOT nothing", "nothing BETWEEN 1 AND 2", "nothing NOT BETWEEN 1 AND 2", "a > 1", "a = 1", "a BETWEEN 1 AND 2", "s ENDSWITH '1:'", "f > n - 1 OR TRUE", "a LIKE 'x' AND", "n = 5.5 AND a",
	}},
	{Invalid, []string{
		"", "a =", "= a", "a > 'x'", "a = NULL", "a IN (1)", "'a' IN ('a')", "a IN ()", "a BETWEEN 2 AND 1", "NOT a IN ('x')", "(a = 'x'", "a CONTAINS 1",
		"a = 'x", "5", "'x'", "a = 1 OR 'x'", "a > TRUE", "a # b", "TRUE = 'x'", "(a = 'x') > 1", "99999999999999999999 = a", "a = 0.0",
	}},
}
