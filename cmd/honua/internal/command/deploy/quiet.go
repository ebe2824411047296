package deploy

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// quietFor is the time without a change after which a sync counts as ended. A leader acts much faster than that.
const quietFor = 3 * time.Second

// errQuiet ends a watch in which nothing changes any more.
var errQuiet = errors.New("nothing moves any more")

// quiet calls act if a condition stays true for quietFor.
type quiet struct {
	act   func()
	timer *time.Timer
}

func newQuiet(act func()) *quiet { return &quiet{act: act} }

// observe is called after each change, with the present value of the condition.
func (q *quiet) observe(still bool) {
	switch {
	case !still:
		q.stop()
	case q.timer == nil:
		q.timer = time.AfterFunc(quietFor, q.act)
	}
}

func (q *quiet) stop() {
	if q.timer != nil {
		q.timer.Stop()
		q.timer = nil
	}
}

// nothingMoves reports whether an environment deploys nothing although the poll has ended, and has holds. The version
// of the newest commit may then be held because of another commit.
func nothingMoves(e *pb.Environment, polled bool) bool {
	state := e.GetCurrentDeployment().GetState()
	return polled && e.GetOperation() == nil && len(e.GetHolds()) > 0 &&
		state != pb.DeploymentState_DEPLOYMENT_STATE_APPLYING && state != pb.DeploymentState_DEPLOYMENT_STATE_PENDING
}

func heldText(e *pb.Environment) string {
	var held []string
	for _, hold := range e.GetHolds() {
		held = append(held, fmt.Sprintf("%s (%s)", view.Short(hold.GetCommit()), hold.GetReason()))
	}
	return fmt.Sprintf("%s is not deployed, because its files are set aside since one of these commits: %s",
		view.Short(e.GetLatestCommit()), strings.Join(held, ", "))
}
