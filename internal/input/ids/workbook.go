package ids

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// maxUnpackedBytes is the maximum size of a workbook after decompression, in bytes.
const maxUnpackedBytes = 256 << 20

// IsWorkbook reports whether a file is an Excel workbook in the format xlsx.
func IsWorkbook(raw []byte) bool {
	return bytes.HasPrefix(raw, []byte("PK\x03\x04")) && bytes.Contains(raw, []byte("xl/"))
}

// readWorkbook reads the IDs from a sheet of an xlsx file.
func readWorkbook(raw []byte, in Selection) (l *List, err error) {
	defer func() {
		if p := recover(); p != nil { // a damaged file can make the library panic
			l, err = nil, newUnreadableWorkbookError(fmt.Errorf("%v", p))
		}
	}()
	if err := checkUnpackedSize(raw); err != nil {
		return nil, err
	}
	// With equal limits, the library writes no temporary files.
	book, err := excelize.OpenReader(bytes.NewReader(raw), excelize.Options{UnzipSizeLimit: maxUnpackedBytes, UnzipXMLSizeLimit: maxUnpackedBytes})
	if err != nil {
		return nil, newUnreadableWorkbookError(err)
	}
	defer func() { _ = book.Close() }() // the workbook was only read
	sheet, err := selectSheet(book, in.Sheet)
	if err != nil {
		return nil, err
	}
	t, err := readSheet(book, sheet, math.MaxInt)
	if err == nil {
		l, err = t.extractIDs(in.Column)
	}
	if err != nil {
		return nil, fmt.Errorf("sheet %s: %w", sheet, err)
	}
	l.Sheet = sheet
	return l, nil
}

func newUnreadableWorkbookError(err error) error {
	return fmt.Errorf("cannot read the workbook (%w): save it again as xlsx or as CSV UTF-8", err)
}

// checkUnpackedSize returns an error if the parts of a workbook are too large. It unpacks none of them.
func checkUnpackedSize(raw []byte) error {
	archive, err := zip.NewReader(bytes.NewReader(raw), int64(len(raw)))
	if err != nil {
		return newUnreadableWorkbookError(err)
	}
	size := uint64(0)
	for _, part := range archive.File {
		if size += min(part.UncompressedSize64, maxUnpackedBytes+1); size > maxUnpackedBytes {
			return fmt.Errorf("the unpacked workbook is larger than the limit of %d MiB: save the column with the ids as CSV UTF-8", maxUnpackedBytes>>20)
		}
	}
	return nil
}

// selectSheet returns the named sheet or, without a name, the only visible sheet with values.
func selectSheet(book *excelize.File, name string) (string, error) {
	sheets := book.GetSheetList()
	if name != "" {
		if i := slices.IndexFunc(sheets, func(s string) bool { return strings.EqualFold(s, strings.TrimSpace(name)) }); i >= 0 {
			return sheets[i], nil
		}
		return "", value.Unknown(name, "is not a sheet of the workbook", sheets...)
	}
	if len(sheets) == 0 {
		return "", newUnreadableWorkbookError(errors.New("no sheets found"))
	}
	selected, flags := sheets[0], []string(nil)
	for _, sheet := range sheets {
		if visible, _ := book.GetSheetVisible(sheet); !visible { // the error is for invalid names
			continue
		}
		if t, err := readSheet(book, sheet, 1); err != nil || len(t.rows) > 0 {
			selected, flags = sheet, append(flags, "--sheet "+message.ShellWord(sheet))
		}
	}
	if len(flags) > 1 {
		return "", fmt.Errorf("several sheets contain data; select one with %s", value.Or(flags...))
	}
	return selected, nil
}

// readSheet reads a sheet until it has the given number of rows with values.
func readSheet(book *excelize.File, sheet string, rows int) (*table, error) {
	// The library returns either the shown or the stored values of a row, so two readers are needed.
	shown, err := book.Rows(sheet)
	if err != nil {
		return nil, newUnreadableWorkbookError(err)
	}
	stored, err := book.Rows(sheet)
	if err != nil {
		return nil, newUnreadableWorkbookError(err)
	}
	t, total := &table{isTabularFormat: true}, 0
	for line := 1; len(t.rows) < rows && shown.Next() && stored.Next(); line++ {
		cells, errShown := shown.Columns()
		values, errStored := stored.Columns(excelize.Options{RawCellValue: true})
		if err := errors.Join(errShown, errStored); err != nil {
			return nil, newUnreadableWorkbookError(err)
		}
		if total += len(cells); total > maxCells {
			return nil, errTooManyCells
		}
		if len(cells) > 0 && shown.GetRowOpts().Hidden {
			return nil, fmt.Errorf("row %d is hidden, for example by a filter, so it is unclear whether to include its id: unhide all rows, or copy the visible rows to a new sheet", line)
		}
		for i := range min(len(cells), len(values)) {
			cells[i] = cellValue(cells[i], values[i])
		}
		t.addRow(line, cells)
	}
	if err := errors.Join(shown.Close(), stored.Close()); err != nil {
		return nil, newUnreadableWorkbookError(err)
	}
	return t, nil
}

// formattedNumberPattern matches a number in a format with groups of digits, decimals or an exponent.
var formattedNumberPattern = regexp.MustCompile(`^[0-9][0-9, ]*(\.[0-9]+)?(E\+?[0-9]+)?$`)

// cellValue returns the value that the spreadsheet shows, such as 00042 or a date. If the format
// rounds a whole number or groups its digits, cellValue returns the stored number.
func cellValue(shown, stored string) string {
	if shown == stored || isNumber(shown) && strings.TrimLeft(shown, "0") == stored || !formattedNumberPattern.MatchString(strings.TrimSpace(shown)) {
		return shown
	}
	if n, err := strconv.ParseFloat(stored, 64); err == nil && n == math.Trunc(n) && n < math.Pow10(spreadsheetPrecisionDigits) {
		return strconv.FormatFloat(n, 'f', 0, 64)
	}
	return stored
}
