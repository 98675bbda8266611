package condition

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
)

// parseCondition parses one condition from YAML.
func parseCondition(t testing.TB, text string) Condition {
	t.Helper()
	var c Condition
	if err := yaml.Unmarshal([]byte(text), &c); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return c
}

// validationErrors returns the errors of Validate, one per line.
func validationErrors(c Condition) string {
	var all []string
	c.Validate(func(field string, err error) { all = append(all, field+": "+err.Error()) })
	return strings.Join(all, "\n")
}

var listExpiry = time.Date(2126, 12, 24, 0, 0, 0, 0, time.UTC)

func compile(t testing.TB, salt string, when ...Condition) Test {
	t.Helper()
	friends, err := NewList(Header{Name: "friends"}, "ann\nbob")
	if err != nil {
		t.Fatal(err)
	}
	guests := *friends
	guests.Expires = listExpiry
	c := &Compiler{Salt: salt, Lists: func(name string) *List {
		return map[string]*List{"friends": friends, "guests": &guests}[name]
	}}
	test, err := c.Compile(when)
	if err != nil {
		t.Fatal(err)
	}
	return test
}

// request returns a request with attributes, given as pairs of name and value.
func request(kv ...string) *Request {
	return &Request{Attributes: func(name string) (string, bool) {
		for i := 0; i < len(kv); i += 2 {
			if kv[i] == name {
				return kv[i+1], true
			}
		}
		return "", false
	}}
}

func TestAskEvaluatesConditions(t *testing.T) {
	const chrome = "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/120.0 Safari/537.36"
	tests := []struct{ condition, yes, no, unknown string }{
		{"{attribute: a, in: [x, y]}", "x|y", "z||X", ""},
		{"{attribute: a, in: [a, b, c, d, e, f, g, h, i, j]}", "a|j", "z", ""},
		{"{attribute: a, list: friends}", "ann|bob", "eve||an|ann\nbob", ""},
		{"{attribute: a, list: absent}", "", "", "ann"},
		{"{attribute: a, prefix: qa-}", "qa-|qa-1", "qa|q", ""},
		{"{attribute: a, glob: '*.example.com'}", "www.example.com", "example.com|a/b.example.com", ""},
		{"{attribute: a, match: '^1[3-9][0-9]{9}$'}", "13800000000", "12800000000|x", ""},
		{"{attribute: a, number: {from: 18, below: 65}}", "18|64.9|20", "17.99|65|-20", "x|1-2||1.2.3|1e9|-"},
		{"{attribute: a, number: {below: -1.5}}", "-2", "-1.5|0", ""},
		{"{attribute: a, version: {from: 2.3.0, below: '3'}}", "2.3.0|v2.4.1|2.10|2.99.0+build.7", "2.2.9|3.0.0|2.3.0-rc.1", "latest|2.3.0.1|"},
		{"{attribute: a, network: [10.0.0.0/8, '2001:db8::/32']}", "10.1.2.3|::ffff:10.1.2.3|2001:db8::1", "11.0.0.1|2001:db9::1", "x|10.1.2.3:80|"},
		{"{attribute: a, agent: [mobile, tablet]}", "Mozilla/5.0 (iPhone; CPU iPhone OS 17_0) Mobile/15E148|Mozilla/5.0 (Linux; Android 14; Tab) Safari/537.36",
			chrome + "|curl/8.5|Mozilla/5.0 (compatible; Googlebot/2.1)", ""},
		{"{attribute: a, agent: [program]}", "curl/8.5|Go-http-client/1.1", chrome, ""},
		{"{attribute: a, percent: 100}", "x|y", "", ""},
		{"{attribute: a, thousandths: 30}", "29|1029|5000|0|18446744073709551616029", "30|999|1030", "x|12a||-5"},
		{"{chance: 100}", "x", "", ""},
		{"{not: {attribute: a, in: [x]}}", "y", "x", ""},
		{"{not: {attribute: a, number: {from: 1}}}", "0", "1", "x"},
		{"{any: [{attribute: a, in: [x]}, {attribute: b, in: [x]}]}", "x", "", "y"},
		{"{all: [{attribute: a, in: [x]}, {attribute: b, in: [x]}]}", "", "y", "x"},
	}
	for _, tt := range tests {
		c := parseCondition(t, tt.condition)
		if p := validationErrors(c); p != "" {
			t.Errorf("%s: %s", tt.condition, p)
			continue
		}
		test := compile(t, "s", c)
		for want, values := range map[Answer]string{Yes: tt.yes, No: tt.no, Unknown: tt.unknown} {
			if values == "" {
				continue
			}
			for v := range strings.SplitSeq(values, "|") {
				if got := test.Ask(request("a", v), &Values{}); got != want {
					t.Errorf("%s: %q is %v, want %v", tt.condition, v, got, want)
				}
			}
		}
		if c.Chance == 0 && test.Ask(request(), &Values{}) != Unknown {
			t.Errorf("%s: %v without the attribute, want unknown", tt.condition, test.Ask(request(), &Values{}))
		}
	}
}

