package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// runArgs runs a command line with arguments that may contain blanks.
func (d *testCLI) runArgs(args ...string) (code int, stdout, stderr string) {
	var out, errs bytes.Buffer
	code = cli.Run(d.t.Context(), cli.Environment{Out: &out, Err: &errs, Connect: d.connect}, append(args, "--by", "ann@desk"))
	return code, out.String(), errs.String()
}

// TestListsInFlags checks that flags accept lists with all common separators. For an unknown name,
// the error suggests the most similar one.
func TestListsInFlags(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		for i, services := range []string{"order,payment", "order, payment", "order\npayment\n", "order，payment，", "order payment"} {
			name := fmt.Sprintf("shop%d", i)
			if code, out, errs := d.runArgs("channel", "create", name, "--services", services); code != exit.OK {
				t.Errorf("%q: exit %d: %s%s", services, code, out, errs)
			}
			var ch sdk.Channel
			if err := json.Unmarshal([]byte(d.mustRun("channel get -o json "+name)), &ch); err != nil || strings.Join(ch.Services, " ") != "order payment" {
				t.Errorf("%q: got services %q, %v", services, ch.Services, err)
			}
		}
		for replicas, want := range map[string]string{
			"order=0, payment=3":        "payment/blue short 1 of 3",
			"order=0\npayment=3":        "payment/blue short 1 of 3",
			"order=0;payment/Blue=3":    "payment/blue short 1 of 3",
			"order=0,paymnet=3":         `--replicas: "paymnet" is not a service of channel shop0: want order or payment; did you mean payment?`,
			"order=0,payment/bleu=3":    `"bleu" is not a colour: want blue or green; did you mean blue?`,
			"order=0,payment/blue=many": "want service=number or service/colour=number",
		} {
			if code, out, errs := d.runArgs("wait", "shop0", "--replicas", replicas, "--timeout", "1 s"); code == exit.OK || !strings.Contains(out+errs, want) {
				t.Errorf("%q: exit %d, want %q in\n%s%s", replicas, code, want, out, errs)
			}
		}
		d.expectExit("mq status shop0 --service paymnet", exit.Usage, `--service: "paymnet" is not a service of channel shop0`, "did you mean payment?")
		d.mustRun("activate shop0 --replicas order=0,payment=0 --timeout 1min")
		if code, _, errs := d.runArgs("share", "shop0", "blue=1,", "green=99"); code != exit.OK {
			t.Errorf("share: exit %d: %s", code, errs)
		}
		d.expectExit("share shop0 blue=0.5 green=99.5", exit.Usage, `"0.5" is not a whole number`, "shares are relative")
		d.expectExit("wait shop0 --timeout 5x", exit.Usage, `"5x" has an unknown unit "x"`)
		if code, _, errs := d.runArgs("lane", "set", "f1", "order,", "payment", "--for", "city=New York，上海, Rome"); code != exit.OK {
			t.Errorf("lane set: exit %d: %s", code, errs)
		}
		if got := d.mustRun("lane list"); !strings.Contains(got, "f1: order, payment") || !strings.Contains(got, "city in New York, 上海, Rome") {
			t.Errorf("lane list: %s", got)
		}
	})
}

// TestListPut checks that list put reads the IDs from common file formats. It replaces a list by an
// empty one only with --allow-empty.
func TestListPut(t *testing.T) {
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String("用户编号\t姓名\r\n10086\t张三\r\n")
	if err != nil {
		t.Fatal(err)
	}
	good := map[string]string{
		"lines": "10086\n", "marked": "\ufeff10086\r\n", "table": "user_id,name\n10086,Ann\n", "wide": wide,
	}
	for name, text := range good {
		good[name] = writeTempFile(t, name, text)
	}
	empty, rounded, tables := writeTempFile(t, "empty", ""), writeTempFile(t, "rounded", "6.22202E+18\n"), writeTempFile(t, "orders", "user_id,order_id\n10086,7\n")
	mixed := writeTempFile(t, "mixed", "10086\nann\n10010\n")
	withCLI(t, func(t *testing.T, d *testCLI) {
		for name, path := range good {
			d.expectExit("list put friends "+path+" --owner sales", exit.OK, "1 ids: 10086")
			if got := d.mustRun("list get friends --has 10086"); got != "true\n" {
				t.Errorf("%s: 10086 is not in the list", name)
			}
		}
		d.expectExit("list put friends "+empty+" --owner sales", exit.Usage, "has no ids, but list friends has 1; add --allow-empty")
		d.expectExit("list put friends "+rounded+" --owner sales", exit.Usage, `line 1: "6.22202E+18" is an id that a spreadsheet has rounded`)
		d.expectExit("list put friends "+tables+" --owner sales", exit.Usage, `--column user_id for "10086"`, `--column order_id for "7"`)
		d.expectExit("list put friends "+mixed+" --owner sales", exit.OK, "3 ids", "warning: "+mixed+`: most ids are numbers; these differ, but were kept: line 2 "ann"`)
		d.mustRun("list put friends " + tables + " --owner sales --column order_id")
		if got := d.mustRun("list get friends --has 7"); got != "true\n" {
			t.Error("--column: 7 is not in the list")
		}
		d.mustRun("list put friends " + empty + " --owner sales --allow-empty")
		if got := d.mustRun("list get friends"); !strings.Contains(got, ": 0 ids") {
			t.Errorf("--allow-empty: %s", got)
		}
	})
}

