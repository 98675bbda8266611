package remoting

import (
	"context"
	"encoding/json"
	"fmt"
)

// CheckSQL asks each of the brokers whether it accepts an SQL92 expression as a selector. It
// returns an [AnswerError] if a broker considers the expression invalid or does not support SQL92
// selectors.
func (c *Cluster) CheckSQL(ctx context.Context, brokers []Broker, group, topic, expression string) error {
	body, err := json.Marshal(map[string]any{
		"clientId": "bluegreen", "group": group,
		"subscriptionData": Subscription{Topic: topic, Expression: expression, ExpressionType: "SQL92", Tags: []string{}, TagHashes: []int32{}},
	})
	if err != nil {
		return err
	}
	for _, b := range brokers {
		if _, err := c.client.Call(ctx, b.Addr, ReqCheckClientConfig, nil, body); err != nil {
			return fmt.Errorf("check the SQL92 selector of topic %s on broker %s: %w", topic, b.Name, err)
		}
	}
	return nil
}
