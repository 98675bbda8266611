package setup

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestBackupOfAnySizeCanBeRead(t *testing.T) {
	tier.Slow(t)
	name, list := filepath.Join(t.TempDir(), "backup.json"), strings.Repeat("7", text.MaxDataFileSize)
	written := backupFile{APIVersion: sdk.APIVersion, Rules: map[string]string{catalog.Index: "revision: 1", sdk.ListDataID("all"): list}}
	if err := written.write(name); err != nil {
		t.Fatal(err)
	}
	if read, err := readBackup(name); err != nil || read.Rules[sdk.ListDataID("all")] != list {
		t.Errorf("got the error %v, want the whole list", err)
	}
}
