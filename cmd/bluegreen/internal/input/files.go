package input

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/pflag"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/internal/input/ids"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
)

// ReadYAML reads a YAML file, or the standard input if the name is "-". It prints a warning for valid
// YAML that is probably a mistake.
func ReadYAML(out *printer.Printer, name string) (string, error) {
	content, err := text.ReadFile(name, fields.MaxSize)
	if err != nil {
		if errors.Is(err, os.ErrNotExist) {
			return "", err
		}
		return "", exit.AsUsageError(err)
	}
	for _, doubt := range fields.Doubts(content) {
		out.Logf("warning: %s: %v\n", name, doubt)
	}
	return content, nil
}

// ReadIDs reads a list of IDs and prints a summary.
func ReadIDs(out *printer.Printer, name string, in ids.Selection) (*ids.List, error) {
	raw, err := text.ReadBytes(name, text.MaxDataFileSize)
	if err != nil {
		return nil, err
	}
	l, err := ids.Read(raw, in)
	if err != nil {
		return nil, exit.Usagef("%s: %w", name, err)
	}
	from := name
	if l.Sheet != "" {
		from += ", sheet " + l.Sheet
	}
	if l.Column != "" {
		from += ", column " + l.Column
	}
	if l.LinesAboveHeader > 0 {
		from += fmt.Sprintf(", without %d lines above its header", l.LinesAboveHeader)
	}
	if l.Header != "" {
		from += fmt.Sprintf(", without its first line %q", l.Header)
	}
	out.Logf("%s: %s\n", from, summarizeIDs(l.IDs))
	for _, warning := range l.Warnings {
		out.Logf("warning: %s: %s\n", name, warning)
	}
	return l, nil
}

// AddSheetAndColumnFlags adds the flags that say where the IDs are in a file.
func AddSheetAndColumnFlags(f *pflag.FlagSet, in *ids.Selection) {
	f.StringVar(&in.Column, "column", "", "table column that contains the ids: a name, a number, or the word all for every cell")
	f.StringVar(&in.Sheet, "sheet", "", "sheet of an Excel workbook with the ids")
}

// maxShownIDs is the number of IDs in the summary.
const maxShownIDs = 5

func summarizeIDs(all []string) string {
	if len(all) == 0 {
		return "no ids"
	}
	shown := strings.Join(all[:min(maxShownIDs, len(all))], ", ")
	if len(all) > maxShownIDs {
		return fmt.Sprintf("%d ids: %s, …", len(all), shown)
	}
	return fmt.Sprintf("%d ids: %s", len(all), shown)
}
