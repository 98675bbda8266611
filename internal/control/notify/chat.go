package notify

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

// chatService describes the robot of a chat service. All messages are plain text.
type chatService struct {
	// matchesURL reports whether a URL is that of such a robot.
	matchesURL func(*url.URL) bool
	// markupEscaper removes the meaning of the characters that the service interprets in plain text.
	markupEscaper *strings.Replacer
	// buildBody returns the JSON value for a text. If the service signs in the URL, body adds to query.
	// An empty secret means no signature.
	buildBody func(text, secret string, now time.Time, query url.Values) any
	// messagesPerMinute is the number of messages that the service accepts in a minute.
	messagesPerMinute int
	// hasResultCode is true if each answer has a code, which is 0 for success.
	hasResultCode bool
	// retryableCodes lists the codes after which a retry can succeed.
	retryableCodes []int
	// adviceByCode says what to do about a code.
	adviceByCode map[int]string
}

type jsonObject = map[string]any

// fullWidthReplacer replaces the characters of mentions, tags, emphasis and links by their full-width
// forms. These services have no escape sequences in plain text.
var fullWidthReplacer = strings.NewReplacer("@", "＠", "<", "＜", "**", "＊＊", "~~", "～～", "](", "]（")

const (
	adviceCopyURL      = "copy the webhook URL of the chat robot again"
	adviceCheckSecret  = "check secretFromEnv and the clock of this machine"
	adviceAddKeyword   = "add the keyword bluegreen to the security settings of the chat robot"
	adviceAllowAddress = "add the IP address of this machine to the allowlist of the chat robot"
)

var chatServices = map[plan.Format]*chatService{
	plan.DingTalk: {
		matchesURL: func(u *url.URL) bool { return u.Path == "/robot/send" && u.Query().Has("access_token") }, markupEscaper: fullWidthReplacer,
		buildBody: func(text, secret string, now time.Time, query url.Values) any {
			if stamp := strconv.FormatInt(now.UnixMilli(), 10); secret != "" {
				query.Set("timestamp", stamp)
				query.Set("sign", base64HMAC(secret, stamp+"\n"+secret))
			}
			return jsonObject{"msgtype": "text", "text": jsonObject{"content": text}}
		},
		messagesPerMinute: 20, hasResultCode: true, retryableCodes: []int{-1, 130101, 410100},
		adviceByCode: map[int]string{300001: adviceCopyURL, 300005: adviceCopyURL, 310000: adviceCheckSecret + ", or " + adviceAddKeyword + ", or " + adviceAllowAddress},
	},
	plan.Feishu: {
		matchesURL: func(u *url.URL) bool { return strings.HasPrefix(u.Path, "/open-apis/bot/v2/hook/") }, markupEscaper: fullWidthReplacer,
		buildBody: func(text, secret string, now time.Time, _ url.Values) any {
			body := jsonObject{"msg_type": "text", "content": jsonObject{"text": text}}
			if stamp := strconv.FormatInt(now.Unix(), 10); secret != "" {
				body["timestamp"], body["sign"] = stamp, base64HMAC(stamp+"\n"+secret, "") // the signed text is the key
			}
			return body
		},
		messagesPerMinute: 100, hasResultCode: true, retryableCodes: []int{11232},
		adviceByCode: map[int]string{19001: adviceCopyURL, 19021: adviceCheckSecret, 19022: adviceAllowAddress, 19024: adviceAddKeyword},
	},
	plan.WeCom: {
		matchesURL: func(u *url.URL) bool { return u.Path == "/cgi-bin/webhook/send" }, markupEscaper: fullWidthReplacer,
		buildBody: func(text, _ string, _ time.Time, _ url.Values) any {
			return jsonObject{"msgtype": "text", "text": jsonObject{"content": text}}
		},
		messagesPerMinute: 20, hasResultCode: true, retryableCodes: []int{-1, 45009, 45033},
		adviceByCode: map[int]string{93000: adviceCopyURL},
	},
	plan.Slack: {
		matchesURL: func(u *url.URL) bool {
			return u.Hostname() == "hooks.slack.com" && strings.HasPrefix(u.Path, "/services/")
		},
		markupEscaper: strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", "@", "＠"),
		buildBody: func(text, _ string, _ time.Time, _ url.Values) any {
			return jsonObject{"text": text, "mrkdwn": false, "unfurl_links": false}
		},
		messagesPerMinute: 60,
	},
}

func base64HMAC(key, text string) string {
	h := hmac.New(sha256.New, []byte(key))
	h.Write([]byte(text))
	return base64.StdEncoding.EncodeToString(h.Sum(nil))
}

// detectFormat returns the format that a URL shows.
func detectFormat(u *url.URL) plan.Format {
	for _, f := range plan.Formats {
		if c := chatServices[f]; c != nil && c.matchesURL(u) {
			return f
		}
	}
	return plan.JSON
}

// resultCodes contains the fields in which the robots report the result. They refuse with status 200.
type resultCodes struct {
	ErrCode    *int `json:"errcode"`    // DingTalk and WeCom
	Code       *int `json:"code"`       // Feishu
	StatusCode *int `json:"StatusCode"` // older answers of Feishu
}

func parseResultCodes(answer string) (c resultCodes) {
	if json.Unmarshal([]byte(answer), &c) != nil {
		return resultCodes{}
	}
	return c
}

// checkResponse returns an error if an answer with a status of 2xx does not confirm the message.
func (c *chatService) checkResponse(answer string) error {
	if !c.hasResultCode {
		return nil
	}
	found := parseResultCodes(answer)
	for _, code := range []*int{found.ErrCode, found.Code, found.StatusCode} {
		switch {
		case code == nil:
			continue
		case *code == 0:
			return nil
		case slices.Contains(c.retryableCodes, *code):
			return fmt.Errorf("the chat robot is busy (code %d)", *code)
		case c.adviceByCode[*code] != "":
			return permanentError{fmt.Errorf("the chat robot refused the message with code %d: %s", *code, c.adviceByCode[*code])}
		}
		return permanentError{fmt.Errorf("the chat robot refused the message with code %d", *code)}
	}
	return permanentError{errors.New("the response does not come from a chat robot: check the URL and the format")}
}

// feishuWrongFormatCode is the code with which Feishu refuses a body in another format.
const feishuWrongFormatCode = 19002

// checkJSONResponse returns an error if a chat robot has refused a message in the format [plan.JSON].
// Other receivers use the field code for success, too, so only Feishu's code counts there.
func checkJSONResponse(answer string) error {
	if found := parseResultCodes(answer); found.ErrCode != nil && *found.ErrCode != 0 || found.Code != nil && *found.Code == feishuWrongFormatCode {
		return permanentError{errors.New("the message was refused; if the receiver is a chat robot, set format to dingtalk, feishu or wecom")}
	}
	return nil
}
