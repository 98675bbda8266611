// Package auth logs in to Nacos, and keeps requests back until their login has ended. nacos-sdk-go
// logs in too, but writes a failure only to its log, and then sends requests without a token for 5 s.
package auth

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
)

const (
	maxResponseBytes = 64 << 10 // bytes that are read of a response
	maxQuotedBytes   = 200      // bytes of a response without a known format that an error quotes
)

// Login requests a token from one server like nacos-sdk-go. Each error wraps a [refusal.Error], and
// contains no secrets.
func Login(ctx context.Context, client *http.Client, server constant.ServerConfig, username, password string) (token string, err error) {
	place := cmp.Or(server.Scheme, "http") + "://" + net.JoinHostPort(strings.Trim(server.IpAddr, "[]"), strconv.FormatUint(server.Port, 10))
	form := url.Values{"username": {username}, "password": {password}}
	status, body, err := postForm(ctx, client, place+path.Join("/", server.ContextPath, "v1/auth/users/login"), form)
	var refused *refusal.Error
	switch _, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err); {
	case isUntrusted:
		refused = &refusal.Error{Cause: refusal.LoginRejected, Text: message.OfError(err)}
	case err != nil:
		refused = refusal.FromLogin(0, err.Error())
	case status != http.StatusOK:
		said := ResponseMessage(body)
		if password != "" {
			said = strings.ReplaceAll(said, password, "***")
		}
		refused = refusal.FromLogin(status, fmt.Sprintf("status %d: %s", status, said))
	default:
		var answer struct{ AccessToken string }
		_ = json.Unmarshal(body, &answer) // a server without access control need not send a token
		return answer.AccessToken, nil
	}
	return "", textLoginFailed.NewError(username, place, refused)
}

// postForm returns errors without addresses, because the local address differs in each attempt.
func postForm(ctx context.Context, client *http.Client, address string, form url.Values) (status int, body []byte, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, strings.NewReader(form.Encode()))
	if err != nil {
		return 0, nil, err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Close = true
	res, err := client.Do(req)
	if e, ok := errors.AsType[*net.OpError](err); ok && e.Err != nil {
		return 0, nil, e.Err
	}
	if err != nil {
		return 0, nil, cmp.Or(errors.Unwrap(err), err)
	}
	defer func() { _ = res.Body.Close() }()
	body, err = io.ReadAll(io.LimitReader(res.Body, maxResponseBytes))
	return res.StatusCode, body, err
}

// ResponseMessage returns the message in the body of an HTTP error. It omits parts that differ in each attempt.
func ResponseMessage(body []byte) string {
	var known struct {
		Message string `json:"message"`
		Error   string `json:"error"`
	}
	if json.Unmarshal(body, &known) == nil && known.Message+known.Error != "" {
		return cmp.Or(known.Message, known.Error)
	}
	text := strings.Join(strings.Fields(string(body)), " ")
	return text[:min(len(text), maxQuotedBytes)]
}
