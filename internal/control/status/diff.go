package status

import (
	"slices"
	"strings"
)

// contextLines is the number of unchanged lines before and after each change.
const contextLines = 1

// Compare returns the difference between two texts line by line: removed lines with -, added lines
// with +, and one unchanged line before and after each change. It returns "" if the texts are
// equal.
func Compare(before, after string) string {
	a, b := splitLines(before), splitLines(after)
	marked := markDiffLines(a, b)
	keep := make([]bool, len(marked))
	changed := false
	for i, line := range marked {
		if line[0] == ' ' {
			continue
		}
		changed = true
		for j := max(0, i-contextLines); j <= min(len(marked)-1, i+contextLines); j++ {
			keep[j] = true
		}
	}
	if !changed {
		return ""
	}
	var out strings.Builder
	for i, line := range marked {
		if keep[i] {
			out.WriteString(line + "\n")
		} else if i > 0 && keep[i-1] {
			out.WriteString("  …\n")
		}
	}
	return out.String()
}

func splitLines(text string) []string {
	if text == "" {
		return nil
	}
	return strings.Split(strings.TrimSuffix(text, "\n"), "\n")
}

// markDiffLines prefixes each line with its kind. It keeps the longest common subsequence of lines.
func markDiffLines(a, b []string) []string {
	common := make([][]int, len(a)+1) // length of the longest common subsequence of a[i:] and b[j:]
	for i := range common {
		common[i] = make([]int, len(b)+1)
	}
	for i, line := range slices.Backward(a) {
		for j := range slices.Backward(b) {
			if line == b[j] {
				common[i][j] = common[i+1][j+1] + 1
			} else {
				common[i][j] = max(common[i+1][j], common[i][j+1])
			}
		}
	}
	var out []string
	i, j := 0, 0
	for i < len(a) || j < len(b) {
		switch {
		case i < len(a) && j < len(b) && a[i] == b[j]:
			out = append(out, "  "+a[i])
			i, j = i+1, j+1
		case j == len(b) || i < len(a) && common[i+1][j] >= common[i][j+1]:
			out = append(out, "- "+a[i])
			i++
		default:
			out = append(out, "+ "+b[j])
			j++
		}
	}
	return out
}
