package shop

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"
)

const requestsPerSecond = 20

// RunCustomers sends requests to the gateway until the process ends, and prints a line every second. It begins
// to count after the first second without a failure, when all services have started.
func RunCustomers(gateway net.Addr) {
	client, tick := &http.Client{Timeout: 10 * time.Second}, time.Tick(time.Second/requestsPerSecond)
	for requests, failed, mixed := 0, 0, 0; ; {
		answers := map[string]bool{}
		for range requestsPerSecond {
			<-tick
			answer, err := Get(context.Background(), client, "http://"+gateway.String()+"/buy")
			if err != nil {
				answer, failed = "errors", failed+1
			} else if order, stock, _ := strings.Cut(answer, ", stock "); order != "order "+stock {
				mixed++
			}
			answers[answer] = true
		}
		if requests == 0 && failed > 0 {
			failed = 0
			continue
		}
		requests += requestsPerSecond
		fmt.Printf("%d requests, %d failed, %d on two versions; now: %s\n", requests, failed, mixed, strings.Join(slices.Sorted(maps.Keys(answers)), " and "))
	}
}
