package console

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/api/admin"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// quietInterval is the time without events after which a heartbeat is sent. See maxSilence in stream.js.
	quietInterval = 5 * time.Second
	// sendTimeout limits how long one write may wait for a browser that does not read.
	sendTimeout = 30 * time.Second
	// heldEvents is how many events can wait for a slow browser.
	heldEvents = 64
	// streamBuffer is the size of the write buffer, bytes.
	streamBuffer = 32 << 10
)

// The events of a stream.
const (
	eventEnvironment = "environment" // an Environment, in protojson
	eventDeployment  = "deployment"  // a WatchDeploymentsResponse, in protojson
	eventStatus      = "status"      // a GetStatusResponse without what each node serves, in protojson
	eventReady       = "ready"       // the current data are complete; later events are changes
	eventReload      = "reload"      // the browser's last event id is too old or from another history, so it must read everything again
	eventHeartbeat   = "heartbeat"   // the node is alive; scripts cannot see the comments that streams usually send for this
	eventSignedOut   = "signedout"   // the credentials are no longer accepted
)

// event is one message to a browser. An event without a name only updates the state of the stream.
type event struct {
	name string
	data []byte
	// source is the number of the watch that it came from, and index the raft index after which that watch can be
	// resumed. A negative source means that it came from no watch.
	source int
	index  uint64
	// present means that its source has now sent all current data.
	present bool
	// last means that the stream ends after this event.
	last bool
}

// watch streams changes as server-sent events.
func (h *Handler) watch(w http.ResponseWriter, r *http.Request) {
	after, ok := h.resumed(r)
	identity, err := h.config.Identify(r.Context(), h.caller(r))
	switch {
	case err != nil:
		fail(w, http.StatusUnauthorized, err.Error())
		return
	case identity.RoleIn("") < admin.Viewer:
		fail(w, http.StatusForbidden, identity.Name+" has no role in this cluster.")
		return
	}
	control := http.NewResponseController(w)
	// The server's time limits are meant for responses that end, so a stream needs its own.
	if err := errors.Join(control.SetReadDeadline(time.Time{}), control.SetWriteDeadline(time.Now().Add(sendTimeout))); err != nil {
		h.config.Logger.Debug("the deadlines of a stream cannot be changed", "error", err)
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no") // otherwise nginx would buffer the events
	s := &stream{h: h, caller: h.caller(r), out: bufio.NewWriterSize(w, streamBuffer), control: control}
	if !ok {
		_ = errors.Join(s.send(event{name: eventReload, data: []byte("{}"), source: -1}), s.flush()) // after an error the browser connects again anyway
		return
	}
	ctx, cancel := context.WithCancel(s.caller.Context(r.Context()))
	defer cancel()
	if err := s.follow(ctx, cancel, identity, after); err != nil {
		h.config.Logger.Debug("a stream ended", "source", r.RemoteAddr, "error", err)
	}
}

// resumed returns the index after which a browser continues, 0 if it is new. It returns false if the last event id is
// invalid or from another history.
func (h *Handler) resumed(r *http.Request) (after uint64, ok bool) {
	id := r.Header.Get("Last-Event-ID")
	if id == "" {
		return 0, true
	}
	history, index, found := strings.Cut(id, "/")
	after, err := strconv.ParseUint(index, 10, 64)
	return after, found && err == nil && history == h.config.History()
}

// stream is the connection to one browser.
type stream struct {
	h             *Handler
	caller        admin.Caller
	out           *bufio.Writer
	control       *http.ResponseController
	resumeIndexes []uint64 // for each source, the index after which it can be resumed
	// awaited is how many sources have not sent all current data yet.
	awaited int
}

// follow sends the current data, unless the browser continues after an index. Then it sends changes until the context
// or one of the watches ends.
func (s *stream) follow(ctx context.Context, cancel func(), identity admin.Identity, after uint64) error {
	if _, err := s.out.WriteString("retry: 1000\n\n"); err != nil {
		return err
	}
	listed := after
	if after == 0 {
		var err error
		listed, err = s.list(ctx)
		if err != nil {
			return errors.Join(s.send(ending(err)), s.flush())
		}
	}
	events := make(chan event, heldEvents)
	var sources sync.WaitGroup
	defer sources.Wait()
	defer cancel()
	begin := func(open opener, environment string, from uint64) {
		source := len(s.resumeIndexes)
		s.resumeIndexes = append(s.resumeIndexes, from)
		sources.Go(func() {
			s.h.pump(ctx, events, source, func() (receive, error) { return open(ctx, environment, from) })
		})
	}
	for _, environment := range watched(identity) {
		begin(s.h.environments, environment, listed)
		begin(s.h.deployments, environment, after)
		if after == 0 {
			s.awaited++
		}
	}
	if after == 0 {
		s.awaited++ // for pumpStatus
	}
	sources.Go(func() { s.pumpStatus(ctx, events) })
	return s.pass(ctx, events)
}

// pass sends events as they arrive. Events that are waiting are sent together.
func (s *stream) pass(ctx context.Context, events <-chan event) error {
	quiet := time.NewTimer(quietInterval)
	defer quiet.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case e := <-events:
			if err := s.send(e); err != nil {
				return err
			}
			if e.last {
				return s.flush()
			}
			if len(events) > 0 {
				continue
			}
		case <-quiet.C:
			if err := s.send(event{name: eventHeartbeat, data: []byte("{}"), source: -1}); err != nil {
				return err
			}
		}
		if err := s.flush(); err != nil {
			return err
		}
		quiet.Reset(quietInterval)
	}
}

