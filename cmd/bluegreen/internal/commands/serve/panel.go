package serve

import (
	"errors"
	"net"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/callgraph"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/login"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/oidc"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// panelFlags contains the flags of the panel.
type panelFlags struct {
	listenAddress     string
	tokenFile         string
	certFile          string
	keyFile           string
	externalURL       string
	jobGroup          string
	brokers           connect.BrokerFlags
	prometheusURL     string
	traceRecorder     *callgraph.Recorder // the source of calls in dev; nil: none
	oidcIssuer        string
	oidcClientID      string
	oidcGroupsClaim   string
	shouldRunReleases bool
	isOpen            bool // dev needs no login, because its Nacos has none
	rolesByGroup      map[string]string
}

// defaultPanelAddress is the default address of the panel.
const defaultPanelAddress = "127.0.0.1:8850"

// envTokens is the variable that contains tokens for the panel, in the format of the token file.
const envTokens = "BLUE_GREEN_PANEL_TOKENS"

// envOIDCSecret is the variable that contains the panel's client secret for the OpenID provider.
const envOIDCSecret = "BLUE_GREEN_PANEL_OIDC_SECRET"

func newPanelCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f panelFlags
	cmd := &cobra.Command{
		Use: "panel", Short: "Serve a web panel that shows and controls releases",
		Long: `This command serves a web page that shows channels, releases, processes, messages and jobs, and
has a button for each action that is possible now.

It listens on loopback, and prints a link that signs you in as an admin until the panel ends.
Other users, other addresses, alerts and /metrics need tokens: see "bluegreen token".

With --run the panel also runs releases: those that begin on its pages, and those whose process
has ended. The commands of their plans must work on this machine. Without --run, "bluegreen apply"
and "bluegreen run" run releases.

At /alerts it accepts Alertmanager webhooks, and runs "bluegreen zero" for the channel that a
firing alert names.`,
		Example: "bluegreen panel\nbluegreen panel --listen :8850 --tokens tokens --url https://release.example --run",
		Args:    usage.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, c *connect.Connection) error {
				client.Activity.Stop()
				target, err := g.Nacos.Target()
				if err != nil {
					return err
				}
				p, err := openPanel(cmd.Context(), client, f, s, c, target)
				if err != nil {
					return err
				}
				if link := p.handler.Link(p.address); g.Out.IsStructured() {
					err = g.Out.Encode(struct {
						Panel string `json:"panel"`
						Link  string `json:"link"`
						Token string `json:"token,omitempty"`
					}{p.address, link, p.handler.StartToken()})
				} else {
					g.Out.Printf("Panel  %s\n", link)
				}
				if err == nil {
					err = p.wait(cmd.Context())
				}
				return errors.Join(err, p.close())
			})
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.listenAddress, "listen", defaultPanelAddress, "address to listen on; any address but loopback needs --tokens or --oidc-issuer")
	addRunFlag(flags, &f.shouldRunReleases)
	flags.StringVar(&f.tokenFile, "tokens", "", "file with the access tokens; see bluegreen token (default: the variable "+envTokens+")")
	flags.StringVar(&f.certFile, "cert", "", "certificate file for serving HTTPS")
	flags.StringVar(&f.keyFile, "key", "", "private key file for --cert")
	flags.StringVar(&f.externalURL, "url", "", "external URL of the panel, such as https://release.example; needed behind a reverse proxy and for links in notifications")
	flags.StringVar(&f.prometheusURL, "prometheus", "", "URL of a Prometheus with metrics about calls between services, such as http://prometheus:9090")
	flags.StringVar(&f.oidcIssuer, "oidc-issuer", "", "URL of the OpenID provider for signing in; the client secret is in "+envOIDCSecret)
	flags.StringVar(&f.oidcClientID, "oidc-client", "bluegreen", "client ID of the panel at the OpenID provider")
	flags.StringVar(&f.oidcGroupsClaim, "oidc-claim", "groups", "ID token claim that lists the user's groups")
	flags.StringToStringVar(&f.rolesByGroup, "oidc-roles", nil, "role of each group: shop=operator:checkout+search,platform=admin; *=viewer sets the role of all other users")
	f.brokers.Define(flags)
	return client.Bind(connect.AddJobGroupFlag(cmd, &f.jobGroup), session.FlagBy|session.FlagOnPublish)
}

