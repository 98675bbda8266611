package ids

import (
	"strings"
	"testing"
)

// formatReadResult returns the IDs, followed by each warning, or the error.
func formatReadResult(l *List, err error) string {
	if err != nil {
		return "error: " + err.Error()
	}
	return strings.Join(append([]string{strings.Join(l.IDs, "|")}, l.Warnings...), "\nwarning: ")
}

// TestUnambiguousFilesGiveNoWarning: each of these files has exactly one meaning, and gives no warning.
func TestUnambiguousFilesGiveNoWarning(t *testing.T) {
	for want, files := range map[string]map[string]string{
		"10086|10010": {
			"single quotes":         "'10086','10010'\n",
			"curly quotes":          "“10086”，“10010”\n",
			"marked as text":        "'10086\n'10010\n",
			"JSON":                  `["10086", "10010"]`,
			"JSON on lines":         "[\n  10086,\n  10010\n]\n",
			"SQL":                   "('10086', '10010');\n",
			"bullets":               "- 10086\n- 10010\n",
			"full-width digits":     "１００８６\n10010\n",
			"invisible characters":  "\u202d10086\u202c\n\ufeff10010\u200b\n",
			"a name behind the id":  "10086 Ann Lee\n10010 Bob\n",
			"a Chinese name behind": "10086 张三\n10010\u3000李四\n",
			"aligned columns":       "user_id   name\n10086     Ann\n10010     Bob\n",
			"a header in Chinese":   "测试名单\n10086\n10010\n",
			"a header in camelCase": "userId\n10086\n10010\n",
			"a title and a header":  "Testers of May 2026\n\nuser_id\n10086\n10010\n",
			"a title of two cells":  "Exported by,ann\n\nuser_id,name\n10086,Ann\n10010,Bob\n",
			"a repeated header":     "user_id,name\n10086,Ann\nuser_id,name\n10010,Bob\n",
			"psql":                  " user_id \n---------\n   10086\n   10010\n(2 rows)\n\n",
			"psql, two columns":     " name | user_id \n------+---------\n Ann  |   10086\n Bob  |   10010\n(2 rows)\n",
			"psql, unaligned":       "user_id|name\n10086|Ann\n10010|Bob\n(2 rows)\n",
			"psql, any header":      " coalesce \n----------\n   10086\n   10010\n(2 行记录)\n",
			"mysql":                 "+-------+------+\n| uid   | name |\n+-------+------+\n| 10086 | Ann  |\n| 10010 | Bob  |\n+-------+------+\n2 rows in set (0.00 sec)\n",
			"sqlite, box":           "┌───────┐\n│  uid  │\n├───────┤\n│ 10086 │\n│ 10010 │\n└───────┘\n",
			"sqlite, columns":       "uid    name\n-----  ----\n10086  Ann \n10010  Bob \n",
			"Markdown":              "| name | user id |\n|:--|--:|\n| Ann | 10086 |\n| Bob | 10010 |\n",
			"pandas":                ",user_id\n0,10086\n1,10010\n",
			"row numbers":           "序号,用户ID,姓名\n1,10086,张三\n2,10010,李四\n",
			"a name that ends in d": "user,paid\n10086,yes\n10010,no\n",
			"amounts, no header":    "10086,Ann,1.50,2026-12-24\n10010,Bob,2.50,2026-12-25\n",
			"an empty first column": ",10086\n,10010\n",
		},
		"acme|globex": {
			"row numbers":     "No.,tenant name,city\n1,acme,Bern\n2,globex,Rome\n",
			"Chinese":         "序号,租户名称\n1,acme\n2,globex\n",
			"a Chinese title": "租户\nacme\nglobex\n",
			"psql":            " tenant \n--------\n acme\n globex\n(2 rows)\n",
		},
		"13800000001|13800000002": {
			"phones":            "手机号\n13800000001\n13800000002\n",
			"phones with names": "序号,姓名,手机号\n1,张三,13800000001\n2,李四,13800000002\n",
		},
		"ann@example.com|bob@example.com": {"addresses": "Email\nann@example.com\nbob@example.com\n"},
		"Store 12|Store 13":               {"ids with spaces, in quotes": "\"Store 12\"\n\"Store 13\"\n"},
		"o'neil|ann|bob2":                 {"names": "o'neil\nann\nbob2\n"},
		"9|10|11|100":                     {"short numbers": "9\n10\n11\n100\n"},
	} {
		for name, text := range files {
			if got := formatReadResult(Read([]byte(text), Selection{})); got != want {
				t.Errorf("%s: got %s\nwant %s", name, got, want)
			}
		}
	}
}

