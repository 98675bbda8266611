package rmq

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	clienterrors "github.com/apache/rocketmq-client-go/v2/errors"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// groupNamePattern matches the names of groups that the client accepts.
var groupNamePattern = regexp.MustCompile(`^[%|a-zA-Z0-9_-]{1,255}$`)

// consumerKey identifies a consumer in its process. The client starts only one consumer for each key.
type consumerKey struct{ group, instance, unit, nameServers string }

func (c *Consumer) key() consumerKey {
	d := c.driver
	return consumerKey{d.config.Group, d.settings.instanceName, d.settings.unitName, strings.Join(slices.Sorted(slices.Values(d.config.NameServers)), ";")}
}

// register adds the consumer to its process. It returns an error if the consumer could never read all its messages.
func (c *Consumer) register() error {
	if !groupNamePattern.MatchString(c.driver.config.Group) {
		return fmt.Errorf("%w; use only letters, digits and the characters %%|_-, and at most %d of them", remoting.ErrGroupName, remoting.MaxGroupName)
	}
	// Members with different subscriptions would take queues from each other, and not read them.
	first, _ := c.process.consumers.LoadOrStore(c.key(), c)
	if !maps.Equal(first.(*Consumer).driver.Describe().Selectors, c.driver.Describe().Selectors) {
		return fmt.Errorf("%w in this process; subscribe to all topics with one consumer, or use another group", clienterrors.ErrCreated)
	}
	return nil
}
