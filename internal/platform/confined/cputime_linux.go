package confined

import (
	"time"

	"golang.org/x/sys/unix"
)

// cpuTime returns the CPU time that the process has used so far, or 0 if that is unknown.
func (p *Process) cpuTime() time.Duration {
	const schedulerClock = 2 // CPUCLOCK_SCHED, combined with the pid as clock_getcpuclockid(3) does
	var used unix.Timespec
	if unix.ClockGettime(int32(^p.cmd.Process.Pid<<3|schedulerClock), &used) != nil {
		return 0
	}
	return time.Duration(used.Nano())
}
