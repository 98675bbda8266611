package main

import (
	"context"
	"log"
	"os"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// export is work that outlives its request.
func (p *process) export(ctx context.Context) {
	p.hold()
	if _, err := p.next(ctx, script.ExportWork); err != nil {
		log.Print("the export has failed: ", err)
		return
	}
	p.record(script.StartedOn(os.Getenv("LISTEN")), script.ExportedWork)
}
