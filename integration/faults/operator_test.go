package faults_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/sdk"
	rules "github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// operatorEnv makes a test binary run as an operator in a separate process. The operator closes a
// colour and prints its events. The value contains the address of Nacos.
const operatorEnv = "BLUEGREEN_FAULTS_OPERATOR"

// operatorConfig is the value of operatorEnv.
type operatorConfig struct {
	Address, Dir string
	Color        sdk.Color
}

// operatorMain runs the operator and exits if the process was started as one.
func operatorMain() {
	raw := os.Getenv(operatorEnv)
	if raw == "" {
		return
	}
	if err := runOperator(raw); err != nil {
		fmt.Fprintln(os.Stderr, "operator:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func runOperator(raw string) error {
	var o operatorConfig
	if err := json.Unmarshal([]byte(raw), &o); err != nil {
		return err
	}
	n, err := rules.Open(rules.Config{Address: o.Address, Group: rulesGroup, Username: login.User, Password: login.Password, CacheDir: o.Dir, LogDir: o.Dir})
	if err != nil {
		return err
	}
	s := store.New(n, append(shortWaitOptions(), store.WithAuthor("faults, the operator that dies"),
		store.WithObserver(func(e store.Event) { fmt.Fprintln(os.Stdout, e) }))...)
	_, err = s.Close(context.Background(), channelName, o.Color)
	return err
}
