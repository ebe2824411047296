package notify

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
)

// The format of webhooks is Standard Webhooks 1.0.0:
// https://github.com/standard-webhooks/standard-webhooks/blob/main/spec/standard-webhooks.md
// It recommends payloads below 20 kB; the texts of an event are bounded, so that one has a few kB.

// webhookPayload is the body of a webhook.
type webhookPayload struct {
	Type      string      `json:"type"`
	Timestamp time.Time   `json:"timestamp"`
	Data      webhookData `json:"data"`
}

type webhookData struct {
	ID                string     `json:"id"`
	Title             string     `json:"title"`
	Why               string     `json:"why"`
	Environment       string     `json:"environment"`
	NodeID            string     `json:"nodeId,omitempty"`
	Layers            []string   `json:"layers,omitempty"`
	CaptureID         string     `json:"captureId,omitempty"`
	DeploymentID      string     `json:"deploymentId"`
	Commit            string     `json:"commit"`
	Author            string     `json:"author"`
	Message           string     `json:"message"`
	Risk              string     `json:"risk"`
	Actor             string     `json:"actor"`
	Reason            string     `json:"reason"`
	ApprovedBy        string     `json:"approvedBy,omitempty"`
	RequiredApprovers uint32     `json:"requiredApprovers"`
	Until             *time.Time `json:"until"`
	RollbackTo        string     `json:"rollbackTo"`
	// TestURL links to the log of a failed test, whose name is in Reason.
	TestURL string `json:"testUrl,omitempty"`
	// AskedAgain says why earlier approvals do not count any more.
	AskedAgain string `json:"askedAgain,omitempty"`
	// Earlier is an approved deployment that begins by itself before this one.
	Earlier *webhookEarlier `json:"earlier,omitempty"`
	Dropped uint64          `json:"dropped,omitempty"`
	planSummary
	URL     string `json:"url"`
	Command string `json:"command"`
}

type webhookEarlier struct {
	DeploymentID string `json:"deploymentId"`
	Message      string `json:"message"`
	// BeginsAt is null if the time is not known.
	BeginsAt *time.Time `json:"beginsAt"`
}

// postWebhook sends an event. events is empty for a test message.
func (s *sender) postWebhook(ctx context.Context, to *fsm.Notification, m *message, events []*fsm.Event) error {
	data := webhookData{ID: m.id, Title: m.title, Why: m.why, URL: m.link, Command: m.command}
	if len(events) > 0 {
		e := events[0]
		data.Environment = e.Environment
		data.DeploymentID = e.DeploymentID
		data.Commit = e.Commit
		data.Author = e.Author
		data.Message = e.Summary
		data.Risk = e.Risk.String()
		data.Actor = e.Actor
		data.Reason = e.Reason
		data.RequiredApprovers = e.Required
		data.Dropped = e.Count
		data.RollbackTo = e.RollbackTo
		data.planSummary = m.plan
		data.CaptureID = e.CaptureID
		if e.Kind == fsm.EventCompleted && e.CaptureID == "" {
			data.Reason = ""
			data.ApprovedBy = e.Reason
		}
		data.Until = known(e.Until)
		data.AskedAgain = e.AskedAgain
		data.TestURL = e.URL
		data.NodeID = e.NodeID
		data.Layers = strings.Fields(e.Layers)
		if e.EarlierID != "" {
			data.Earlier = &webhookEarlier{DeploymentID: e.EarlierID, Message: e.EarlierSummary, BeginsAt: known(e.EarlierBegins)}
		}
	}
	body, err := json.Marshal(webhookPayload{Type: m.event, Timestamp: m.at, Data: data})
	if err != nil {
		return failed("the message cannot be written")
	}
	address, err := s.secret("Url", to.URL)
	if err != nil {
		return err
	}
	at := strconv.FormatInt(s.ClusterTime().Unix(), 10)
	header := map[string]string{"webhook-id": m.id, "webhook-timestamp": at}
	if to.Secret != "" {
		secret, err := s.secret("Secret", to.Secret)
		if err != nil {
			return err
		}
		header["webhook-signature"], err = sign(secret, m.id, at, body)
		if err != nil {
			return err
		}
	}
	_, err = s.call(ctx, request{method: http.MethodPost, address: address, header: header, body: body})
	return err
}

// known returns a time in Unix milliseconds, or nil for 0.
func known(ms int64) *time.Time {
	if ms <= 0 {
		return nil
	}
	at := time.UnixMilli(ms).UTC()
	return &at
}

// sign returns the signatures of a webhook, one for each of the secrets, which are separated by blanks. While a secret
// is being replaced, receivers can then check either the old or the new one.
func sign(secrets, id, at string, body []byte) (string, error) {
	var signatures []string
	for secret := range strings.FieldsSeq(secrets) {
		key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, "whsec_"))
		if err != nil || len(key) == 0 {
			return "", failed("Secret is not a key in base64, as Standard Webhooks needs it: generate one with openssl rand -base64 32")
		}
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(id + "." + at + "."))
		mac.Write(body)
		signatures = append(signatures, "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	}
	return strings.Join(signatures, " "), nil
}