// list sends every environment that the person may see, and returns the index after which the watches must begin.
func (s *stream) list(ctx context.Context) (index uint64, err error) {
	found, err := pb.NewEnvironmentServiceClient(s.h.config.Conn).ListEnvironments(ctx, &pb.ListEnvironmentsRequest{Consistency: pb.Consistency_CONSISTENCY_STALE})
	if err != nil {
		return 0, err
	}
	for _, environment := range found.GetEnvironments() {
		data, err := protojson.Marshal(environment)
		if err != nil {
			return 0, err
		}
		if err := s.send(event{name: eventEnvironment, data: data, source: -1}); err != nil {
			return 0, err
		}
	}
	return found.GetAppliedIndex(), nil
}

// watched returns the environments that a person may see. "" stands for all environments, also those that are created
// later.
func watched(identity admin.Identity) []string {
	if identity.RoleIn(admin.AllEnvironments) >= admin.Viewer {
		return []string{""}
	}
	var names []string
	for name, role := range identity.Roles {
		if role >= admin.Viewer {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// receive returns the next message of a watch, and the index after which the watch can be resumed.
type receive func() (name string, message proto.Message, index uint64, err error)

type opener func(ctx context.Context, environment string, after uint64) (receive, error)

func (h *Handler) environments(ctx context.Context, environment string, after uint64) (receive, error) {
	watch, err := pb.NewEnvironmentServiceClient(h.config.Conn).WatchEnvironments(ctx, &pb.WatchEnvironmentsRequest{Name: environment, AfterIndex: after})
	return func() (string, proto.Message, uint64, error) {
		m, err := watch.Recv()
		return eventEnvironment, m.GetEnvironment(), m.GetIndex(), err
	}, err
}

func (h *Handler) deployments(ctx context.Context, environment string, after uint64) (receive, error) {
	watch, err := pb.NewDeploymentServiceClient(h.config.Conn).WatchDeployments(ctx, &pb.WatchDeploymentsRequest{Environment: environment, AfterIndex: after, Progress: true})
	return func() (string, proto.Message, uint64, error) {
		m, err := watch.Recv()
		return eventDeployment, m, m.GetIndex(), err
	}, err
}

// pump sends the messages of a watch to the stream, and at its end an event that says why it ended.
func (h *Handler) pump(ctx context.Context, to chan<- event, source int, open func() (receive, error)) {
	next, err := open()
	for err == nil {
		var message proto.Message
		e := event{source: source}
		e.name, message, e.index, err = next()
		if err != nil {
			break
		}
		// While a watch sends the current data, only the last message has an index.
		e.present = e.name == eventDeployment && e.index > 0
		e.data, err = protojson.Marshal(message)
		if err == nil {
			pass(ctx, to, e)
		}
	}
	pass(ctx, to, ending(err))
}

// ending returns the last event of a stream after a watch has ended. If it has no name, the browser only connects
// again.
func ending(err error) event {
	e := event{source: -1, data: []byte("{}"), last: true}
	switch status.Code(err) {
	case codes.OutOfRange:
		e.name = eventReload
	case codes.Unauthenticated, codes.PermissionDenied:
		e.name = eventSignedOut
	}
	return e
}

func pass(ctx context.Context, to chan<- event, e event) {
	select {
	case to <- e:
	case <-ctx.Done():
	}
}

// send writes an event. Its id is the smallest index of all watches, so that none of them misses anything when the
// browser reconnects. Some events then arrive twice, which is harmless because pages keep only the newest version of
// each object.
func (s *stream) send(e event) error {
	if e.source >= 0 {
		s.resumeIndexes[e.source] = max(s.resumeIndexes[e.source], e.index)
	}
	if e.name != "" {
		if len(s.resumeIndexes) > 0 {
			fmt.Fprintf(s.out, "id: %s/%d\n", s.h.config.History(), slices.Min(s.resumeIndexes))
		}
		if _, err := fmt.Fprintf(s.out, "event: %s\ndata: %s\n\n", e.name, e.data); err != nil {
			return err
		}
	}
	if !e.present || s.awaited == 0 {
		return nil
	}
	s.awaited--
	if s.awaited > 0 {
		return nil
	}
	return s.send(event{name: eventReady, data: []byte("{}"), source: -1})
}

func (s *stream) flush() error {
	if err := s.control.SetWriteDeadline(time.Now().Add(sendTimeout)); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return err
	}
	if err := s.out.Flush(); err != nil {
		return err
	}
	return s.control.Flush()
}
