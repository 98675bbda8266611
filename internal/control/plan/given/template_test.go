package given

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func setOf(t *testing.T, file string) *Set {
	t.Helper()
	if !strings.Contains(file, "channel:") {
		file = "channel: checkout\n" + file
	}
	s := &Set{}
	if err := s.AddFile("apiVersion: bluegreen/v1\n" + file); err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	return s
}

func TestVariableMatchesItselfAndTheRunnersPlainValue(t *testing.T) {
	for name, value := range map[string]string{
		"STAGE": "live", "CHANNEL": "checkout", "HUB": "hub.example:5000/shop", "CI": "https://ci.example", "TAG": "hub/a:1", "KEY": "CHAT", "EVERY": "1m",
		"EMPTY": "", "WORDS": "a b", "CODE": "a;b", "GLOB": "*", "LINE": "a\n", "BLUE_GREEN_COLOR": "blue", "BLUE_GREEN_STEP": "ramp", "BLUE_GREEN_ZONE": "east",
	} {
		t.Setenv(name, value)
	}
	for _, c := range []struct {
		file, stored string
		isGiven      bool
	}{
		{"deploy: {command: ./a ${STAGE} $STAGE}", "deploy: {command: ./a live live}", true},
		{"deploy: {command: ./a $STAGE}", "deploy: {command: ./a $STAGE}", true},
		{"deploy: {command: ./a ${HUB}/order $BLUE_GREEN_ZONE}", "deploy: {command: './a hub.example:5000/shop/order east'}", true},
		{"deploy: {url: '${CI}/$STAGE?token=$(TOKEN)'}", "deploy: {url: 'https://ci.example/live?token=$(TOKEN)'}", true},
		{"channel: ${CHANNEL}\ndeploy: {command: ./a}", "deploy: {command: ./a}", true},
		{"stages: [{name: a, channel: $CHANNEL}]\ndeploy: {command: ./a}", "deploy: {command: ./a}", true},
		{"notify: [{urlFromEnv: ${KEY}}]", "notify: [{urlFromEnv: CHAT}]", true},
		{"notify: [{url: '${CI}/$(HOOK)'}]", "notify: [{url: 'https://ci.example/$(HOOK)'}]", true},
		{"gates: [{name: a, every: ${EVERY}, timeout: ${EVERY}, command: ./a $STAGE}]", "gates: [{name: a, command: ./a live}]", true},
		{"release: ${TAG}\ndeploy: {command: ./a ${TAG} ${TAG}}", "deploy: {command: './a v7 hub/a:1'}", true},

		{"deploy: {command: ./a $STAGE}", "deploy: {command: ./a test}", false},
		{"deploy: {command: ./a $STAGE}", "deploy: {command: ./a live; ./b}", false},
		{"deploy: {command: ./a $HUB}", "deploy: {command: './a hubXexample:5000/shop'}", false},
		{"deploy: {command: ./a @STAGE@}", "deploy: {command: ./a live}", false},
		{"deploy: {command: ./a ${{STAGE}}}", "deploy: {command: ./a live}", false},
		{"deploy: {command: rm -r /srv/$EMPTY}", "deploy: {command: rm -r /srv/}", false},
		{"deploy: {command: rm -r /srv/$NEVER_SET}", "deploy: {command: rm -r /srv/}", false},
		{"deploy: {command: ./a $WORDS}", "deploy: {command: ./a a b}", false},
		{"deploy: {command: ./a $CODE}", "deploy: {command: ./a a;b}", false},
		{"deploy: {command: ./a $GLOB}", "deploy: {command: ./a *}", false},
		{"deploy: {command: ./a $LINE b}", `deploy: {command: "./a a\n b"}`, false},
		{"deploy: {command: ./a $BLUE_GREEN_COLOR}", "deploy: {command: ./a blue}", false},
		{"gates: [{name: a, command: ./a ${BLUE_GREEN_STEP}}]", "gates: [{name: a, command: ./a ramp}]", false},
		{"channel: ${STAGE}\ndeploy: {command: ./a}", "deploy: {command: ./a}", false},
		{"channel: ${TAG}\nrelease: ${TAG}\ndeploy: {command: ./a}", "deploy: {command: ./a}", false},
		{"release: ${TAG}\nnotify: [{urlFromEnv: ${TAG}}]", "notify: [{urlFromEnv: PASSWORD}]", false},
	} {
		if missing := setOf(t, c.file).Missing(commandsOf(t, c.stored)); (len(missing) == 0) != c.isGiven {
			t.Errorf("%s\nfor %s: got the missing commands %v, want none: %v", c.file, c.stored, missing, c.isGiven)
		}
	}
}

