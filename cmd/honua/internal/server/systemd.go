package server

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

// statusInterval is how often the line that `systemctl status` shows is renewed.
const statusInterval = 10 * time.Second

// supervision reports the state of the node to systemd, or to another program
// that set NOTIFY_SOCKET (sd_notify(3)). The watchdog gets a heartbeat only
// while the node can report its state and its replication answers.
type supervision struct {
	// notify sends one datagram; it reports false if nobody listens.
	notify func(state string) (bool, error)
	// watchdog is the time after which systemd ends a silent process; 0 without one.
	watchdog time.Duration
	// check returns the state of the node in words. It may hang if the node does.
	check  func() string
	logger *slog.Logger
}

func newSupervision(current func() *Server, logger *slog.Logger) (*supervision, error) {
	watchdog, err := daemon.SdWatchdogEnabled(false)
	if err != nil {
		return nil, err
	}
	return &supervision{
		notify: func(state string) (bool, error) { return daemon.SdNotify(false, state) },
		check: func() string {
			srv := current()
			srv.cluster.Stats() // needs every lock of replication, so it hangs if one is never released
			return srv.health.Summary()
		},
		watchdog: watchdog, logger: logger,
	}, nil
}

// run reports until the context ends. It returns at once if nobody listens.
func (s *supervision) run(ctx context.Context) {
	if !s.say(ctx, daemon.SdNotifyReady) {
		return
	}
	interval := statusInterval
	if s.watchdog > 0 {
		interval = min(interval, s.watchdog/3)
	}
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	answers := make(chan string, 1)
	asked := false
	for {
		if !asked {
			// Nothing waits for this goroutine: if the node hangs it never answers, and systemd ends the process.
			go func() { answers <- s.check() }()
			asked = true
		}
		select {
		case <-ctx.Done():
			s.say(context.WithoutCancel(ctx), daemon.SdNotifyStopping)
			return
		case summary := <-answers:
			s.say(ctx, daemon.SdNotifyWatchdog+"\nSTATUS="+strings.ReplaceAll(summary, "\n", " "))
			select {
			case <-ctx.Done():
			case <-ticker.C:
				asked = false
			}
		}
	}
}

// reload tells systemd when reading the configuration again begins and ends.
func (s *supervision) reload(ctx context.Context, work func()) {
	s.say(ctx, daemon.SdNotifyReloading+"\n"+daemon.SdNotifyMonotonicUsec())
	work()
	s.say(ctx, daemon.SdNotifyReady)
}

func (s *supervision) say(ctx context.Context, state string) bool {
	heard, err := s.notify(state)
	if err != nil {
		s.logger.WarnContext(ctx, "systemd was not told", "error", err)
	}
	return heard
}
