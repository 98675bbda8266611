package inventory

import (
	"runtime/debug"
	"slices"
	"strings"
)

// LibrariesSection is the name of the section with [Libraries].
const LibrariesSection = "libraries"

// Libraries lists the linked modules that can start work without the SDK.
type Libraries struct {
	Queues     []string `json:"queues,omitempty"`
	Schedulers []string `json:"schedulers,omitempty"`
}

// knownLibraries has module paths without their major version. It omits RocketMQ, whose brokers list the consumers,
// and the cron parser that package job links.
var knownLibraries = Libraries{
	Queues: []string{
		"cloud.google.com/go/pubsub",
		"github.com/IBM/sarama",
		"github.com/RichardKnop/machinery",
		"github.com/Shopify/sarama",
		"github.com/ThreeDotsLabs/watermill",
		"github.com/apache/pulsar-client-go",
		"github.com/aws/aws-sdk-go-v2/service/sqs",
		"github.com/beanstalkd/go-beanstalk",
		"github.com/confluentinc/confluent-kafka-go",
		"github.com/eclipse/paho.mqtt.golang",
		"github.com/gocraft/work",
		"github.com/hibiken/asynq",
		"github.com/nats-io/nats.go",
		"github.com/nsqio/go-nsq",
		"github.com/rabbitmq/amqp091-go",
		"github.com/riverqueue/river",
		"github.com/segmentio/kafka-go",
		"github.com/streadway/amqp",
		"github.com/twmb/franz-go",
		"go.temporal.io/sdk",
	},
	Schedulers: []string{
		"github.com/go-co-op/gocron",
		"github.com/jasonlvhit/gocron",
		"github.com/reugn/go-quartz",
		"github.com/robfig/cron",
		"github.com/xxl-job/xxl-job-executor-go",
	},
}

// FindLibraries returns the known libraries among the modules of a program, and whether there are any. info may be nil.
func FindLibraries(info *debug.BuildInfo) (found Libraries, ok bool) {
	linked := func(known []string) []string {
		return slices.DeleteFunc(slices.Clone(known), func(path string) bool {
			return info == nil || !slices.ContainsFunc(info.Deps, func(m *debug.Module) bool { return strings.HasPrefix(m.Path+"/", path+"/") })
		})
	}
	found = Libraries{linked(knownLibraries.Queues), linked(knownLibraries.Schedulers)}
	return found, len(found.Queues)+len(found.Schedulers) > 0
}
