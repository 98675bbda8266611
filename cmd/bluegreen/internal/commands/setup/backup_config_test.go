package setup

import (
	"context"
	"encoding/json"
	"errors"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
)

// configBackend keeps the configuration next to the rules.
type configBackend struct{ *store.Memory }

func (b configBackend) ConfigGroup(_, _, _ string) (appconfig.Group, error) { return b, nil }
func (configBackend) Remove(context.Context, string, string) error          { return errors.ErrUnsupported }

func TestBackupRestoresCopiesOfConfiguration(t *testing.T) {
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	const content = "limit: <1>\r\n"
	ctx, from, to := t.Context(), store.New(configBackend{store.NewMemory()}), store.New(configBackend{store.NewMemory()})
	version := appconfig.Version{Name: appconfig.NewName("", "", "a.yaml"), Hash: appconfig.Hash(content)}
	must(from.Create(ctx, "checkout", []string{"order"}))
	must(nil, from.Configs("checkout").ListCopies(ctx, []appconfig.Version{version, {Name: version.Name, Hash: "never-written"}}))
	must(from.Configs("checkout").WriteCopy(ctx, version.Name, content))
	rules, err := from.Backup(ctx)
	must(nil, err)
	copies, err := readConfigCopies(ctx, from, rules)
	must(nil, err)
	var file backupFile
	text, err := json.Marshal(backupFile{Config: copies})
	must(nil, errors.Join(err, json.Unmarshal(text, &file)))

	for _, want := range []string{"from the backup", "kept"} {
		if got, err := restoreConfigCopies(ctx, to, file.Config); err != nil || len(got) != 1 || got[0].Action != want {
			t.Fatalf("got %v, %v; want one copy %s", got, err, want)
		}
	}
	must(to.Configs("checkout").Copy(ctx, version))
	file.Config[0].Content += "#"
	if _, err := restoreConfigCopies(ctx, to, file.Config); err == nil {
		t.Error("a damaged copy was restored")
	}
}