func TestEachVariableOfACommandIsKnown(t *testing.T) {
	var set []string
	for _, name := range []string{"../../release/steps/deploy.go", "../../verdict/ask.go"} {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`"(BLUE_GREEN_\w+)="`).FindAllSubmatch(source, -1) {
			set = append(set, string(match[1]))
		}
	}
	if slices.Sort(set); !slices.Equal(slices.Compact(set), commandVariables) {
		t.Errorf("the runner sets %q, but commandVariables has %q", set, commandVariables)
	}
}

func TestCompareNamesTheDifferenceWithoutValues(t *testing.T) {
	t.Setenv("STAGE", "OWN-VALUE")
	t.Setenv("WORDS", "OWN-VALUE b")
	t.Setenv("REGION", "east")
	const inPlace = "the plan file has it, but the stored plan has another text in place of "
	stored := commandsOf(t, "deploy: {command: ./a east STORED-VALUE}")
	for file, want := range map[string]string{
		"deploy: {command: ./a $REGION ${STAGE}}":                      inPlace + "${STAGE}: that variable has another value here",
		"deploy: {command: ./a east $NEVER_SET}":                       inPlace + "$NEVER_SET: that variable is empty or not set here",
		"deploy: {command: ./a east $WORDS}":                           inPlace + "$WORDS: the value of that variable here is not one plain word",
		"deploy: {command: ./a east $BLUE_GREEN_COLOR}":                inPlace + "$BLUE_GREEN_COLOR: the runner sets that variable for each command, so the pipeline must not fill it in",
		"deploy: {command: './a east {{ .Stage }}'}":                   inPlace + "{{ .Stage }}: only ${NAME} and $NAME match a variable of this runner",
		"channel: $STAGE\ndeploy: {command: ./a east $STAGE}":          inPlace + "$STAGE: that variable has another value here",
		"channel: $STAGE\ndeploy: {command: ./a east @S@}":             inPlace + "$STAGE: that variable has another value here; and another text in place of @S@: only ${NAME} and $NAME match a variable of this runner",
		"deploy: {command: ./b $REGION ${STAGE}}":                      "the plan file has another text for it",
		"channel: search\ndeploy: {command: ./a $REGION STORED-VALUE}": "the plan file has it for another channel",
		"channel: search\ndeploy: {command: ./b}":                      "",
		"gates: [{name: a, command: ./a east $STAGE}]":                 "",
	} {
		s := setOf(t, file)
		missing := s.Missing(stored)
		if len(missing) != 1 {
			t.Fatalf("%s: got the missing commands %v, want one", file, missing)
		}
		if got := s.Compare(missing[0]); got != (Difference{want, strings.HasPrefix(want, inPlace)}) {
			t.Errorf("%s: got %+v, want %q", file, got, want)
		}
	}
}

// A template without versions gives only its own text, and that text with the runner's plain value.
func FuzzTemplateGivesNoOtherText(f *testing.F) {
	for _, value := range []string{"live", "", "a b", "a.b", "a|b", "$STAGE", "a\n", "bgplaceholder0x", "\xff"} {
		f.Add(value, "./a "+value)
		f.Add(value, "./a aXb")
	}
	f.Fuzz(func(t *testing.T, value, stored string) {
		if strings.Contains(value, "\x00") {
			t.Skip("no variable can have this value")
		}
		t.Setenv("STAGE", value)
		s, c := setOf(t, "deploy: {command: ./a $STAGE}"), Command{Channel: "checkout", Purpose: Deployment, line: stored}
		want := stored == "./a $STAGE" || stored == "./a "+value && plainWord.MatchString(value)
		if got := len(s.Missing([]Command{c})) == 0; got != want {
			t.Errorf("%q with the value %q: got given %v, want %v", stored, value, got, want)
		} else if !got && s.Compare(c).Text == "" {
			t.Errorf("%q with the value %q: got no difference", stored, value)
		}
	})
}
