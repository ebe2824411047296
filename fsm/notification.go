package fsm

import (
	"regexp"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Notification is a target of notifications in the settings.
type Notification struct {
	Name string
	// Type is one of notificationTypes.
	Type string
	// URL, Secret and Token are references such as ${NAME} or ${file:PATH}, which the node that sends looks up.
	URL, Secret, Token string
	Channel            string
	Provider           string
	Server, Username   string
	From               string
	To                 []string
	// Environments and Events limit the events that the target gets. An empty list limits nothing, but see IsOutageEvent.
	Environments []string
	Events       []string
	// OnUnknown is resend or skip; see OnUnknownSkip.
	OnUnknown string
}

// The types of targets.
const (
	NotificationWebhook      = "webhook"
	NotificationSlack        = "slack"
	NotificationTeams        = "teams"
	NotificationMail         = "mail"
	NotificationCommitStatus = "commit-status"
)

// These say what happens to a message that may have arrived, if its target cannot recognise a repetition.
const (
	OnUnknownResend = "resend"
	OnUnknownSkip   = "skip"
)

// maxNotifications is how many targets the settings may have.
const maxNotifications = 50

// notificationTypes returns the types of targets.
func notificationTypes() []string {
	return []string{NotificationWebhook, NotificationSlack, NotificationTeams, NotificationMail, NotificationCommitStatus}
}

// secretReference matches a reference to a secret. Settings have references, and never the secrets themselves.
var secretReference = regexp.MustCompile(`^\$\{(file:[^{}]+|[A-Za-z_][A-Za-z0-9_]*)\}$`)

// IsReference reports whether a string is a reference to a secret: ${NAME} or ${file:PATH}.
func IsReference(text string) bool { return secretReference.MatchString(text) }

// Notification returns the target of that name, or nil.
func (s *Settings) Notification(name string) *Notification {
	if s == nil {
		return nil
	}
	for i := range s.Notifications {
		if s.Notifications[i].Name == name {
			return &s.Notifications[i]
		}
	}
	return nil
}

func notificationOf(m *pb.NotificationValue) Notification {
	return Notification{
		Name: m.GetName(), Type: m.GetType(), URL: m.GetUrl(), Secret: m.GetSecret(), Token: m.GetToken(), Channel: m.GetChannel(),
		Provider: m.GetProvider(), Server: m.GetServer(), Username: m.GetUsername(), From: m.GetFrom(), To: m.GetTo(),
		Environments: m.GetEnvironments(), Events: m.GetEvents(), OnUnknown: m.GetOnUnknown(),
	}
}

// check refuses values that this build does not know. It also refuses secrets, because they would stay in the log.
func (n *Notification) check(enabledFormat uint32) error {
	bad := func(format string, args ...any) error {
		return refuse(ClassInvalid, CodeBadNotification, "notification %q: "+format, append([]any{n.Name}, args...)...)
	}
	switch {
	case !isEnvironmentName(n.Name):
		return bad("a name has letters, digits, '.', '_' and '-', at most 63")
	case !slices.Contains(notificationTypes(), n.Type):
		return bad("there is no type %q", n.Type)
	case !slices.Contains([]string{"", OnUnknownResend, OnUnknownSkip}, n.OnUnknown):
		return bad("OnUnknown is resend or skip, not %q", n.OnUnknown)
	}
	for _, text := range []string{n.URL, n.Secret, n.Token} {
		if text != "" && !IsReference(text) {
			return bad("Url, Secret and Token take only ${NAME} or ${file:PATH}")
		}
	}
	for _, event := range n.Events {
		if !slices.Contains(EventNames(), event) || (enabledFormat < format.OutageEvents && IsOutageEvent(event)) {
			return bad("there is no event %q", event)
		}
	}
	return nil
}

func checkNotifications(m *pb.SettingsValue, enabledFormat uint32) error {
	if count := len(m.GetNotifications()); count > maxNotifications {
		return refuse(ClassInvalid, CodeBadNotification, "%d notifications: at most %d are possible", count, maxNotifications)
	}
	named := map[string]bool{}
	for _, value := range m.GetNotifications() {
		n := notificationOf(value)
		if err := n.check(enabledFormat); err != nil {
			return err
		}
		if named[n.Name] {
			return refuse(ClassInvalid, CodeBadNotification, "notification %q is named twice", n.Name)
		}
		named[n.Name] = true
	}
	return nil
}

// Wants reports whether an event has to be sent to the target.
func (n *Notification) Wants(e *Event) bool {
	switch {
	case e.Environment != "" && len(n.Environments) > 0 && !slices.Contains(n.Environments, e.Environment):
		return false
	case n.Type == NotificationCommitStatus:
		return n.wantsStatus(e)
	case e.Kind == EventSuperseded:
		return n.Edits()
	case IsOutageEvent(e.Kind.String()), e.Kind == EventCaptured:
		return slices.Contains(n.Events, e.Kind.String())
	default:
		return len(n.Events) == 0 || slices.Contains(n.Events, e.Kind.selectedBy().String())
	}
}

// wantsStatus reports whether an event changes the status of a commit. Only events of deployments do.
func (n *Notification) wantsStatus(e *Event) bool {
	if e.RollbackTo != "" && e.Kind != EventRolledBack {
		return false // the commit is served until the rollback
	}
	switch e.Kind {
	case EventApproval, EventExpired, EventApproved, EventRejected, EventCompleted, EventFailed, EventRolledBack:
		return e.Commit != "" && (len(n.Events) == 0 || slices.Contains(n.Events, e.Kind.String()))
	case EventSuperseded:
		return e.Commit != ""
	default:
		return false
	}
}

// Edits reports whether the target has one message for each deployment, which is edited as the deployment goes on.
func (n *Notification) Edits() bool { return n.Type == NotificationSlack && n.Token != "" }