func TestTime(t *testing.T) {
	weekend := parseCondition(t, "{time: {days: [sat], from: '22:00', to: '02:00', zone: Asia/Shanghai}}")
	test := compile(t, "", weekend)
	if got := test.Ask(request(), &Values{}); got != Unknown {
		t.Errorf("without a clock: %v, want unknown", got)
	}
	for at, want := range map[string]Answer{
		"2026-11-21T14:00:00Z": Yes, // Saturday, 22:00
		"2026-11-21T17:59:00Z": Yes, // Sunday, 01:59
		"2026-11-21T18:00:00Z": No,
		"2026-11-20T14:00:00Z": No,
	} {
		now, err := time.Parse(time.RFC3339, at)
		if err != nil {
			t.Fatal(err)
		}
		if got := test.Ask(&Request{Now: func() time.Time { return now }}, &Values{}); got != want {
			t.Errorf("%s: %v, want %v", at, got, want)
		}
	}
	weekend.Time.Zone = "Nowhere/Land" // a machine without the zone still accepts the document
	test = compile(t, "", weekend)
	if got := test.Ask(&Request{Now: time.Now}, &Values{}); got != Unknown || validationErrors(weekend) != "" || weekend.Time.Validate() == nil {
		t.Errorf("unknown zone: %v, %q, want unknown, and an error of the window only", got, validationErrors(weekend))
	}
}

