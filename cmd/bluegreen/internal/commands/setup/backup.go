package setup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/job"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// withJobStore calls f with a store over the group of the jobs.
func withJobStore(ctx context.Context, client *session.Client, f func(s *store.Store, _ *connect.Connection) error) error {
	globals := *client.Globals
	globals.Connect = func(ctx context.Context, t connect.Target) (*connect.Connection, error) {
		t.Nacos.Group = cmp.Or(t.Nacos.Group, sdk.Group) + strings.TrimPrefix(jobnacos.Group, sdk.Group)
		return client.Connect(ctx, t)
	}
	return globals.NewClient().WithStore(ctx, f)
}

// backupFile is the content of a backup. The documents are stored by their names.
type backupFile struct {
	APIVersion string            `json:"apiVersion"`
	CreatedAt  time.Time         `json:"at"`
	Author     string            `json:"by"`
	Rules      map[string]string `json:"rules"` // the group of the rules
	Jobs       map[string]string `json:"jobs"`  // the group of the jobs
	Config     []configCopy      `json:"config,omitempty"`
}

func isJobDocument(id string) bool { return strings.HasPrefix(id, "job.") }

func newBackupCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "backup FILE", Short: "Write all documents to a file",
		Long: `This command writes the documents of the rules and the jobs to a file: channels, lists, lanes,
releases, histories, consumer group migrations and version sets. It replaces the file only by a
complete backup, and fails if Nacos has lost documents. The file contains the plans of releases,
with their commands and addresses, and the copies of configuration documents, with their values.`,
		Example: "bluegreen backup bluegreen.json",
		Args:    usage.ExactArgs("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, b := cmd.Context(), backupFile{APIVersion: sdk.APIVersion, CreatedAt: time.Now().UTC().Truncate(time.Second), Author: g.Author}
			err := client.WithStore(ctx, func(s *store.Store, _ *connect.Connection) (err error) {
				if b.Rules, err = s.Backup(ctx); err == nil {
					b.Config, err = readConfigCopies(ctx, s, b.Rules)
				}
				return err
			})
			if err != nil {
				return err
			}
			err = withJobStore(ctx, client, func(s *store.Store, _ *connect.Connection) (err error) {
				b.Jobs, err = s.LoadDocuments(ctx, isJobDocument)
				return err
			})
			if err != nil {
				return err
			}
			if err := b.write(args[0]); err != nil {
				return err
			}
			if !g.Out.IsStructured() {
				g.Out.Printf("%s: %d rule documents, %d job documents\n", args[0], len(b.Rules), len(b.Jobs))
			}
			return g.Out.EncodeIfStructured(map[string]any{"file": args[0], "rules": len(b.Rules), "jobs": len(b.Jobs)}, nil)
		},
	}, session.FlagBy)
}

// write replaces the file atomically. Only its owner can read it.
func (b *backupFile) write(name string) error {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return exit.Usagef("%s: want a regular file", name)
	}
	content, err := json.MarshalIndent(b, "", "  ")
	if err != nil {
		return err
	}
	tmp, err := os.CreateTemp(filepath.Dir(name), ".backup-*")
	if err != nil {
		return fmt.Errorf("failed to write backup %s: %w", name, err)
	}
	defer func() { _ = os.Remove(tmp.Name()) }() // after the rename there is nothing to remove
	_, err = tmp.Write(append(content, '\n'))
	if err = errors.Join(err, tmp.Sync(), tmp.Close()); err != nil {
		return fmt.Errorf("failed to write backup %s: %w", name, err)
	}
	return os.Rename(tmp.Name(), name)
}

func readBackup(name string) (*backupFile, error) {
	limit := int64(text.MaxDataFileSize) // of a pipe, which may be endless
	if info, err := os.Stat(name); err == nil {
		limit = max(limit, 2*info.Size()) // a backup has no limit; its text grows if an editor has saved it as UTF-16
	}
	content, err := text.ReadFile(name, limit)
	if err != nil {
		return nil, err
	}
	b := &backupFile{}
	if err := json.Unmarshal([]byte(content), b); err != nil {
		return nil, exit.Usagef("%s is not a bluegreen backup file: %w", name, err)
	}
	if b.APIVersion != sdk.APIVersion || b.Rules[catalog.Index] == "" {
		return nil, exit.Usagef("%s is not a bluegreen backup file: want apiVersion %s and an index", name, sdk.APIVersion)
	}
	for id, doc := range b.Jobs {
		if !isJobDocument(id) || doc == "" {
			return nil, exit.Usagef("backup %s lists %q under jobs, but that is not a job document", name, id)
		}
	}
	return b, nil
}

func newRestoreCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var force bool
	cmd := &cobra.Command{
		Use: "restore FILE", Short: "Restore documents that are missing in Nacos from a backup",
		Long: `This command restores the documents after Nacos has lost them, or moves them to another Nacos.
It prints what it does with each document:

  from the backup     written
  from the processes  written; a process had a newer copy than the backup
  from the channel    written: a rule for Java that the channel describes
  kept                not written: Nacos has it, in this or a newer revision
  skipped             not written: a plan, roster or certificate of an earlier state of its channel
  outdated            not written: processes follow a newer revision
  unchecked           not written: the channel is in a release, and no process reports

If a document is outdated or unchecked, it writes nothing and exits 4. Jobs do not repeat trigger
times from before the restore.`,
		Example: "bluegreen restore bluegreen.json",
		Args:    usage.ExactArgs("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			b, err := readBackup(args[0])
			if err != nil {
				return err
			}
			ctx := cmd.Context()
			var done []store.Restored
			err = client.WithStore(ctx, func(s *store.Store, _ *connect.Connection) (err error) {
				done, err = s.With(store.WithForce(force)).Restore(ctx, b.Rules)
				if err == nil {
					var copies []store.Restored
					copies, err = restoreConfigCopies(ctx, s, b.Config)
					done = append(done, copies...)
				}
				return errors.Join(err, archiveSkippedReleases(ctx, s, b.Rules, done))
			})
			if len(done) > 0 && !errors.Is(err, store.ErrOutdated) {
				err = errors.Join(err, withJobStore(ctx, client, func(s *store.Store, _ *connect.Connection) error {
					jobs, err := restoreJobs(ctx, s, b.Jobs)
					done = append(done, jobs...)
					return err
				}))
			}
			for _, d := range done {
				if !g.Out.IsStructured() {
					g.Out.Printf("%-18s  %s\n", d.Action, d.DataID)
				}
			}
			return g.Out.EncodeIfStructured(done, err)
		},
	}
	cmd.Flags().BoolVar(&force, "force", false, "also write outdated and unchecked documents")
	return client.Bind(cmd, session.WriteFlags)
}

// archiveSkippedReleases keeps the records that are too old to be the last release of their channel.
func archiveSkippedReleases(ctx context.Context, s *store.Store, docs map[string]string, done []store.Restored) (err error) {
	for _, d := range done {
		if channel, ok := strings.CutPrefix(d.DataID, catalog.Release); ok && d.Action == "skipped" {
			err = errors.Join(err, release.NewRunner(s).Archive(ctx, channel, docs[d.DataID]))
		}
	}
	return err
}

// restoreJobs creates the documents of jobs that do not exist. The claims in a backup may be older
// than the last run, so all past trigger times count as handled. Claims come last for this reason.
func restoreJobs(ctx context.Context, s *store.Store, docs map[string]string) (done []store.Restored, err error) {
	for _, id := range slices.Sorted(maps.Keys(docs)) { // the name of a claim begins with that of its job
		doc := docs[id]
		if a, err := job.ParseAgreement(doc); err == nil {
			a.Since = time.Now().UTC().Truncate(time.Second)
			if doc, err = a.Document(); err != nil {
				return done, err
			}
		}
		action := "kept"
		stored, err := s.Load(ctx, id)
		if err == nil && stored == "" {
			if err = s.Replace(ctx, id, doc, ""); err == nil {
				action = "from the backup"
			}
		}
		if err != nil && !errors.Is(err, sdk.ErrConflict) { // after a conflict, a process has just written it
			return done, fmt.Errorf("%s: %w", id, err)
		}
		done = append(done, store.Restored{DataID: id, Action: action})
	}
	return done, nil
}
