package ids

import (
	"encoding/csv"
	"errors"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

const ambiguousColumnMessage = "error: cannot tell which column has the ids; add one of these flags:"

func TestRead(t *testing.T) {
	for _, tt := range []struct{ name, text, column, want string }{
		{"one a line", "10086\n10010\n", "", "10086 10010"},
		{"comments", "ann # the boss, since May\n\n# all\nbob smith\n", "", "ann bob smith"},
		{"an id with a #", "ann\nuser#1\n", "", `error: line 2: "user#1" contains #, which is not allowed in an id: want an id without #, or a space before the # of a comment`},
		{"a quoted id with a #", "\"user #1\"\n", "", `error: line 1: "user #1" contains #, which is not allowed in an id`},
		{"a comment without a space", "10086#ann\n", "", `error: line 1: "10086#ann" contains #, which is not allowed in an id`},
		{"a # in another column", "user_id,name\n10086,Ann#1\n10010,Bob\n", "", "10086 10010"},
		{"a comment after cells", "10086, 10010 # ann, bob\n", "", "10086 10010"},
		{"a comment after a wide space", "10086\u3000# ann\n", "", "10086"},
		{"a comment before the ids", "name,user_id\nAnn,10086\nBob #2,10010\n", "", `error: line 3: "#" begins a comment before the column with the ids: want quotes around the cell that contains the #`},
		{"a comment after a quoted id", "\"ann\" # the boss\n\"bob\"\n", "", "ann bob"},
		{"a # in a cell of two lines", "name,address,user_id\nAnn,\"Street 1\nApt #3\",10086\nBob,x,10010\n", "", "10086 10010"},
		{"an open quote", "user_id,name\n10086,Ann\n10010,\"Bob\n10020,Carl\n", "", `error: line 3: "\"" starts an unterminated quoted cell: want a closing quote`},
		{"quotes in a cell", "user_id,name\n10086,\"the \"boss\" here\"\n10010,5\" tall\n10020,\"say \"\"hi\"\", #1\"\n", "", "10086 10010 10020"},
		{"Windows", "\ufeff10086\r\n10010\r\n", "", "10086 10010"},
		{"quotes", "\"10086\"\n\"10010\"\n", "", "10086 10010"},
		{"semicolons at the end", "10086;\n10010;\n", "", "10086 10010"},
		{"several on a line", "10086,10010", "", "10086 10010"},
		{"several on lines", "1,2,3\n4,5\n", "", "1 2 3 4 5"},
		{"blanks between numbers", "1 2 3\n4\n", "", "1 2 3 4"},
		{"commas of a Chinese keyboard", "10086，10010", "", "10086 10010"},
		{"a header", "user_id\n10086\n10010\n", "", "10086 10010"},
		{"a header of names", "user_id\nann\nbob\n", "", "ann bob"},
		{"a name that could be a header", "user\nann\nbob\n", "", "user ann bob"},
		{"columns", "user_id,name\n10086,Ann\n10010,Bob\n", "", "10086 10010"},
		{"the second column", "name;user_id\nAnn;10086\nBob;10010\n", "", "10086 10010"},
		{"columns of Excel", "用户编号\t姓名\n10086\t张三\n10010\t李四\n", "", "10086 10010"},
		{"columns without a header", "10086,Ann\n10010,Bob\n", "", "10086 10010"},
		{"a column without an id", "id,name\n10086,Ann\n,Bob\n", "", "10086"},
		{"a formula as text", "id,name\n=\"0086\",Ann\n", "", "0086"},
		{"the named column", "id,phone\n1,13800138000\n2,13900139000\n", "phone", "13800138000 13900139000"},
		{"the numbered column", "1,13800138000\n2,13900139000\n", "2", "13800138000 13900139000"},
		{"nothing", "\n\n# nobody\n", "", ""},
		{"two columns of ids", "user_id,order_id\n1,2\n3,4\n", "", ambiguousColumnMessage + "\n  --column user_id for \"1\", \"3\"\n  --column order_id for \"2\", \"4\"\n  --column all for every cell"},
		{"two columns of numbers", "1,13800138000\n2,13900139000\n", "", ambiguousColumnMessage + "\n  --column 1 for \"1\", \"2\"\n  --column 2 for \"13800138000\""},
		{"a title", "Report of May,,\n\nuser_id,name,city\n1,Ann,Rome\n2,Bob,Rome\n", "", "1 2"},
		{"a separator for Excel", "sep=;\nuser_id;name\n1;Ann, the boss\n", "", "1"},
		{"a header only", "user_id,name\n", "", ""},
		{"a table between rulers", "===\nid,name,city\n1,Ann,Rome\n===\n", "", "1"},
		{"decimals", "id\n10086.0\n", "", `error: line 2: "10086.0" is an id that was saved as a decimal number: want 10086`},
		{"an old Mac", "10086\r10010\r", "", "10086 10010"},
		{"every cell", "ann,bob\ncarl,dora\n", "all", "ann bob carl dora"},
		{"no such column", "user_id,name\n1,Ann\n", "userid", `error: "userid" is not a column of the file: want user_id or name; did you mean user_id?`},
		{"rounded", "10086\n6.22202E+18\n", "", `error: line 2: "6.22202E+18" is an id that a spreadsheet has rounded`},
		{"rounded to zeros", "6222021234567890000\n6222021234567810000\n", "", `error: "6222021234567890000" is an id that a spreadsheet has rounded (all long ids in the file end in zeros)`},
		{"long", "6222021234567890000\n6222021234567890123\n", "", "6222021234567890000 6222021234567890123"},
		{"a damaged workbook", "PK\x03\x04....xl/workbook.xml", "", "error: cannot read the workbook"},
	} {
		l, err := Read([]byte(tt.text), Selection{Column: tt.column})
		got := ""
		if err != nil {
			got = "error: " + err.Error()
		} else {
			got = strings.Join(l.IDs, " ")
		}
		if got != tt.want && (err == nil || !strings.HasPrefix(got, tt.want)) {
			t.Errorf("%s: got %s\nwant %s", tt.name, got, tt.want)
		}
	}
}

// TestEncodings: a table saved by a Chinese Excel returns the IDs in each encoding that
// Excel offers.
func TestEncodings(t *testing.T) {
	const table = "用户编号,姓名\r\n10086,张三\r\n10010,李四\r\n"
	for name, e := range map[string]encoding.Encoding{
		"GBK": simplifiedchinese.GBK, "UTF-16": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), "UTF-8 with a mark": unicode.UTF8BOM,
	} {
		raw, err := e.NewEncoder().String(table)
		if err != nil {
			t.Fatal(err)
		}
		if l, err := Read([]byte(raw), Selection{}); err != nil || !slices.Equal(l.IDs, []string{"10086", "10010"}) || l.Column != "用户编号" {
			t.Errorf("%s: got %+v, %v", name, l, err)
		}
	}
	raw, _ := simplifiedchinese.GBK.NewEncoder().String("张三\n李四\n")
	if _, err := Read([]byte(raw), Selection{}); err == nil || !strings.Contains(err.Error(), `the id "张三" may be misread: save the file as UTF-8`) {
		t.Errorf("ids in GBK: got %v, want the encoding", err)
	}
	for name, raw := range map[string]string{
		"xls": "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1\x00", "gzip": "\x1f\x8b\x08\x00", "UTF-16 without a mark": "1\x000\x00\n\x00", "Windows-1252": "Jos\xe9,10086\n",
	} {
		if _, err := Read([]byte(raw), Selection{}); !errors.Is(err, errNotAList) {
			t.Errorf("%s: got %v, want %v", name, err, errNotAList)
		}
	}
}

