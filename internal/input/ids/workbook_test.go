package ids

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"
)

// buildWorkbook returns an xlsx file with the rows in its first sheet, after edit has changed it.
func buildWorkbook(t *testing.T, rows [][]any, edit func(*excelize.File) error) []byte {
	t.Helper()
	book := excelize.NewFile()
	defer book.Close()
	var err error
	for i := range rows {
		err = errors.Join(err, book.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &rows[i]))
	}
	if edit != nil {
		err = errors.Join(err, edit(book))
	}
	var b bytes.Buffer
	if err = errors.Join(err, book.Write(&b)); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestWorkbook(t *testing.T) {
	format := func(code string) func(*excelize.File) error {
		return func(book *excelize.File) error {
			style, err := book.NewStyle(&excelize.Style{CustomNumFmt: &code})
			return errors.Join(err, book.SetCellStyle("Sheet1", "A1", "A2", style))
		}
	}
	second := func(value any, visible bool) func(*excelize.File) error {
		return func(book *excelize.File) error {
			_, err := book.NewSheet("Old list")
			return errors.Join(err, book.SetCellValue("Old list", "A1", value), book.SetSheetVisible("Old list", visible))
		}
	}
	two := [][]any{{10086}, {10010}}
	for _, tt := range []struct {
		name  string
		rows  [][]any
		edit  func(*excelize.File) error
		sheet string
		want  string
	}{
		{"a table with a title", [][]any{{"测试名单"}, {}, {"序号", "手机号"}, {1, 13800000001}, {2, "13800000002"}}, nil, "", "13800000001|13800000002"},
		{"dates", [][]any{{10086, time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC)}, {10010, time.Date(2026, 12, 25, 0, 0, 0, 0, time.UTC)}}, nil, "", "10086|10010"},
		{"leading zeros", two, format("0000000"), "", "0010086|0010010"},
		{"groups and decimals", two, format("#,##0.00"), "", "10086|10010"},
		{"an exponent", [][]any{{123456789012345}, {123456789012346}}, format("0.00E+00"), "", "123456789012345|123456789012346"},
		{"long ids as text", [][]any{{"6222021234567890123"}}, nil, "", "6222021234567890123"},
		{"long ids as numbers", [][]any{{6.22202123456789e18}}, nil, "", "is an id that a spreadsheet has rounded"},
		{"an empty second sheet", two, second(nil, true), "", "10086|10010"},
		{"a hidden second sheet", two, second(7, false), "", "10086|10010"},
		{"two sheets", two, second(7, true), "", "several sheets contain data; select one with --sheet Sheet1 or --sheet 'Old list'"},
		{"the named sheet", two, second(7, true), "old list", "7"},
		{"an unknown sheet", two, nil, "Sheet2", "did you mean Sheet1?"},
		{"a filter", two, func(b *excelize.File) error { return b.SetRowVisible("Sheet1", 2, false) }, "", "sheet Sheet1: row 2 is hidden"},
	} {
		l, err := Read(buildWorkbook(t, tt.rows, tt.edit), Selection{Sheet: tt.sheet})
		if got := formatReadResult(l, err); got != tt.want && (err == nil || !strings.Contains(got, tt.want)) {
			t.Errorf("%s: got %s\nwant %s", tt.name, got, tt.want)
		}
	}
}

// The part of this workbook has no content, so only a check before unpacking can name its size.
func TestOversizedWorkbookIsRejected(t *testing.T) {
	var b bytes.Buffer
	archive := zip.NewWriter(&b)
	_, err := archive.CreateRaw(&zip.FileHeader{Name: "xl/worksheets/sheet1.xml", Method: zip.Deflate, UncompressedSize64: maxUnpackedBytes + 1})
	if err = errors.Join(err, archive.Close()); err != nil {
		t.Fatal(err)
	}
	if got := formatReadResult(Read(b.Bytes(), Selection{})); !strings.Contains(got, "larger than the limit of 256 MiB") {
		t.Errorf("got %s", got)
	}
}
