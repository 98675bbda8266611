// Command systemctl passes its arguments to the supervisor of a journey, which stands in for systemd.
package main

import (
	"io"
	"log"
	"net/http"
	"net/url"
	"os"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

func main() {
	res, err := http.PostForm(os.Getenv(script.EnvSupervisor), url.Values{"arg": os.Args[1:]})
	if err != nil {
		log.Fatal(err)
	}
	_, _ = io.Copy(os.Stderr, res.Body)
	if res.StatusCode != http.StatusOK {
		os.Exit(1)
	}
}
