package elasticjob_test

import (
	"context"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/job/elasticjob"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The program runs next to the Java programs and has a client for each colour. With Nacos, each
// client has its own connection for its reports.
func Example() {
	ctx := context.Background()
	halves := map[string]sdk.Color{"10.0.0.1": sdk.Blue, "10.0.0.2": sdk.Green}
	d, err := elasticjob.Open(ctx, elasticjob.Config{
		Servers: []string{"zookeeper:2181"}, Namespace: "jobs",
		ColorOf: func(ip string) sdk.Color { return halves[ip] },
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	stop := func(f func(context.Context) error) {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		if err := f(ctx); err != nil {
			fmt.Println(err)
		}
	}
	defer stop(d.Close)
	for _, color := range sdk.Colors {
		source, err := sdk.NewMemorySource()
		if err != nil {
			fmt.Println(err)
			return
		}
		client, err := sdk.NewClient(sdk.Identity{Service: "order", Color: color}, source)
		if err != nil {
			fmt.Println(err)
			return
		}
		defer stop(client.Shutdown)
		if err := d.Follow(client); err != nil {
			fmt.Println(err)
			return
		}
	}
	for _, job := range d.Status().Jobs {
		fmt.Println(job) // settle/blue draining: item 3 on 10.0.0.1@-@77 runs, since 03:00:00
	}
}
