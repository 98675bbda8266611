package main

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxPassTime is the maximum validity of a pass.
const maxPassTime = 7 * 24 * time.Hour

func (a *app) passCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "pass", Short: "Give named people access to a colour without a share", Args: only,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(
		&cobra.Command{
			Use: "key FILE", Short: "Create the key that signs passes", Args: args("FILE"),
			RunE: func(_ *cobra.Command, args []string) error { return a.createPassKey(args[0]) },
		},
		a.passIssueCommand(),
		a.waits.add(&cobra.Command{
			Use: "revoke CHANNEL NAME", Short: "Revoke all passes of a person", Args: args("CHANNEL", "NAME"),
			RunE: func(cmd *cobra.Command, args []string) error {
				return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Dismiss(cmd.Context(), args[0], args[1]) })
			},
		}))
	return cmd
}

// Pass is an issued pass.
type Pass struct {
	sdk.Guest

	Channel string `json:"channel"`
	Header  string `json:"header"`
	Pass    string `json:"pass"`
}

func (a *app) passIssueCommand() *cobra.Command {
	var file string
	var last time.Duration
	var messages bool
	cmd := &cobra.Command{
		Use: "issue CHANNEL NAME COLOUR --key FILE", Short: "Give a person access to a colour, whatever its share is",
		Long: `Issue admits a person to a colour and prints a pass: an HTTP header. Requests with this
header reach the colour even while it has no share, through calls, messages and jobs. The
colour must be registered; the command open does that. Any caller that has the text can use it
until it expires; close, abort and zero end it, too. The history names all admitted people.`,
		Args: args("CHANNEL", "NAME", "COLOUR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			color, err := parseColor(args[2])
			if err != nil {
				return err
			}
			if last <= 0 || last > maxPassTime {
				return usagef("pass issue: --for %s: want more than 0 and at most %s", last, maxPassTime)
			}
			key, err := readPassKey(file)
			if err != nil {
				return usagef("pass issue: --key: %w", err)
			}
			guest := sdk.Guest{Name: args[1], Color: color, Until: time.Now().Add(last).UTC().Truncate(time.Second), By: a.by}
			return a.withStore(cmd.Context(), func(s *store.Store, _ *Connection) error {
				public := base64.StdEncoding.EncodeToString(key.Public().(ed25519.PublicKey))
				if _, err := s.Admit(cmd.Context(), args[0], guest, public, messages); err != nil {
					return err
				}
				p := Pass{guest, args[0], sdk.PassAttribute, sdk.SignPass(key, args[0], guest)}
				if a.machine() {
					return a.value(p)
				}
				a.printf("%s: %s\n", p.Header, p.Pass)
				return nil
			})
		},
	}
	cmd.Flags().StringVar(&file, "key", "", "file with the key; \"pass key\" creates one")
	cmd.Flags().DurationVar(&last, "for", time.Hour, "validity of the pass")
	cmd.Flags().BoolVar(&messages, "messages", false, "from now on, the colour also handles the messages of its guests' requests")
	return a.waits.add(cmd)
}

// createPassKey writes a new key to a file and prints its public part.
func (a *app) createPassKey(file string) error {
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err == nil {
		err = writePassKey(file, key)
	}
	if err != nil {
		return err
	}
	if a.machine() {
		return a.value(struct {
			File      string `json:"file"`
			PublicKey string `json:"publicKey"`
		}{file, base64.StdEncoding.EncodeToString(public)})
	}
	a.printf("wrote a new key to %s; keep the file secret\n", file)
	return nil
}

// writePassKey writes a key to a file. The file must not exist yet.
func writePassKey(file string, key ed25519.PrivateKey) error {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := pem.Encode(f, &pem.Block{Type: "PRIVATE KEY", Bytes: der}); err != nil {
		_ = f.Close()
		return err
	}
	return f.Close()
}

func readPassKey(file string) (ed25519.PrivateKey, error) {
	content, err := text.File(file, text.MaxSettings)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode([]byte(content))
	if block == nil {
		return nil, fmt.Errorf("%s has no key", file)
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	private, ok := key.(ed25519.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("%s: want a key of ed25519, as pass key makes it", file)
	}
	return private, nil
}
