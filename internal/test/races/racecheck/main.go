// Command racecheck reads the logs of the race detector in a folder, and fails for each race in which this module
// makes one of the two accesses without synchronization. It lists the races that libraries cause.
package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/test/races"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "racecheck:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 1 {
		return fmt.Errorf("got the arguments %q, want one folder with logs of the race detector; make library-races writes them to bin/races", args)
	}
	files, err := os.ReadDir(args[0])
	if err != nil {
		return err
	}
	var logs strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(filepath.Join(args[0], file.Name()))
		if err != nil {
			return err
		}
		logs.Write(text)
	}
	if own := races.Print(os.Stdout, logs.String()); own > 0 {
		return fmt.Errorf("this module makes an access in %d data races; synchronize the accesses in the reports above that begin with IN THIS MODULE", own)
	}
	return nil
}