func TestValidate(t *testing.T) {
	for text, want := range map[string]string{
		"{}":                                                                   ": the condition has no operator: want one of in, list",
		"{attribute: a}":                                                       ": the condition has no operator",
		"{in: [x]}":                                                            "attribute: operator in requires an attribute",
		"{attribute: a, chance: 5}":                                            "attribute: operator chance takes no attribute",
		"{attribute: a, in: [x], prefix: y}":                                   ": the condition has several operators (in and prefix)",
		"{attribute: a, glob: '[x'}":                                           "glob: syntax error in pattern",
		"{attribute: a, match: '(?=x)'}":                                       "match: error parsing regexp: invalid or unsupported Perl syntax: `(?=` (only RE2",
		"{attribute: a, number: {from: x}}":                                    `number: "x" is not a number`,
		"{attribute: a, number: {from: 5, below: 5}}":                          "number: the range is empty",
		"{attribute: a, number: {}}":                                           "number: the range is empty",
		"{attribute: a, version: {from: latest}}":                              `version: "latest" is not a version`,
		"{attribute: a, version: {from: '3', below: 2}}":                       "version: the range is empty",
		"{attribute: a, network: [10.0.0.1/8]}":                                "network: 10.0.0.1/8 has bits set beyond its prefix length: want 10.0.0.0/8",
		"{attribute: a, network: [10.0.0.1]}":                                  "network: netip.ParsePrefix",
		"{attribute: a, agent: [phone]}":                                       `agent: "phone" is not a known class of user agents`,
		"{attribute: a, percent: 101}":                                         "percent: invalid percentage 101",
		"{attribute: a, percent: -1}":                                          "percent: invalid percentage -1",
		"{attribute: a, percent: 0.001}":                                       "percent: invalid percentage 0.001",
		"{attribute: a, thousandths: 1001}":                                    "thousandths: 1001 is out of range (want 1 to 1000)",
		"{chance: .nan}":                                                       "chance: invalid percentage NaN",
		"{attribute: a, list: No Name}":                                        `list: bad name "No Name"`,
		"{time: {from: '9', to: '10:00'}}":                                     `time: "9" is not a time of day`,
		"{not: {any: [{chance: 1}, {attribute: a}]}}":                          "not.any[1]: the condition has no operator",
		strings.Repeat("{not: ", 10) + "{chance: 1}" + strings.Repeat("}", 10): "nested more than 8 levels deep",
	} {
		if got := validationErrors(parseCondition(t, text)); !strings.Contains(got, want) || strings.Count(got, "\n") > 0 {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

func TestExplain(t *testing.T) {
	test := compile(t, "", parseCondition(t, "{any: [{attribute: city, in: [bj, sh]}, {not: {attribute: age, number: {from: 18}}}]}"))
	var b strings.Builder
	for _, l := range test.Explain(request("city", "sh")) {
		fmt.Fprintf(&b, "%d|%s|%s %v|%s\n", l.Depth, l.Text, l.Value, l.Found, l.Answer)
	}
	const want = `0|any of| false|yes
1|city in bj, sh|sh true|yes
1|not| false|unknown
2|age is a number from 18| false|unknown
`
	if b.String() != want {
		t.Errorf("got\n%swant\n%s", b.String(), want)
	}
}

// TestAttributeIsReadOnce: two rules with the same attribute read it from the request only once.
func TestAttributeIsReadOnce(t *testing.T) {
	c := &Compiler{}
	a, errA := c.Compile([]Condition{{Attribute: "a", In: []string{"x"}}})
	b, errB := c.Compile([]Condition{{Attribute: "a", Prefix: "y"}, {Attribute: "b", Prefix: "y"}})
	if errA != nil || errB != nil {
		t.Fatal(errA, errB)
	}
	reads := 0
	r := &Request{Attributes: func(name string) (string, bool) { reads++; return "y", name == "a" }}
	v := &Values{}
	for range 3 {
		if a.Ask(r, v) != No || b.Ask(r, v) != Unknown {
			t.Error("wrong answers")
		}
	}
	if reads != 2 {
		t.Errorf("%d reads, want 2", reads)
	}
}

// An expired list matches no request, and the negated condition does not match either.
func TestExpiredList(t *testing.T) {
	in, out := parseCondition(t, "{attribute: a, list: guests}"), parseCondition(t, "{not: {attribute: a, list: guests}}")
	for _, tt := range []struct {
		now          func() time.Time
		listed, rest Answer
	}{
		{func() time.Time { return listExpiry.Add(-1) }, Yes, No},
		{func() time.Time { return listExpiry }, Unknown, Unknown},
		{nil, Unknown, Unknown},
	} {
		r := request("a", "ann")
		r.Now = tt.now
		listed, rest := compile(t, "", in), compile(t, "", out)
		if a, b := listed.Ask(r, &Values{}), rest.Ask(r, &Values{}); a != tt.listed || b != tt.rest {
			t.Errorf("got %v and %v, want %v and %v", a, b, tt.listed, tt.rest)
		}
		if text := listed.Explain(r)[0].Text; strings.Contains(text, "expired at 2126-12-24") != (tt.listed == Unknown) {
			t.Errorf("explained as %q", text)
		}
	}
}

func TestNoAllocations(t *testing.T) {
	var many []Condition
	for _, text := range []string{
		"{attribute: a, in: [a, b, c, d, e, f, g, h, i, j, 127.0.0.1]}", "{attribute: a, glob: '*.0.0.1'}", "{attribute: a, match: '^127'}",
		"{attribute: a, network: [127.0.0.0/8]}", "{attribute: v, version: {from: 1.2.3}}", "{attribute: n, number: {from: 1}}", "{attribute: n, list: friends}", "{attribute: n, list: guests}",
		"{attribute: a, percent: 99}", "{attribute: n, thousandths: 999}", "{chance: 99}", "{attribute: a, agent: [program]}",
		"{time: {from: '00:00', to: '23:59', zone: Asia/Shanghai}}", "{attribute: missing, in: [x]}", "{not: {attribute: a, prefix: x}}",
	} {
		many = append(many, parseCondition(t, text))
	}
	all := compile(t, "", Condition{Any: []Condition{{Not: &Condition{All: many}}}}) // evaluates all conditions
	attributes := request("a", "127.0.0.1", "v", "1.20.0-beta.20260101+build", "n", "12.5").Attributes
	for i := range many {
		one := compile(t, "", many[i])
		var got Answer
		if n := testing.AllocsPerRun(100, func() { r := Request{Attributes: attributes, Now: time.Now}; got = one.Ask(&r, &Values{}) }); n != 0 {
			t.Errorf("%s: %.0f allocations, want 0 (%v)", many[i], n, got)
		}
	}
	if n := testing.AllocsPerRun(100, func() { r := Request{Attributes: attributes, Now: time.Now}; all.Ask(&r, &Values{}) }); n != 0 {
		t.Errorf("all together: %.0f allocations, want 0", n)
	}
}
