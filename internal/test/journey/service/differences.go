package main

import (
	"context"
	"strconv"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// The tags of the messages.
const usualTag, extraTag = "paid", "refunded"

// applyChanges gives a later version its new names, and removes the changes from the first one.
func (p *process) applyChanges() {
	if p.version == "v1" {
		p.Change = ""
		p.Next.Change = ""
	}
	if p.Change == script.RenamesInterface {
		p.Name += script.NewSuffix
	}
	if p.Next.Change == script.RenamesInterface || p.Next.Change == script.IsReplaced {
		p.Next.Name += script.NewSuffix
	}
}

func (p *process) sendExtra(ctx context.Context, to rocketmq.Producer, work int64) error {
	topic := p.Topic
	if p.Next.Change == script.AddsTopic {
		topic += second
	}
	_, err := to.SendSync(ctx, primitive.NewMessage(topic, strconv.AppendInt(nil, work, 10)).WithTag(extraTag))
	if err == nil {
		p.record(script.SentExtra, work)
	}
	return err
}

func (p *process) handleExtra(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	for _, m := range messages {
		if work, _ := strconv.ParseInt(string(m.Body), 10, 64); m.GetTags() == extraTag {
			p.record(script.HandledExtra, work)
		}
	}
	return consumer.ConsumeSuccess, nil
}
