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

	"github.com/bluegreen-go/bluegreen/control/plan"
)

// chat describes the robot of a chat service. All messages are plain text.
type chat struct {
	// isAt reports whether a URL is that of such a robot.
	isAt func(*url.URL) bool
	// escape removes the meaning of the characters that the service interprets in plain text.
	escape *strings.Replacer
	// body returns the JSON value for a text. If the service signs in the URL, body adds to query.
	// An empty secret means no signature.
	body func(text, secret string, now time.Time, query url.Values) any
	// perMinute is the number of messages that the service accepts in a minute.
	perMinute int
	// hasCode is true if each answer has a code, which is 0 for success.
	hasCode bool
	// busy lists the codes after which a retry can succeed.
	busy []int
	// advice says what to do about a code.
	advice map[int]string
}

type object = map[string]any

// lookAlikes replaces the characters of mentions, tags, emphasis and links by their full-width
// forms. These services have no escape sequences in plain text.
var lookAlikes = strings.NewReplacer("@", "＠", "<", "＜", "**", "＊＊", "~~", "～～", "](", "]（")

const (
	adviceURL     = "copy the URL of the robot again"
	adviceSecret  = "check secretFromEnv and the clock of this machine"
	adviceKeyword = "add the keyword bluegreen to the robot"
	adviceAddress = "allow the address of this machine in the robot"
)

var chats = map[plan.Format]*chat{
	plan.DingTalk: {
		isAt: func(u *url.URL) bool { return u.Path == "/robot/send" && u.Query().Has("access_token") }, escape: lookAlikes,
		body: func(text, secret string, now time.Time, query url.Values) any {
			if stamp := strconv.FormatInt(now.UnixMilli(), 10); secret != "" {
				query.Set("timestamp", stamp)
				query.Set("sign", base64HMAC(secret, stamp+"\n"+secret))
			}
			return object{"msgtype": "text", "text": object{"content": text}}
		},
		perMinute: 20, hasCode: true, busy: []int{-1, 130101, 410100},
		advice: map[int]string{300001: adviceURL, 300005: adviceURL, 310000: adviceSecret + ", or " + adviceKeyword + ", or " + adviceAddress},
	},
	plan.Feishu: {
		isAt: func(u *url.URL) bool { return strings.HasPrefix(u.Path, "/open-apis/bot/v2/hook/") }, escape: lookAlikes,
		body: func(text, secret string, now time.Time, _ url.Values) any {
			body := object{"msg_type": "text", "content": object{"text": text}}
			if stamp := strconv.FormatInt(now.Unix(), 10); secret != "" {
				body["timestamp"], body["sign"] = stamp, base64HMAC(stamp+"\n"+secret, "") // the signed text is the key
			}
			return body
		},
		perMinute: 100, hasCode: true, busy: []int{11232},
		advice: map[int]string{19001: adviceURL, 19021: adviceSecret, 19022: adviceAddress, 19024: adviceKeyword},
	},
	plan.WeCom: {
		isAt: func(u *url.URL) bool { return u.Path == "/cgi-bin/webhook/send" }, escape: lookAlikes,
		body: func(text, _ string, _ time.Time, _ url.Values) any {
			return object{"msgtype": "text", "text": object{"content": text}}
		},
		perMinute: 20, hasCode: true, busy: []int{-1, 45009, 45033},
		advice: map[int]string{93000: adviceURL},
	},
	plan.Slack: {
		isAt: func(u *url.URL) bool {
			return u.Hostname() == "hooks.slack.com" && strings.HasPrefix(u.Path, "/services/")
		},
		escape: strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", "@", "＠"),
		body: func(text, _ string, _ time.Time, _ url.Values) any {
			return object{"text": text, "mrkdwn": false, "unfurl_links": false}
		},
		perMinute: 60,
	},
}

func base64HMAC(key, text string) string {
	h := hmac.New(sha256.New, []byte(key))
	h.Write([]byte(text))
	return base64.StdEncoding.EncodeToString(h.Sum(nil))
}

// formatAt returns the format that a URL shows.
func formatAt(u *url.URL) plan.Format {
	for _, f := range plan.Formats {
		if c := chats[f]; c != nil && c.isAt(u) {
			return f
		}
	}
	return plan.JSON
}

// codes contains the fields in which the robots report the result. They refuse with status 200.
type codes struct {
	ErrCode    *int `json:"errcode"`    // DingTalk and WeCom
	Code       *int `json:"code"`       // Feishu
	StatusCode *int `json:"StatusCode"` // older answers of Feishu
}

func codesOf(answer string) (c codes) {
	if json.Unmarshal([]byte(answer), &c) != nil {
		return codes{}
	}
	return c
}

// refusal returns an error if an answer with a status of 2xx does not confirm the message.
func (c *chat) refusal(answer string) error {
	if !c.hasCode {
		return nil
	}
	found := codesOf(answer)
	for _, code := range []*int{found.ErrCode, found.Code, found.StatusCode} {
		switch {
		case code == nil:
			continue
		case *code == 0:
			return nil
		case slices.Contains(c.busy, *code):
			return fmt.Errorf("the robot is busy (code %d)", *code)
		case c.advice[*code] != "":
			return permanentError{fmt.Errorf("refused with code %d: %s", *code, c.advice[*code])}
		}
		return permanentError{fmt.Errorf("refused with code %d", *code)}
	}
	return permanentError{errors.New("the answer is not that of a robot: check the URL and the format")}
}

// feishuNeedsType is the code with which Feishu refuses a body in another format.
const feishuNeedsType = 19002

// robotRefusal returns an error if a chat robot has refused a message in the format [plan.JSON].
// Other receivers use the field code for success, too, so only Feishu's code counts there.
func robotRefusal(answer string) error {
	if found := codesOf(answer); found.ErrCode != nil && *found.ErrCode != 0 || found.Code != nil && *found.Code == feishuNeedsType {
		return permanentError{errors.New("refused; if the receiver is a chat robot, set format to dingtalk, feishu or wecom")}
	}
	return nil
}
