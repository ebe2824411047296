package view

import pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"

// Notification is the state of a target: what was delivered to it, and what
// waits.
type Notification struct {
	Name            string   `json:"name"`
	Type            string   `json:"type"`
	Environments    []string `json:"environments"`
	Events          []string `json:"events"`
	Waiting         uint64   `json:"waiting"`
	WaitingSince    *Time    `json:"waitingSince"`
	LastDeliveredAt *Time    `json:"lastDeliveredAt"`
	Problem         string   `json:"problem"`
	ProblemSince    *Time    `json:"problemSince"`
	// SetAside has the events that the target refused permanently.
	SetAside  []SetAsideEvent `json:"setAside"`
	Delivered uint64          `json:"delivered"`
	Refused   uint64          `json:"refused"`
	Skipped   uint64          `json:"skipped"`
	Dropped   uint64          `json:"dropped"`
}

// SetAsideEvent is an event that a target refused permanently.
type SetAsideEvent struct {
	ID           string `json:"id"`
	Event        string `json:"event"`
	Environment  string `json:"environment"`
	DeploymentID string `json:"deploymentId"`
	At           *Time  `json:"at"`
	Problem      string `json:"problem"`
}

// NotificationList is the answer of `notification list`.
type NotificationList struct {
	Notifications []Notification `json:"notifications"`
	AppliedIndex  uint64         `json:"appliedIndex"`
}

// NewNotificationList converts an answer.
func NewNotificationList(r *pb.ListNotificationsResponse) NotificationList {
	return NotificationList{Notifications: each(r.GetNotifications(), newNotification), AppliedIndex: r.GetAppliedIndex()}
}

func newNotification(n *pb.Notification) Notification {
	return Notification{
		Name: n.GetName(), Type: n.GetType(), Environments: texts(n.GetEnvironments()), Events: texts(n.GetEvents()),
		Waiting: n.GetWaiting(), WaitingSince: moment(n.GetWaitingSince()), LastDeliveredAt: moment(n.GetLastDeliveredAt()),
		Problem: n.GetProblem(), ProblemSince: moment(n.GetProblemSince()),
		SetAside: each(n.GetSetAside(), func(e *pb.SetAsideEvent) SetAsideEvent {
			return SetAsideEvent{
				ID: e.GetId(), Event: e.GetEvent(), Environment: e.GetEnvironment(), DeploymentID: e.GetDeploymentId(),
				At: moment(e.GetAt()), Problem: e.GetProblem(),
			}
		}),
		Delivered: n.GetDelivered(), Refused: n.GetRefused(), Skipped: n.GetSkipped(), Dropped: n.GetDropped(),
	}
}
