package script

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// BusyUser sends every tenth request. All other users send one.
const BusyUser = "busy"

// UserOf returns the sender of a request.
func UserOf(work int64) string {
	if work%10 == 0 {
		return BusyUser
	}
	return fmt.Sprint("u", work)
}

// Order sends the HTTP request that entries and HTTP services answer. It returns SERVICE/VERSION of
// each process that took part, separated by blanks.
func Order(ctx context.Context, client *http.Client, host string, work int64) (path string, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://%s/order?work=%d&user=%s", host, work, UserOf(work)), http.NoBody)
	if err != nil {
		return "", err
	}
	res, err := client.Do(req)
	if err != nil {
		return "", err
	}
	defer func() { _ = res.Body.Close() }()
	body, err := io.ReadAll(res.Body)
	text := strings.Trim(string(body), "\" \n") // Kratos answers with JSON
	if res.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s", res.Status, text)
	}
	return text, err
}
