package naming

import (
	"errors"
	"fmt"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
)

// ForgetEdits makes the server delete the values that the console or `bluegreen registry guard` has
// set for the addresses of these instances. This takes effect after one minute, at the next change
// of the service.
//
// Nacos 2 and 3 delete such an edit 60 s after the deregistration of an instance at this address,
// but only if the instance was registered alone. Instances that were registered together in one
// request never end an edit. ForgetEdits therefore registers each instance a second time, alone and
// disabled, and deregisters it at once. The server sends no lists in between, and the original
// registrations do not change.
func (c *Client) ForgetEdits(group, service string, instances []model.Instance) error {
	if group == "" {
		group = constant.DEFAULT_GROUP
	}
	var errs []error
	for _, i := range instances {
		i.Enable, i.Healthy, i.Ephemeral = false, true, true
		_, err := c.RegisterInstance(service, group, i)
		if refusal.ClassOf(err) != refusal.None && len(i.Metadata) > 0 { // with the edited values, the metadata may be too long
			i.Metadata = nil
			_, err = c.RegisterInstance(service, group, i)
		}
		if _, gone := c.DeregisterInstance(service, group, i); err == nil {
			err = gone
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("failed to delete the metadata override for instance %s:%d of service %s: %w", i.Ip, i.Port, service, err))
		}
	}
	return errors.Join(errs...)
}
