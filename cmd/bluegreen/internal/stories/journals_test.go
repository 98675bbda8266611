package stories

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/replay"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

var journalsFlag = flag.String("journals", "", "folder for the journals; of random stories, only those with a finding")

// seriesFlags set the number of seeds of the tests that measure rates.
var seriesFlags = []string{"aims", "n", "neighbors", "pushes", "runs", "trains"}

// replayCommand returns the command that repeats the test with the flags of this run.
func replayCommand(t *testing.T) string { return formatCommand(t.Name(), *seedFlag, flag.Value.String) }

// replayCommandForSeed returns the command that repeats one seed of a series.
func replayCommandForSeed(t *testing.T, seed uint64) string {
	return formatCommand(t.Name(), seed, func(flag.Value) string { return "1" })
}

// formatCommand returns the command that runs a test. lengthOf returns the value for each of [seriesFlags] that is set.
func formatCommand(test string, seed uint64, lengthOf func(flag.Value) string) string {
	// A dot stands for each character that the shell or a pattern would interpret.
	pattern := strings.ReplaceAll(specialCharacter.ReplaceAllString(test, "."), "/", "$/^")
	command := fmt.Sprintf("make stories SEED=%d RUN='^%s$'", seed, pattern)
	var args []string
	for _, name := range seriesFlags {
		if value := flag.Lookup(name).Value; value.String() != "0" {
			args = append(args, "-"+name+"="+lengthOf(value))
		}
	}
	if len(args) > 0 {
		command += " ARGS='" + strings.Join(args, " ") + "'"
	}
	return command
}

var specialCharacter = regexp.MustCompile(`[^\w/,-]`)

// noteRunningStory writes the command into the file that the Makefile prints after a panic.
func noteRunningStory(t *testing.T, command string) { saveFile(t, "running.txt", command+"\n") }

// keptJournals has the journals of each running test.
var keptJournals = map[*testing.T][]keptJournal{}

type keptJournal struct {
	seed uint64
	text string // or the path of its file
}

// keepJournal saves a journal. If the test fails, it prints its last journal and the command that replays the test.
func keepJournal(t *testing.T, r world.Result, seed uint64) {
	if keptJournals[t] == nil {
		t.Cleanup(func() { explainFailure(t); delete(keptJournals, t) })
	}
	name := fmt.Sprint(strings.ReplaceAll(specialCharacter.ReplaceAllString(t.Name(), "_"), "/", "-"), "-", seed)
	for _, earlier := range keptJournals[t] {
		if earlier.seed == seed {
			name += "+"
		}
	}
	kept := keptJournal{seed, "\n" + r.Journal}
	if path := saveFile(t, name+".log", r.Journal); path != "" {
		kept.text = path
	}
	keptJournals[t] = append(keptJournals[t], kept)
}

func explainFailure(t *testing.T) {
	if !t.Failed() {
		return
	}
	kept := keptJournals[t]
	t.Log("last journal:", kept[len(kept)-1].text)
	if replay.IsOn {
		t.Log("replay it:", replayCommand(t))
	} else {
		t.Log("this run had no replay, so the next one takes another course:", replayCommand(t))
	}
}

// saveFile writes a file into the folder for journals, and returns its path. Without a folder, it returns "".
func saveFile(t *testing.T, name, text string) (path string) {
	if *journalsFlag == "" {
		return ""
	}
	path = filepath.Join(*journalsFlag, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Error(err)
	}
	return path
}
