package outbound

import (
	"encoding/base64"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message/secret"
)

// urlPattern matches a URL. Its groups are the scheme, the host, and the rest.
var urlPattern = regexp.MustCompile(`(?i)(https?://)(?:[^\s/'"]*@)?([^\s/?#'",}]*)([/?#][^\s'",}]*)?`)

// RedactURLs is like [secret.Hide], and also removes the path and the query from all HTTP URLs. Chat robots and
// deployment hooks have their secrets there.
func RedactURLs(text string) string {
	return urlPattern.ReplaceAllStringFunc(secret.Hide(text), func(url string) string {
		parts := urlPattern.FindStringSubmatch(url)
		if len(parts[3]) > 1 {
			return parts[1] + parts[2] + "/…"
		}
		return parts[1] + parts[2] + parts[3]
	})
}

// Origin returns the scheme and the host of a request, which name its receiver in a message.
func Origin(req *http.Request) string { return req.URL.Scheme + "://" + req.URL.Host }

// minSecretBytes is the length from which a part of a request is taken for a secret.
const minSecretBytes = 8

// hideSecrets hides the tokens of a request, which some receivers repeat in their answers.
func hideSecrets(answer string, req *http.Request, extra string) string {
	password, _ := req.URL.User.Password()
	user := req.URL.User.Username()
	secrets := append(strings.Split(req.URL.Path, "/"), extra, user, password, base64.StdEncoding.EncodeToString([]byte(user+":"+password)))
	secrets = append(secrets, strings.Split(req.URL.RawQuery, "&")...) // with its name, a short value is long enough
	for _, values := range req.URL.Query() {
		secrets = append(secrets, values...)
	}
	for name, values := range req.Header {
		if name != "Content-Type" {
			secrets = append(secrets, strings.Fields(strings.Join(values, " "))...)
		}
	}
	slices.SortFunc(secrets, func(a, b string) int { return len(b) - len(a) }) // one may contain another
	for _, s := range secrets {
		if len(s) >= minSecretBytes {
			answer = strings.NewReplacer(s, "…", url.QueryEscape(s), "…").Replace(answer)
		}
	}
	return secret.HideWithEnv(answer, os.Environ(), secret.Public(req.Context())...)
}
