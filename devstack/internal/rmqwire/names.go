package rmqwire

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

type queueData struct {
	Broker          string `json:"brokerName"`
	ReadQueueCount  int    `json:"readQueueNums"`
	WriteQueueCount int    `json:"writeQueueNums"`
	Perm            int    `json:"perm"`
	SysFlag         int    `json:"topicSysFlag"`
}

type brokerData struct {
	Cluster string            `json:"cluster"`
	Name    string            `json:"brokerName"`
	Addrs   map[string]string `json:"brokerAddrs"`
}

// nameServerHandlers returns the handlers of the name server. The name server has no data of its own: it
// reads the data of the brokers that are not down.
func (s *Server) nameServerHandlers() map[int]handler {
	return map[int]handler{
		remoting.ReqGetRoute: s.getRoute, remoting.ReqGetCluster: s.getCluster, remoting.ReqGetAllTopics: s.getTopics,
		remoting.ReqGetClusterTopics: s.getTopics, remoting.ReqGetSystemTopics: s.getSystemTopics,
		remoting.ReqDeleteTopicName: answerSuccess, remoting.ReqDeleteNameValue: answerSuccess, remoting.ReqGetNameConfig: answerSuccess,
		remoting.ReqGetNameValue: answerNotFound,
	}
}

// runningBrokers returns the brokers that are not down.
func (s *Server) runningBrokers() []*Broker {
	return slices.DeleteFunc(s.Brokers(), func(b *Broker) bool { return b.listener.isRefusing() })
}

// getRoute returns the queues and brokers of a topic.
func (s *Server) getRoute(_ peer, c *remoting.Command) *remoting.Command {
	name := c.Fields["topic"]
	var queues []queueData
	var brokers []brokerData
	for _, b := range s.runningBrokers() {
		if q, ok := b.topicRoute(name); ok {
			queues, brokers = append(queues, q), append(brokers, b.brokerData())
		}
	}
	if queues == nil {
		return errorAnswer(remoting.CodeTopicMissing, "No topic route info in name server for the topic: %s", name)
	}
	return jsonAnswer(map[string]any{"queueDatas": queues, "brokerDatas": brokers})
}

func (s *Server) getCluster(peer, *remoting.Command) *remoting.Command {
	brokers, names := map[string]brokerData{}, []string{}
	for _, b := range s.runningBrokers() {
		brokers[b.name], names = b.brokerData(), append(names, b.name)
	}
	return jsonAnswer(map[string]any{
		"brokerAddrTable": brokers, "clusterAddrTable": map[string][]string{s.opts.Cluster: names},
	})
}

func (s *Server) getTopics(peer, *remoting.Command) *remoting.Command {
	all := map[string]bool{}
	for _, b := range s.runningBrokers() {
		for _, name := range b.topicNames() {
			all[name] = true
		}
	}
	return jsonAnswer(map[string]any{"topicList": slices.Sorted(maps.Keys(all))})
}

// getSystemTopics returns names that user topics must not have. They include the names of the
// cluster and the brokers.
func (s *Server) getSystemTopics(peer, *remoting.Command) *remoting.Command {
	all := []string{s.opts.Cluster}
	for _, b := range s.runningBrokers() {
		all = append(all, b.name)
	}
	return jsonAnswer(map[string]any{"topicList": all})
}

// answerSuccess answers requests that would change or read the name server's own data, of which there
// is none. A deleted topic would be registered again by the brokers that have it.
func answerSuccess(peer, *remoting.Command) *remoting.Command { return newAnswer(remoting.CodeSuccess) }

func answerNotFound(_ peer, c *remoting.Command) *remoting.Command {
	return errorAnswer(remoting.CodeQueryNotFound, "No config item, Namespace: %s Key: %s", c.Fields["namespace"], c.Fields["key"])
}

func (b *Broker) brokerData() brokerData {
	return brokerData{b.opts.Cluster, b.name, map[string]string{"0": b.addr}}
}

func (b *Broker) topicRoute(topic string) (queueData, bool) {
	if topic == b.replyTopic() {
		return queueData{b.name, 1, 1, permReadWrite, 0}, true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	t := b.topics[topic]
	if t == nil {
		return queueData{}, false
	}
	return queueData{b.name, t.readQueueCount, t.writeQueueCount, t.perm, 0}, true
}

func (b *Broker) topicNames() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Sorted(maps.Keys(b.topics))
}
