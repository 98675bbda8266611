package javarule

import (
	"errors"
	"strings"
	"testing"
)

const storedRule = `# Written by "bluegreen registry java". The command refuses a rule that was edited.
configVersion: v3.0
scope: application
key: "cart"
enabled: true
force: false
runtime: true
conditions:
  - "attachments[bg_color_checkout] = blue => bg.color = blue & bg.service = order,stock"
  - "attachments[bg_color_checkout] = green => bg.color = green & bg.service = order,stock"
`

func edit(t *testing.T, rule, channel string, services ...string) string {
	t.Helper()
	rule, err := Edit(rule, "cart", channel, services)
	if err != nil {
		t.Fatal(err)
	}
	return rule
}

func TestChannelsShareTheRule(t *testing.T) {
	if got := edit(t, "", "checkout", "stock", "order"); got != storedRule {
		t.Fatalf("got\n%s\nwant\n%s", got, storedRule)
	}
	both := edit(t, storedRule, "pay.eu", "ledger:")
	if want := storedRule + `  - "attachments[bg_color_pay_deu] = blue => bg.color = blue & bg.service = ledger:"
  - "attachments[bg_color_pay_deu] = green => bg.color = green & bg.service = ledger:"
`; both != want {
		t.Errorf("two channels: got\n%s\nwant\n%s", both, want)
	}
	if got := edit(t, both, "pay.eu"); got != storedRule {
		t.Errorf("without the second channel: got\n%s\nwant\n%s", got, storedRule)
	}
	if got, want := edit(t, storedRule, "checkout", "stock"), strings.ReplaceAll(storedRule, "order,", ""); got != want {
		t.Errorf("other services: got\n%s\nwant\n%s", got, want)
	}
	if got := edit(t, storedRule, "checkout"); got != "" {
		t.Errorf("without any channel: got\n%s\nwant no rule", got)
	}
}

func TestUserWrittenRulesAreNotEdited(t *testing.T) {
	for name, rule := range map[string]string{
		"their own":           "configVersion: v3.0\nkey: cart\nconditions:\n  - => zone = a\n",
		"only a comment":      "# reserved\n",
		"an added condition":  storedRule + "  - => zone = a\n",
		"disabled":            strings.Replace(storedRule, "enabled: true", "enabled: false", 1),
		"another application": strings.Replace(storedRule, `"cart"`, `"shop"`, 1),
	} {
		for _, services := range [][]string{nil, {"stock"}} {
			if _, err := Edit(rule, "cart", "checkout", services); !errors.Is(err, ErrForeign) {
				t.Errorf("%s, services %q: got %v, want %v", name, services, err, ErrForeign)
			}
		}
	}
}

func TestNamesWithRuleSyntaxAreRejected(t *testing.T) {
	for _, name := range []string{"", "a,b", "a*", "$host", "1~9", "a => b", "a&b", `a"`, "a\n", "my-provider.v2", "consumer.a"} {
		if rule, err := Edit("", "cart", "checkout", []string{name}); err == nil {
			t.Errorf("service %q: got\n%s\nwant an error", name, rule)
		}
	}
	for _, name := range []string{"", "org.example.Stock::", "a/b", "a\nforce: true"} {
		if rule, err := Edit("", name, "checkout", []string{"stock"}); err == nil {
			t.Errorf("application %q: got\n%s\nwant an error", name, rule)
		}
	}
}

func TestEachChannelHasItsOwnAttachment(t *testing.T) {
	channels := map[string]string{}
	for _, channel := range []string{"a.b", "a_b", "a-b", "a_db", "a__b", "a-ub", "a_-b", "a-_b", "a-bin"} {
		name := Attachment(channel)
		if other, isTaken := channels[name]; isTaken || strings.ContainsAny(name, ".-") {
			t.Errorf("%s: got %q (also for %q), want a name of its own, without a dot or a hyphen", channel, name, other)
		}
		channels[name] = channel
	}
}

func TestOwnColorComesFirstAndKeepsOtherConditions(t *testing.T) {
	both, err := editOwnColor(storedRule, "cart", []string{"stock", "cart"})
	want := strings.Replace(storedRule, "conditions:\n", `conditions:
  - "application = cart & bg.color = blue => bg.color = blue & bg.service = cart,stock"
  - "application = cart & bg.color = green => bg.color = green & bg.service = cart,stock"
`, 1)
	if err != nil || both != want {
		t.Fatalf("got %v and\n%s\nwant\n%s", err, both, want)
	}
	if got, err := editOwnColor(both, "cart", nil); err != nil || got != storedRule {
		t.Errorf("without the own colour: got %v and\n%s\nwant\n%s", err, got, storedRule)
	}
	if got := edit(t, both, "checkout"); !strings.Contains(got, "application = cart") || strings.Contains(got, "attachments") {
		t.Errorf("without the channel: got\n%s\nwant only the own colour", got)
	}
}
