package remoting

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// errEmptyNameServer means that a name server knows no broker. After its restart, brokers need up to 30 s
// to register again.
var errEmptyNameServer = message.DeclareError("broker.none-there", "no broker is registered there")

// callNameServers asks the name servers one after the other until one answers, even with an error code. It
// returns the answer and the address of that server. A name server without brokers counts as unavailable.
func (c *Cluster) callNameServers(ctx context.Context, code int, fields map[string]string) (answer *Command, by string, err error) {
	names := c.nameServers()
	if len(names) == 0 {
		return nil, "", textNoNameServer.NewError()
	}
	var failed []error
	var missing error
	for _, addr := range names {
		answer, err := c.client.Call(ctx, addr, code, fields, nil)
		_, isAnswer := errors.AsType[*AnswerError](err)
		lacksTopic := HasCode(err, CodeTopicMissing) && !c.usesProxies
		switch {
		case err != nil && !isAnswer:
			failed = append(failed, err)
		case err == nil && code == ReqGetCluster && listsNoBroker(answer), lacksTopic && c.isEmptyNameServer(ctx, addr):
			failed = append(failed, fmt.Errorf("%s: %w", addr, errEmptyNameServer))
		case lacksTopic && !strings.HasPrefix(fields["topic"], "%"): // topics of retries and dead letters are often missing
			missing = err // the brokers of this topic may not have registered yet
		default:
			c.preferNameServer(addr)
			return answer, addr, err
		}
	}
	if missing != nil {
		return nil, "", missing
	}
	return nil, "", textNameServerSilent.NewError(strings.Join(names, ", "), errors.Join(failed...))
}

func (c *Cluster) isEmptyNameServer(ctx context.Context, addr string) bool {
	answer, err := c.client.Call(ctx, addr, ReqGetCluster, nil, nil)
	return err == nil && listsNoBroker(answer)
}

// listsNoBroker reports whether an answer to [ReqGetCluster] is valid and empty.
func listsNoBroker(answer *Command) bool {
	var body struct {
		Brokers map[string]json.RawMessage `json:"brokerAddrTable"`
	}
	return json.Unmarshal(quoteNumericKeys(answer.Body), &body) == nil && len(body.Brokers) == 0
}