// TestAmbiguousFilesNeedColumnFlag: the error names a flag, and with that flag the file is read.
func TestAmbiguousFilesNeedColumnFlag(t *testing.T) {
	for _, tt := range []struct{ name, text, column, want string }{
		{"row numbers and names", "No.,company,city\n1,acme,Bern\n2,globex,Rome\n", "company", "acme|globex"},
		{"row numbers without a header", "1,acme\n2,globex\n", "2", "acme|globex"},
		{"filtered row numbers", "3,acme\n17,globex\n", "2", "acme|globex"},
		{"a header that is a comment", "#,tenant\n1,acme\n2,globex\n", "2", "acme|globex"},
		{"a numbered list", "1. acme\n2. globex\n", "2", "acme|globex"},
		{"an id that counts the rows", "id,phone\n1,13800000001\n2,13800000002\n", "phone", "13800000001|13800000002"},
		{"the id of something else", "phone,city_id\n13800000001,571\n13800000002,21\n", "phone", "13800000001|13800000002"},
		{"an unknown column next to phones", "Kundennummer;phone\n10086;13800000001\n10010;13800000002\n", "Kundennummer", "10086|10010"},
		{"numbers that are not ids", "name,employees\nacme,3400\nglobex,5100\n", "name", "acme|globex"},
		{"numbers without a header", "acme,3400\nglobex,5100\n", "1", "acme|globex"},
		{"an empty last cell", "10086,5\n10010,\n", "1", "10086|10010"},
		{"a name before the id", "Ann 10086\nBob 10010\n", "2", "10086|10010"},
		{"an unknown header", "Kundennummer\n10086\n10010\n", "Kundennummer", "10086|10010"},
	} {
		if got := formatReadResult(Read([]byte(tt.text), Selection{})); !strings.HasPrefix(got, "error: ") || !strings.Contains(got, "--column "+tt.column+" ") {
			t.Errorf("%s: got %s\nwant an error with --column %s", tt.name, got, tt.column)
		}
		if got := formatReadResult(Read([]byte(tt.text), Selection{Column: tt.column})); got != tt.want {
			t.Errorf("%s, --column %s: got %s\nwant %s", tt.name, tt.column, got, tt.want)
		}
	}
}

// TestSkippedRowsAndUnusualIDsAreReported: a skipped row and an unusual value give a warning or an error.
func TestSkippedRowsAndUnusualIDsAreReported(t *testing.T) {
	const unlike = "\nwarning: most ids are "
	for text, want := range map[string]string{
		"user_id,spent\n10086,1.50\n10010,2.50\nTotal,4.00\n": "10086|10010\nwarning: skipped rows with totals: line 4 \"Total 4.00\"",
		"姓名,用户编号\n张三,10086\n李四,10010\n合计,2\n":                 "10086|10010\nwarning: skipped rows with totals: line 4 \"合计 2\"",
		"10086\n10010\n共2条\n":                                 "10086|10010\nwarning: skipped rows with totals: line 3 \"共2条\"",
		"acme\ntotal\n":                                       "acme|total\nwarning: kept as an id, but may be the label of a total: line 2 \"total\"",
		"user_id,name\n10086,Ann\nNULL,Bob\n,Carl\n":          "10086\nwarning: skipped rows without an id: line 3, line 4",
		"10086\n1OO10\n10020\n":                               "10086|1OO10|10020" + unlike + "numbers; these differ, but were kept: line 2 \"1OO10\"",
		"10086\n10010 Bob\n10020\n":                           "10086|10010 Bob|10020" + unlike + "numbers; these differ, but were kept: line 2 \"10010 Bob\"",
		"13800000001\n1380000002\n13800000003\n":              "13800000001|1380000002|13800000003" + unlike + "numbers of 11 digits; these differ, but were kept: line 2 \"1380000002\"",
		"u1\nu2\nend\n":                                       "u1|u2|end" + unlike + "letters and digits; these differ, but were kept: line 3 \"end\"",
		"tenant\nacme\n":                                      "tenant|acme\nwarning: line 1: \"tenant\" was read as an id; if it is a header, add --column tenant",
		"\"10,086\"\n":                                        `error: line 1: "10,086" contains digit group separators: want only the digits, as requests send them`,
		"138 0000 0001\n":                                     `error: line 1: "138 0000 0001" contains digit group separators: want only the digits, as requests send them`,
		"ann'\nbob\n":                                         `error: line 1: "ann'" contains a stray quote or bracket: want one id per line, or a table`,
	} {
		if got := formatReadResult(Read([]byte(text), Selection{})); got != want {
			t.Errorf("%q: got %s\nwant %s", text, got, want)
		}
	}
}

func TestLineAndCellLimits(t *testing.T) {
	for want, text := range map[string]string{"limit of 4000000": strings.Repeat("\n", maxLines+1), "limit of 20000000 cells": strings.Repeat(",", maxCells+1)} {
		if got := formatReadResult(Read([]byte(text), Selection{})); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

// FuzzRead: a list contains only IDs that a list of lines can hold.
func FuzzRead(f *testing.F) {
	for _, text := range []string{"a,b\n1,2\n", " id \n----\n 1\n(1 row)\n", "['1', \"2\"]", "1 Ann\n2 Bob # x\nTotal 2", "sep=;\n\"a\n\";1"} {
		f.Add(text, "")
		f.Add(text, "2")
	}
	f.Fuzz(func(t *testing.T, text, column string) {
		l, err := Read([]byte(text), Selection{Column: column})
		if err != nil {
			return
		}
		for _, id := range l.IDs {
			if id == "" || id != strings.TrimSpace(id) || strings.ContainsAny(id, "#\r\n") {
				t.Errorf("got the id %q", id)
			}
		}
	})
}
