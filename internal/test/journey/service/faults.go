package main

import (
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"sync"
	"time"

	"github.com/apache/dubbo-go-hessian2/java_exception"
	"golang.org/x/time/rate"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

func (p *process) fault() script.Fault {
	if s := p.settings.Load(); s != nil && s.Fault != "" && p.Next.Name == "" {
		return s.Fault
	}
	for _, file := range p.FaultFiles {
		if text, err := os.ReadFile(file); err == nil {
			return script.Fault(text)
		}
	}
	return ""
}

// capacity admits the work of a process with [script.HasCapacity].
var capacity = rate.NewLimiter(script.Capacity, 20)

func isRare(work int64) bool { return work%50 == 0 }

func isSoldOut(work int64) bool { return work%10 < 4 }

// spoils reports whether a fault keeps the work from succeeding.
func spoils(fault script.Fault, work int64) bool {
	switch fault {
	case script.Fails, script.Hangs, script.Rejects:
		return true
	case script.FailsHalf:
		return work%2 == 0
	case script.BreaksRareRoute:
		return isRare(work)
	case script.SellsOut:
		return isSoldOut(work)
	case script.SellsOutAndPanics:
		return isSoldOut(work) || work%10 == 9
	case script.FailsOneUser:
		return script.UserOf(work) == script.BusyUser
	default:
		return fault.IsFatal()
	}
}

var errBadCode = errors.New("this version is broken")

func misbehave(fault script.Fault, work int64) error {
	if fault == script.SellsOutAndPanics && !isSoldOut(work) {
		panic("this version is broken") //nolint:forbidigo // the fault is this panic
	}
	if fault == script.SellsOut || fault == script.SellsOutAndPanics {
		return java_exception.NewIllegalArgumentException("sold out")
	}
	if fault.IsFatal() {
		log.Fatal(errBadCode)
	}
	if fault == script.Hangs {
		select {}
	}
	return fmt.Errorf("%w: it %s", errBadCode, fault)
}

// warmth is the state that makes a process faster with use.
type warmth struct {
	mu        sync.Mutex
	firstWork time.Time
	loaded    [20]time.Time // by item
}

// delay returns the time that a fault adds to the next piece of work.
func (w *warmth) delay(fault script.Fault) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.firstWork.IsZero() {
		w.firstWork = time.Now()
	}
	switch item := rand.IntN(len(w.loaded)); {
	case fault == script.Slow:
		return 100 * time.Millisecond
	case fault == script.WarmsUp && time.Since(w.firstWork) < 90*time.Second,
		fault == script.Caches && time.Since(w.loaded[item]) > 10*time.Second:
		w.loaded[item] = time.Now()
		return 40 * time.Millisecond
	}
	return 0
}
