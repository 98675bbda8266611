package web

import (
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	// named matches the names of texts in templates and code.
	named = regexp.MustCompile(`(?:\bt |say\(|fail\(w, r, [\w.]+, |showLogin\(w, r, [\w.]+, |Text: |Text, \w+ = |Text = )"([a-z]+(?:\.[a-z-]+)+)"`)
	// made matches the constant prefixes of names that the code composes.
	made = regexp.MustCompile(`(?:printf "|say\(")([a-z.]+\.)(?:%s"|" ?\+)`)
	verb = regexp.MustCompile(`%(?:\[\d\])?([sd])`)
)

// sources returns the templates and the code of this package.
func sources(t *testing.T) string {
	t.Helper()
	var all strings.Builder
	err := fs.WalkDir(os.DirFS("."), ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".html") && !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasPrefix(path, "_") {
			return err
		}
		text, err := os.ReadFile(path)
		all.Write(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.String()
}

func load(t *testing.T, lang string) map[string]string {
	t.Helper()
	w, err := loadWords(lang)
	if err != nil {
		t.Fatal(err)
	}
	return w.texts
}

// Both languages have all texts that the pages use, and no others.
func TestLanguagesAreComplete(t *testing.T) {
	source := sources(t)
	asked, prefixes := map[string]bool{}, []string(nil)
	for _, m := range named.FindAllStringSubmatch(source, -1) {
		asked[m[1]] = true
	}
	for _, m := range made.FindAllStringSubmatch(source, -1) {
		prefixes = append(prefixes, m[1])
	}
	if len(asked) < 100 || len(prefixes) < 10 {
		t.Fatalf("only %d texts and %d kinds of them are found: the patterns do not fit the code", len(asked), len(prefixes))
	}
	english := load(t, languages[0])
	for _, lang := range languages {
		texts := load(t, lang)
		for name := range asked {
			if texts[name] == "" {
				t.Errorf("%s: %q is missing", lang, name)
			}
		}
		for name, text := range texts {
			if !asked[strings.TrimSuffix(name, ".one")] && !slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) }) && strings.Contains(name, ".") && !strings.HasSuffix(name, ".title") {
				t.Errorf("%s: nobody asks for %q", lang, name)
			}
			if got, want := verbs(text), verbs(english[name]); got != want {
				t.Errorf("%s: %q takes %q, in English %q", lang, name, got, want)
			}
		}
		if len(texts) != len(english) {
			t.Errorf("%s has %d texts, English %d", lang, len(texts), len(english))
		}
	}
}

// verbs returns the format verbs of a text in sorted order.
func verbs(text string) string {
	var all []string
	for _, m := range verb.FindAllStringSubmatch(text, -1) {
		all = append(all, m[1])
	}
	slices.Sort(all)
	return strings.Join(all, "")
}

// Every value of the state machine, the plan and the store has a text.
func TestEveryValueHasWords(t *testing.T) {
	names := map[string]bool{}
	add := func(prefix string, values ...string) {
		for _, v := range values {
			names[prefix+v] = true
		}
	}
	for _, in := range append(slices.Clone(run.People), run.Override) {
		add("say.", string(in))
		add("effect.", string(in))
	}
	for _, s := range []run.Status{run.Running, run.Holding, run.Waiting, run.Paused, run.Failed, run.Aborting, run.Aborted, run.Completed, run.GivenUp} {
		add("status.", string(s))
		add("release.now.", string(s))
	}
	for _, p := range []plan.Phase{plan.Draining, plan.Deploying, plan.Ramping, plan.Verifying, plan.Redeploying, plan.Balancing, plan.Restoring, plan.Returning} {
		add("phase.", string(p))
	}
	for _, k := range []plan.Kind{plan.Activate, plan.Share, plan.Promote, plan.Close, plan.DeployTo, plan.Open, plan.Person, plan.Finish} {
		add("step.", string(k))
	}
	for _, k := range []store.HoldKind{store.Missing, store.Short, store.Behind, store.Blind, store.Differs, store.Busy, store.Started, store.Unreadable, store.Uncoloured} {
		add("hold.", string(k))
	}
	for _, s := range []SubscriptionState{Single, Prepared, Coloured, Closing} {
		add("messages.", string(s))
	}
	for _, s := range []sdk.Stage{sdk.Out, sdk.Registered, sdk.Consuming, sdk.Full} {
		add("stage.", s.String())
	}
	for _, c := range []sdk.Color{sdk.Neutral, sdk.Blue, sdk.Green} {
		add("color.", c.String())
	}
	for _, r := range []Role{Viewer, Operator, Admin} {
		add("role.", r.String())
	}
	for _, lang := range languages {
		texts := load(t, lang)
		for _, name := range slices.Sorted(maps.Keys(names)) {
			if texts[name] == "" {
				t.Errorf("%s: %q is missing", lang, name)
			}
		}
	}
}
