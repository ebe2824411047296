package notify

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/honua-io/honua-gitops/fsm"
)

// Teams takes adaptive cards through a workflow that begins "When a Teams webhook request is received":
// https://learn.microsoft.com/en-us/microsoftteams/platform/webhooks-and-connectors/how-to/connectors-using.
// A TextRun is shown as it is; a TextBlock would read its text as Markdown:
// https://learn.microsoft.com/en-us/adaptive-cards/schema-explorer/text-run.
//
// A message may have 28 KB, and more than four requests a second are throttled:
// https://learn.microsoft.com/en-us/microsoftteams/platform/webhooks-and-connectors/how-to/add-incoming-webhook.
// Teams counts more than the bytes that are sent, so cards stay below half of it.
const (
	teamsBytes = 14 << 10
	teamsText  = 500
)

type teamsElement struct {
	Type    string         `json:"type"`
	Text    string         `json:"text,omitempty"`
	Size    string         `json:"size,omitempty"`
	Weight  string         `json:"weight,omitempty"`
	Font    string         `json:"fontType,omitempty"`
	Inlines []teamsElement `json:"inlines,omitempty"`
}

type teamsAction struct {
	Type  string `json:"type"`
	Title string `json:"title"`
	URL   string `json:"url"`
}

type teamsCard struct {
	Schema  string         `json:"$schema"`
	Type    string         `json:"type"`
	Version string         `json:"version"`
	Body    []teamsElement `json:"body"`
	Actions []teamsAction  `json:"actions,omitempty"`
}

type teamsAttachment struct {
	ContentType string    `json:"contentType"`
	ContentURL  *string   `json:"contentUrl"`
	Content     teamsCard `json:"content"`
}

type teamsMessage struct {
	Type        string            `json:"type"`
	Attachments []teamsAttachment `json:"attachments"`
}

// teamsLine returns a paragraph of runs, with a space between two.
func teamsLine(runs ...teamsElement) teamsElement {
	for i := range runs {
		runs[i].Type = "TextRun"
		runs[i].Text = clip(line(runs[i].Text), teamsText)
		if i > 0 {
			runs[i].Text = " " + runs[i].Text
		}
	}
	return teamsElement{Type: "RichTextBlock", Inlines: runs}
}

// teamsFormat writes a card, without its last facts if it would be too large.
func teamsFormat(m *message) ([]byte, error) {
	for facts := m.facts; ; facts = facts[:len(facts)-1] {
		body := []teamsElement{
			teamsLine(teamsElement{Text: m.title, Size: "Large", Weight: "Bolder"}),
			teamsLine(teamsElement{Text: m.why}),
		}
		for _, f := range facts {
			body = append(body, teamsLine(teamsElement{Text: f.name + ":", Weight: "Bolder"}, teamsElement{Text: f.value}))
		}
		if m.command != "" {
			body = append(body, teamsLine(teamsElement{Text: m.command, Font: "Monospace"}))
		}
		card := teamsCard{Schema: "http://adaptivecards.io/schemas/adaptive-card.json", Type: "AdaptiveCard", Version: "1.4", Body: body}
		if m.link != "" {
			card.Actions = []teamsAction{{Type: "Action.OpenUrl", Title: "Open the console", URL: m.link}}
		}
		encoded, err := json.Marshal(teamsMessage{Type: "message", Attachments: []teamsAttachment{
			{ContentType: "application/vnd.microsoft.card.adaptive", Content: card},
		}})
		if err != nil || len(encoded) < teamsBytes || len(facts) == 0 {
			return encoded, err
		}
	}
}

func (s *sender) postTeams(ctx context.Context, to *fsm.Notification, m *message) error {
	address, err := s.secret("Url", to.URL)
	if err != nil {
		return err
	}
	body, err := teamsFormat(m)
	if err != nil {
		return failed("the message cannot be written")
	}
	_, err = s.call(ctx, request{method: http.MethodPost, address: address, body: body})
	return err
}
