package job_test

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/coordtest"
	"github.com/bluegreen-go/bluegreen/job"
)

func TestMemory(t *testing.T) {
	shared := &job.Memory{}
	coordtest.Run(t, coordtest.Target{Open: func(testing.TB) job.Coordinator { return shared }, Rounds: 200})
}