// TestLintDetectsFileKinds checks that lint detects each kind of file by its content.
func TestLintDetectsFileKinds(t *testing.T) {
	token, _, err := auth.NewToken("ann", auth.Viewer)
	if err != nil {
		t.Fatal(err)
	}
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(manualPlan)
	if err != nil {
		t.Fatal(err)
	}
	gbk, err := simplifiedchinese.GBK.NewEncoder().String("# 先发布蓝\n" + manualPlan)
	if err != nil {
		t.Fatal(err)
	}
	withCLI(t, func(t *testing.T, d *testCLI) {
		for _, tt := range []struct {
			text string
			exit int
			want []string
		}{
			{manualPlan, exit.OK, []string{": a release's plan\n", "notice: "}},
			{wide, exit.OK, []string{": a release's plan\n"}},
			{`{"apiVersion": "bluegreen/v1", "channel": "c", "release": "r1", "first": "bleu", "deploy": {"manual": true}}`, exit.ProblemsFound, []string{": a release's plan\n", "did you mean blue?"}},
			{gbk, exit.ProblemsFound, []string{"line 1 is not text in UTF-8: save the file as plain text in UTF-8"}},
			{"\xd3\xc3\xbb\xa7\xb1\xe0\xba\xc5\r10086\r10010\r", exit.OK, []string{": a list of ids\n"}}, // GBK
			{"entry:\n  - {name: vip, color: blue, when: [{attribute: city, in: [杭州，上海]}]}\n", exit.OK, []string{": gray rules\n", `notice: `, `line 2: "杭州，上海" is read as one value because the comma is full-width; for 2 values write 杭州, 上海`}},
			{"when: [{attribute: user, in: [ann]}]\n", exit.OK, []string{": conditions of a lane\n", "no problems found"}},
			{"apiVersion: bluegreen/v1\nchannel: shop\nrevision: 7\nstate: idle\nservices: [cart]\nshare: {blue: 1, green:99}\n", exit.ProblemsFound, []string{": a channel's document\n", "a space is missing after the colon: write green: 99"}},
			{token.String() + "\n", exit.OK, []string{": tokens of the panel\n"}},
			{"user_id,name\n10086,Ann\n", exit.OK, []string{": a list of ids\n"}},
			{"No.,name\n1,acme\n2,globex\n", exit.ProblemsFound, []string{": a list of ids\n", `--column name for "acme", "globex"`}},
			{"[10086, 10010, \"ann\"]\n", exit.OK, []string{": a list of ids\n", `notice: `, `line 1 "ann"`}},
			{`{"resourceSpans": []}` + "\n", exit.OK, []string{": recorded traces\n"}},
			{`{"seed": 1}` + "\n" + `{"sed": 2}` + "\n", exit.ProblemsFound, []string{": recorded requests\n", "line 2: "}},
			{"colour: blue\n", exit.ProblemsFound, []string{"unknown file type"}},
			{"hold:5m\nfirst: blue\n", exit.ProblemsFound, []string{"line 1: a space is missing after the colon: write hold: 5m"}},
		} {
			name := filepath.Join(t.TempDir(), "file")
			if err := os.WriteFile(name, []byte(tt.text), 0o600); err != nil {
				t.Fatal(err)
			}
			d.expectExit("lint "+name, tt.exit, tt.want...)
		}
	})
}

// TestLintAndRepairHandleMistypedShare checks that lint finds a share with a typing error from the Nacos console,
// and that repair publishes the last valid rules again.
func TestLintAndRepairHandleMistypedShare(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.mustRun("channel create shop --services order,payment")
		good := d.mustRun("channel get shop")
		for typed, want := range map[string]string{
			"{blue: 1, green:1}":     "line 7: share.green:1: invalid document: a space is missing after the colon: write green: 1",
			"{blue: 0.5, green: 99}": `line 7: share.blue: invalid document: "0.5" is not a whole number`,
		} {
			edited := strings.Replace(good, "{blue: 1, green: 1}", typed, 1)
			if edited == good {
				t.Fatalf("no share in\n%s", good)
			}
			d.backend.Put("bluegreen.channel.shop", edited)
			d.expectExit("lint", exit.ProblemsFound, want, "bluegreen repair shop")
			d.mustRun("repair shop")
			if got := d.mustRun("channel get shop"); !strings.Contains(got, "share: {blue: 1, green: 1}") {
				t.Errorf("repaired: %s", got)
			}
		}
	})
}

func TestListDelete(t *testing.T) {
	ids := writeTempFile(t, "ids", "ann\n")
	rules := writeTempFile(t, "gray.yaml", "entry: [{name: friends, color: blue, when: [{attribute: user, list: friends}]}]\n")
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.mustRun("channel create checkout --services order,payment")
		for _, name := range []string{"friends", "unused"} {
			d.mustRun("list put " + name + " " + ids + " --owner sales")
		}
		d.mustRun("gray set checkout " + rules)
		d.expectExit("list delete friends", exit.Refused, "channel checkout")
		d.mustRun("list get friends")
		d.expectExit("list delete unused", exit.OK, "deleted")
		d.expectExit("list get unused", exit.Failed, "no such list")
		d.expectExit("list delete unused", exit.Failed, "no such list")
		d.mustRun("backup " + ids + ".json") // it fails if the index names a list that is gone
		d.expectExit("list put unused "+ids+" --owner sales", exit.OK, "revision 1")
	})
}
