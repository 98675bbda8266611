package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
)

var helpTopics = []usage.Topic{
	{Name: "commands", Summary: "all commands: manual steps, jobs, the panel", Text: usage.DescribeCommands},
	{Name: "connection", Summary: "flags for Nacos: address, login and TLS", Text: describeConnection},
	{Name: "environment", Summary: "environment variables", Text: describeEnvironment},
	{Name: "exit-codes", Summary: "exit codes and output, for scripts", Text: describeExitCodes},
}

func describeConnection(root *cobra.Command) string {
	return `All commands accept these flags for the connection to Nacos. Most of them have
a variable too: see bluegreen help environment.

Flags:
` + usage.DescribeConnectionFlags(root)
}

var variables = []struct{ name, meaning string }{
	{"BLUE_GREEN_NACOS_ADDR", "host:port[,host:port]; or _ENDPOINT of an address server"},
	{"BLUE_GREEN_NACOS_NAMESPACE", "namespace id"},
	{"BLUE_GREEN_NACOS_GROUP", "group of rules and reports"},
	{"BLUE_GREEN_NACOS_USERNAME", "user, with _PASSWORD"},
	{"BLUE_GREEN_NACOS_ACCESS_KEY", "access key, with _SECRET_KEY"},
	{"BLUE_GREEN_NACOS_RAM", "true: credentials or role from ALIBABA_CLOUD_*"},
	{"BLUE_GREEN_NACOS_TLS", "true or false, with _TLS_CA, _TLS_CERT, _TLS_KEY, _TLS_INSECURE"},
	{"BLUE_GREEN_NACOS_SCHEME", "scheme of the HTTP port: http or https"},
	{"BLUE_GREEN_NACOS_CONTEXT_PATH", "context path of the HTTP port"},
	{"BLUE_GREEN_NACOS_TIMEOUT", "timeout of one request, such as 3s"},
	{"BLUE_GREEN_NACOS_CACHE_DIR", "cache directory of the Nacos client; _LOG_DIR for its log"},
	{"BLUE_GREEN_REGISTRY_NAMESPACE", "namespace id where services register"},
	{"BLUE_GREEN_ROCKETMQ_NAMESRV", "host:port[,host:port] of RocketMQ's name servers; or NAMESRV_ADDR"},
	{"BLUE_GREEN_ROCKETMQ_ACCESS_KEY", "RocketMQ access key, with _SECRET_KEY"},
	{"BLUE_GREEN_AUTHOR", "author of changes"},
	{"BLUE_GREEN_ON_PUBLISH", "shell command to run after each publish"},
}

func describeEnvironment(*cobra.Command) string {
	var b strings.Builder
	b.WriteString("Flags take precedence. Services with the SDK read the same variables.\n\nEnvironment:\n")
	for _, v := range variables {
		b.WriteString(usage.FormatRow(fmt.Sprintf("  %-32s", v.name), v.meaning))
	}
	return b.String()
}

func describeExitCodes(*cobra.Command) string {
	var b strings.Builder
	b.WriteString(`Results go to the standard output, progress and errors to the standard error.
With -o json or yaml the output is one value (with --watch: one per change),
also when the command fails: {"error": "…", "exit": 3, "holds": […]}.

Exit codes:
`)
	for code, meaning := range exit.CodeDescriptions {
		b.WriteString(usage.FormatRow(fmt.Sprintf("  %2d  ", code), meaning))
	}
	return b.String()
}
