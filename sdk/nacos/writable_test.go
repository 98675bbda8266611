package nacos

import (
	"errors"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/configclient"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/messagetest"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func failPublishes(srv *devstack.Server, message string) {
	srv.Control("ConfigPublishRequest", func(devstack.Request) (bool, error) { return false, errors.New(message) })
}

func TestFailedWritesNameTheirCause(t *testing.T) {
	tier.Processes(t)
	srv := devstack.RunT(t)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	if err := errors.Join(n.SelfTest(ctx), n.CheckWritable(ctx)); err != nil {
		t.Fatal(err)
	}
	type kind struct{ isPermanent, isUncertain, cannotWrite bool }
	for message, want := range map[string]kind{
		"The MySQL server is running with the --super-read-only option": {cannotWrite: true},
		"Failed to obtain JDBC Connection":                              {isUncertain: true, cannotWrite: true},
		"Data too long for column 'data_id'":                            {isPermanent: true},
		"authorization failed!":                                         {isPermanent: true},
		"something else":                                                {isUncertain: true},
	} {
		failPublishes(srv, message)
		eventually.True(t, "a publish and the check explain: "+message, func() bool { // the library reconnects after each failure
			err := n.Swap(ctx, "unwritable", "text", "")
			got := kind{errors.Is(err, sdk.ErrPermanent), errors.Is(err, ErrUncertain), errors.Is(err, errCannotWrite)}
			return got == want && (n.CheckWritable(ctx) != nil) == want.cannotWrite
		})
	}
}

func TestFailedWritesAreTranslatedExceptTheWordsOfNacos(t *testing.T) {
	for want, cause := range map[string]error{
		"Nacos 有响应，但无法写入：它的数据库是只读的":       configclient.ErrReadOnly,
		"Nacos 正在限流：Tps Flow restricted":  refusal.FromAnswer(500, "Tps Flow restricted"),
		"无法确定配置是否已写入 Nacos：服务端返回了错误码 500": refusal.FromAnswer(500, ""),
		"Nacos 有响应，但无法写入：它连不上数据库":         configclient.ErrNoDatabase,
	} {
		messagetest.WantChinese(t, message.OfError(explainFailedWrite(cause)), want)
	}
}
