package nacos

import "github.com/bluegreen-go/bluegreen/internal/nacos/configclient"

// Watch implements [sdk.Source]. It calls changed from any goroutine, possibly with an older
// content after a newer one. It does not call changed for a content that Load has returned before.
// If a push is lost or refused, the change arrives within 30 s.
func (n *Nacos) Watch(dataID string, changed func(content string)) (func(), error) {
	if err := n.configClient.Start(); err != nil {
		return nil, err
	}
	return n.listener.Watch(dataID, changed), nil
}

func (n *Nacos) warnOfRefusedPushes(err error) {
	n.cfg.Logger.Warn("bluegreen: Nacos refuses to push changes, so they arrive late; give the user the right to read the whole group",
		"nacos", n.Location(), "delay", configclient.PollInterval, "error", err)
}