// TestIDsRoundTripThroughEachFormat: reading returns the same IDs for each format in which a list can be
// saved.
func TestIDsRoundTripThroughEachFormat(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		id := rapid.StringMatching(`[a-z]{0,3}[0-9]{1,12}(@[a-z]{1,5})?`).Filter(func(s string) bool { return !scientificNotationPattern.MatchString(s) })
		want := rapid.SliceOfN(id, 2, 20).Draw(t, "ids")
		if got, err := Read([]byte((&List{IDs: want}).Text()), Selection{}); err != nil || !slices.Equal(got.IDs, want) {
			t.Fatalf("lines: got %+v, %v, want %q", got, err, want)
		}
		var b strings.Builder
		out := csv.NewWriter(&b)
		out.Comma = rapid.SampledFrom([]rune{',', ';', '\t', '|'}).Draw(t, "separator")
		out.UseCRLF = rapid.Bool().Draw(t, "Windows")
		first := rapid.Bool().Draw(t, "first")
		write := func(id, name string) {
			cells := []string{name, id}
			if first {
				cells = []string{id, name}
			}
			if err := out.Write(cells); err != nil {
				t.Fatal(err)
			}
		}
		write("user_id", "name")
		for _, id := range want {
			write(id, rapid.SampledFrom([]string{"Ann", "Smith, Bob", `the "boss"`, "", "Flat 2\n# 3", "张三"}).Draw(t, "name"))
		}
		out.Flush()
		if got, err := Read([]byte(b.String()), Selection{}); err != nil || !slices.Equal(got.IDs, want) {
			t.Fatalf("%s\ngot %+v, %v, want %q", b.String(), got, err, want)
		}
	})
}

func TestMarkdownCodeFenceIsRejected(t *testing.T) {
	if l, err := Read([]byte("```\n10086\n```\n"), Selection{}); err == nil || !strings.Contains(err.Error(), "code fence") {
		t.Errorf("got %+v, %v", l, err)
	}
}