// addRunFlag defines --run of a command with a panel.
func addRunFlag(flags *pflag.FlagSet, on *bool) {
	flags.BoolVar(on, "run", false, "run releases in this process")
}

func newTokenCommand(g *session.Globals) *cobra.Command {
	var role string
	cmd := &cobra.Command{
		Use: "token NAME", Short: "Create a token for a user of the panel",
		Long: `This command prints a new secret on standard error; it is not stored. On standard output it
prints the line for the file of --tokens that admits the owner of the secret.`,
		Example: "bluegreen token ann --role operator >> tokens",
		Args:    usage.ExactArgs("NAME"),
		RunE: func(_ *cobra.Command, args []string) error {
			grant, err := auth.ParseGrant(role)
			if err != nil {
				return exit.AsUsageError(err)
			}
			t, secret, err := grant.NewToken(args[0])
			if err != nil {
				return exit.AsUsageError(err)
			}
			if g.Out.IsStructured() {
				return g.Out.Encode(map[string]string{"token": secret, "line": t.String()})
			}
			g.Out.Logf("the token of user %s (shown only once): %s\n", t.Name, secret)
			g.Out.Printf("%s\n", t)
			return nil
		},
	}
	cmd.Flags().StringVar(&role, "role", "viewer", "viewer, operator, admin or alerts; operator:checkout+search limits the role to these channels")
	return cmd
}

// readTokens reads the tokens from the file, or from the variable if no file is set.
func (f *panelFlags) readTokens() ([]auth.Token, error) {
	lines := value.Getenv(envTokens)
	if f.tokenFile != "" {
		var err error
		if lines, err = text.ReadFile(f.tokenFile, text.MaxSettingsFileSize); err != nil {
			return nil, exit.AsUsageError(err)
		}
	}
	all, err := auth.ParseTokens(lines)
	if err != nil {
		return nil, exit.AsUsageError(err)
	}
	if f.tokenFile != "" && len(all) == 0 {
		return nil, exit.Usagef("--tokens %s: the file contains no token", f.tokenFile)
	}
	return all, nil
}

// isLoopback reports whether the address can be reached only from this machine.
func isLoopback(address string) (bool, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return false, exit.Usagef("--listen %s: %w", address, err)
	}
	if host == "localhost" {
		return true, nil
	}
	ip := net.ParseIP(host)
	return ip != nil && ip.IsLoopback(), nil
}

// newLogin returns the OpenID provider that the flags configure; nil if there is none.
func (f *panelFlags) newLogin() (login.Provider, error) {
	if f.oidcIssuer == "" {
		return nil, nil //nolint:nilnil // there is none
	}
	if f.externalURL == "" {
		return nil, exit.Usagef("--oidc-issuer needs --url: the provider redirects users to that URL after they sign in")
	}
	cfg := oidc.Config{
		Issuer: f.oidcIssuer, ClientID: f.oidcClientID, ClientSecret: value.Getenv(envOIDCSecret), URL: f.externalURL, Claim: f.oidcGroupsClaim, Grants: map[string]auth.Grant{},
	}
	for group, name := range f.rolesByGroup {
		grant, err := auth.ParseGrant(name)
		if err != nil {
			return nil, exit.Usagef("--oidc-roles %s: %w", group, err)
		}
		if grant.Role() == auth.NoRole {
			return nil, exit.Usagef("--oidc-roles %s: only a token can have the role alerts", group)
		}
		cfg.Grants[group] = grant
	}
	p, err := oidc.New(cfg)
	if err != nil {
		return nil, exit.Usagef("%w (see --oidc-roles)", err)
	}
	return p, nil
}
