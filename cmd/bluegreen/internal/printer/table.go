package printer

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"unicode/utf8"
)

const (
	maxLineWidth = 120
	columnGap    = 2
	indent       = "    "
)

// WriteTable writes rows with aligned columns. A cell that would end beyond column 120 moves below its row,
// after its heading. It is not wrapped inside its column, so that a search in a log still finds its text.
func WriteTable(out io.Writer, rows [][]string) {
	rows = withLocalTimes(rows)
	if lines := alignColumns(rows); longest(lines) <= maxLineWidth {
		for _, line := range lines {
			fmt.Fprintln(out, line)
		}
		return
	}
	var widths []int
	for _, row := range rows {
		widths = append(widths, make([]int, max(0, len(row)-len(widths)))...)
		for i, cell := range row {
			widths[i] = max(widths[i], displayWidth(cell))
		}
	}
	headings := make([]string, len(widths))
	if first := strings.Join(rows[0], ""); first == strings.ToUpper(first) {
		copy(headings, rows[0])
	}
	for _, row := range rows {
		writeWideRow(out, row, headings, widths)
	}
}

func withLocalTimes(rows [][]string) [][]string {
	local := make([][]string, len(rows))
	for i, row := range rows {
		for _, cell := range row {
			local[i] = append(local[i], LocalTimes(cell))
		}
	}
	return local
}

func writeWideRow(out io.Writer, row, headings []string, widths []int) {
	var line strings.Builder
	var below []string
	for i, cell := range row {
		if displayWidth(line.String())+longest([]string{cell, headings[i]}) > maxLineWidth {
			if cell != "" && cell != headings[i] {
				below = append(below, strings.TrimPrefix(headings[i]+": ", ": ")+cell)
			}
			cell = ""
		}
		line.WriteString(cell + strings.Repeat(" ", widths[i]+columnGap-displayWidth(cell)))
	}
	fmt.Fprintln(out, strings.TrimRight(line.String(), " "))
	for _, text := range below {
		WriteIndented(out, text)
	}
}

// WriteIndented writes a text in indented lines of at most 120 columns. Words stay whole.
func WriteIndented(out io.Writer, text string) {
	prefix := indent
	for _, line := range wrapWords(LocalTimes(text), maxLineWidth-len(indent)-columnGap) {
		fmt.Fprintln(out, prefix+line)
		prefix = indent + strings.Repeat(" ", columnGap)
	}
}

func alignColumns(rows [][]string) (lines []string) {
	const filler = "\uffff" // no text has it; tabwriter counts characters, so it stands for the second column of a wide one
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, columnGap, ' ', 0)
	for _, row := range rows {
		var cells []string
		for _, cell := range row {
			cells = append(cells, cell+strings.Repeat(filler, displayWidth(cell)-utf8.RuneCountInString(cell)))
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	_ = w.Flush()
	for line := range strings.Lines(strings.ReplaceAll(b.String(), filler, "")) {
		lines = append(lines, strings.TrimRight(line, " \n"))
	}
	return lines
}

func longest(texts []string) (n int) {
	for _, text := range texts {
		n = max(n, displayWidth(text))
	}
	return n
}

func wrapWords(text string, columns int) (lines []string) {
	if displayWidth(text) <= columns {
		return []string{text}
	}
	for word := range strings.FieldsSeq(text) {
		if last := len(lines) - 1; last >= 0 && displayWidth(lines[last]+" "+word) <= columns {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

// DashIfEmpty returns s, or "-" for an empty table cell.
func DashIfEmpty(s string) string {
	if s == "" {
		return "-"
	}
	return s
}
