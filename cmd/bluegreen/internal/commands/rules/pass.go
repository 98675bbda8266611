package rules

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

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func newPassCommand(g *session.Globals) *cobra.Command {
	return usage.NewParentCommand("pass", "Give named people access to a colour that has no traffic", newPassKeyCommand(g), newPassIssueCommand(g), newPassRevokeCommand(g))
}

func newPassKeyCommand(g *session.Globals) *cobra.Command {
	return &cobra.Command{
		Use: "key FILE", Short: "Create the key that signs passes",
		Example: "bluegreen pass key pass.key",
		Args:    usage.ExactArgs("FILE"),
		RunE:    func(_ *cobra.Command, args []string) error { return createPassKey(g.Out, args[0]) },
	}
}

func newPassRevokeCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "revoke CHANNEL NAME", Short: "Revoke all passes of a person",
		Example: "bluegreen pass revoke checkout ann",
		Args:    usage.ExactArgs("CHANNEL", "NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Dismiss(cmd.Context(), args[0], args[1]) })
		},
	}, session.PublishFlags|session.FlagDryRun)
}

// maxPassValidity is the maximum validity of a pass.
const maxPassValidity = 7 * 24 * time.Hour

// issuedPass is an issued pass.
type issuedPass struct {
	sdk.Guest

	Channel string `json:"channel"`
	Header  string `json:"header"`
	Pass    string `json:"pass"`
}

func newPassIssueCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var file string
	var last time.Duration
	var messages bool
	cmd := &cobra.Command{
		Use: "issue CHANNEL NAME COLOUR --key FILE", Short: "Give a person access to a colour, regardless of its share",
		Long: `This command admits a person to a colour and prints a pass: an HTTP header. Requests with this
header reach the colour even while it has no share, through calls, messages and jobs. The colour
must be registered; the command open does that. Any caller that has the pass can use it until it
expires; the commands close, abort and zero also revoke it. The history names all admitted
people.`,
		Example: "bluegreen pass issue checkout ann blue --key pass.key --for 2h",
		Args:    usage.ExactArgs("CHANNEL", "NAME", "COLOUR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			color, err := input.ParseColor(args[2])
			if err != nil {
				return err
			}
			if last <= 0 || last > maxPassValidity {
				return exit.Usagef("pass issue: --for %s: want more than 0 and at most %s", last, maxPassValidity)
			}
			key, err := readPassKey(file)
			if err != nil {
				return exit.Usagef("pass issue: --key: %w", err)
			}
			guest := sdk.Guest{Name: args[1], Color: color, Until: time.Now().Add(last).UTC().Truncate(time.Second), By: g.Author}
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				public := base64.StdEncoding.EncodeToString(key.Public().(ed25519.PublicKey))
				if _, err := s.Admit(cmd.Context(), args[0], guest, public, messages); err != nil {
					return err
				}
				p := issuedPass{guest, args[0], sdk.PassAttribute, sdk.SignPass(key, args[0], guest)}
				if g.Out.IsStructured() {
					return g.Out.Encode(p)
				}
				g.Out.Printf("%s: %s\n", p.Header, p.Pass)
				return nil
			})
		},
	}
	cmd.Flags().StringVar(&file, "key", "", "file with the key; \"pass key\" creates one")
	cmd.Flags().DurationVar(&last, "for", time.Hour, "how long the access pass is valid")
	cmd.Flags().BoolVar(&messages, "messages", false, "from now on, let the colour also handle the messages sent by requests with an access pass")
	return client.Bind(cmd, session.PublishFlags)
}

// createPassKey writes a new key to a file and prints its public part.
func createPassKey(out *printer.Printer, file string) error {
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err == nil {
		err = writePassKey(file, key)
	}
	if err != nil {
		return err
	}
	if out.IsStructured() {
		return out.Encode(struct {
			File      string `json:"file"`
			PublicKey string `json:"publicKey"`
		}{file, base64.StdEncoding.EncodeToString(public)})
	}
	out.Printf("wrote a new key to %s; keep the file secret\n", file)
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
	content, err := text.ReadFile(file, text.MaxSettingsFileSize)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode([]byte(content))
	if block == nil {
		return nil, fmt.Errorf("file %s contains no PEM key", file)
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	private, ok := key.(ed25519.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("%s: want an Ed25519 key; create one with bluegreen pass key", file)
	}
	return private, nil
}
