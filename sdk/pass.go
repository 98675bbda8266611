package sdk

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
)

// PassAttribute is the attribute of a request that contains a pass.
const PassAttribute = "bluegreen-pass"

// Passes give named guests access to a colour regardless of its share, so that they can test the
// new code before other users get it. A pass only affects the decision at the root of a request.
// After that, the decision travels with the request like any other.
type Passes struct {
	Keys   []string `yaml:"keys,flow" json:"keys"` // public keys (ed25519, base64) that verify passes
	Guests []Guest  `yaml:"guests" json:"guests"`
}

// Guest is a person with valid passes.
type Guest struct {
	Name  string    `yaml:"name" json:"name"`
	Color Color     `yaml:"color" json:"color"`
	Until time.Time `yaml:"until" json:"until"`
	By    string    `yaml:"by" json:"by"` // name of the operator that added the guest
}

const (
	maxPassKeys  = 4
	maxPassBytes = 512 // bytes
)

var guestNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9@._+-]{0,63}$`)

// SignPass returns the text of a pass for a guest. It contains the name, channel, colour and
// expiry, and a signature.
func SignPass(key ed25519.PrivateKey, channel string, g Guest) string {
	text := strings.Join([]string{g.Name, channel, g.Color.String(), strconv.FormatInt(g.Until.Unix(), 10)}, "~")
	return text + "~" + base64.RawURLEncoding.EncodeToString(ed25519.Sign(key, []byte(text)))
}

// compiledPasses are the compiled [Passes] of a channel.
type compiledPasses struct {
	keys          []ed25519.PublicKey
	guests        []Guest
	passAttribute condition.Attribute
}

func (c *compiledChannel) compilePasses(compiler *condition.Compiler) {
	if c.Passes == nil {
		return
	}
	for _, text := range c.Passes.Keys {
		if key, err := parsePublicKey(text); err == nil {
			c.passes.keys = append(c.passes.keys, key)
		}
	}
	c.passes.guests, c.passes.passAttribute = c.Passes.Guests, compiler.Attribute(PassAttribute)
}

func parsePublicKey(text string) (ed25519.PublicKey, error) {
	key, err := base64.StdEncoding.DecodeString(text)
	if err == nil && len(key) != ed25519.PublicKeySize {
		err = textKeySize.NewError(len(key), ed25519.PublicKeySize)
	}
	return key, err
}

// colorForPass returns the colour of a pass. If the pass is not valid, it returns Neutral and the
// reason. A pass for another channel is ignored without a reason. The cheap checks come first,
// because any client can send a pass.
func (c *compiledChannel) colorForPass(text string, now func() time.Time) (Color, Ignored) {
	signed, signature, ok := strings.CutLast(text, "~")
	head, end, ok2 := strings.CutLast(signed, "~")
	head, colorName, ok3 := strings.CutLast(head, "~")
	name, channel, ok4 := strings.CutLast(head, "~")
	until, err := strconv.ParseInt(end, 10, 64)
	color, colorErr := ParseColor(colorName)
	switch {
	case len(text) > maxPassBytes || !ok || !ok2 || !ok3 || !ok4 || err != nil || colorErr != nil || color == Neutral:
		return Neutral, IgnoredForged
	case channel != c.Name:
		return Neutral, 0
	case now == nil || now().Unix() >= until:
		return Neutral, IgnoredExpired
	case !c.isGuest(name, color, until):
		return Neutral, IgnoredGuest
	case !c.hasValidSignature(signed, signature):
		return Neutral, IgnoredForged
	case c.Stage.Of(color) < Registered:
		return Neutral, IgnoredOut
	}
	return color, 0
}

// isGuest reports whether the pass belongs to a current guest. It also compares the expiry, so
// that a revoked pass stays invalid when the same person gets a new one.
func (c *compiledChannel) isGuest(name string, color Color, until int64) bool {
	for i := range c.passes.guests {
		g := &c.passes.guests[i]
		if g.Name == name && g.Color == color && g.Until.Unix() == until {
			return true
		}
	}
	return false
}

func (c *compiledChannel) hasValidSignature(text, signature string) bool {
	sum, err := base64.RawURLEncoding.DecodeString(signature)
	if err != nil {
		return false
	}
	for _, key := range c.passes.keys {
		if ed25519.Verify(key, []byte(text), sum) {
			return true
		}
	}
	return false
}

func (c *Channel) validatePasses(v *validator) {
	if c.Passes == nil {
		return
	}
	v.check(len(c.Passes.Keys) > 0 && len(c.Passes.Keys) <= maxPassKeys, "passes.keys", textKeyCount, len(c.Passes.Keys), maxPassKeys)
	for i, text := range c.Passes.Keys {
		_, err := parsePublicKey(text)
		v.check(err == nil, fmt.Sprintf("passes.keys[%d]", i), textPublicKey, err)
	}
	for i, g := range c.Passes.Guests {
		field := fmt.Sprintf("passes.guests[%d]", i)
		v.check(guestNamePattern.MatchString(g.Name), field+".name", textBadName, g.Name, value.FlawOf(g.Name, guestNamePattern), value.RuleOf(guestNamePattern))
		v.check(!g.Until.IsZero(), field+".until", textPassExpiry)
		v.check(g.Color != Neutral, field+".color", textWantColor)
		v.check(g.Color == Neutral || c.StageOf(g.Color) >= Registered, field+".color", textPassColor, message.Color(g.Color))
	}
}
