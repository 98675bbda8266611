package inspect

import (
	"context"
	"fmt"

	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// lintJavaRules compares the rules for Java with the document of their channel.
func lintJavaRules(ctx context.Context, s *storage.Client, ch *sdk.Channel) (findings []Finding) {
	wrong, err := s.WrongJavaRules(ctx, ch)
	if err != nil {
		findings = append(findings, Finding{SeverityNotice, sdk.ChannelDataID(ch.Name), "the rules for Java were not checked: " + err.Error(), ""})
	}
	for _, id := range wrong {
		findings = append(findings, Finding{
			SeverityProblem, id, fmt.Sprintf("the rule for channel %s is missing or changed, so calls of this Java application can reach both colours", ch.Name),
			fmt.Sprintf("bluegreen repair %s; if the rule is in another namespace, repeat bluegreen registry java with --config-namespace", ch.Name),
		})
	}
	return findings
}
