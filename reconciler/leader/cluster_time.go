package leader

import (
	"context"
	"time"
)

// publishTime passes on what a reconciliation has found out about the time. uptime is that of its Observation.
func (l *controlLoop) publishTime(ctx context.Context, actions Actions, uptime time.Duration) {
	if actions.ClockLost {
		l.Logger.ErrorContext(ctx, msgClockSkew, "skew", actions.Skew)
	}
	if actions.Time <= 0 {
		l.agreedBegun.Store(0)
		return
	}
	l.agreedBegun.Store(actions.Time - uptime.Milliseconds())
	if l.SetTime != nil {
		l.SetTime(actions.Time)
	}
}

// agreedTime returns the time that status calls carry to the nodes' cluster clocks, in Unix milliseconds, or 0.
func (l *controlLoop) agreedTime() int64 {
	begun := l.agreedBegun.Load()
	if begun == 0 {
		return 0
	}
	return begun + l.Now().Sub(l.begun).Milliseconds()
}
