package notify

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
)

// Slack's own pages: https://docs.slack.dev/messaging/sending-messages-using-incoming-webhooks,
// https://docs.slack.dev/reference/methods/chat.postMessage and chat.update, and for the limits
// https://docs.slack.dev/reference/block-kit/blocks: a header has at most 150 characters, a text of a section 3000.
// Text of type plain_text is shown as it is. In mrkdwn and in the text of notifications &, < and > have to be escaped
// (https://docs.slack.dev/messaging/formatting-message-text): <!channel> would call everybody.
const (
	slackHeader  = 150
	slackSection = 3000
	slackAPI     = "https://slack.com/api"
)

var slackEscapes = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

type slackText struct {
	Type  string `json:"type"`
	Text  string `json:"text"`
	Emoji *bool  `json:"emoji,omitempty"`
}

type slackBlock struct {
	Type string     `json:"type"`
	Text *slackText `json:"text,omitempty"`
}

type slackMessage struct {
	Channel string `json:"channel,omitempty"`
	// TS is the message to edit.
	TS string `json:"ts,omitempty"`
	// Text is what notifications show.
	Text        string       `json:"text"`
	Blocks      []slackBlock `json:"blocks"`
	UnfurlLinks bool         `json:"unfurl_links"`
	UnfurlMedia bool         `json:"unfurl_media"`
}

// slackPlain returns a text that is shown literally, without mark-up and emoji.
func slackPlain(text string, limit int) *slackText {
	emoji := false
	return &slackText{Type: "plain_text", Text: clip(text, limit), Emoji: &emoji}
}

func slackFormat(m *message) slackMessage {
	lines := []string{line(m.why)}
	for _, f := range m.facts {
		lines = append(lines, f.name+": "+line(f.value))
	}
	blocks := []slackBlock{
		{Type: "header", Text: slackPlain(line(m.title), slackHeader)},
		{Type: "section", Text: slackPlain(strings.Join(lines, "\n"), slackSection)},
	}
	var ways []string
	if m.link != "" {
		ways = append(ways, "<"+slackEscapes.Replace(m.link)+"|Open the console>")
	}
	if m.command != "" {
		ways = append(ways, "`"+slackEscapes.Replace(m.command)+"`")
	}
	if len(ways) > 0 {
		blocks = append(blocks, slackBlock{Type: "section", Text: &slackText{Type: "mrkdwn", Text: strings.Join(ways, "  or  ")}})
	}
	return slackMessage{Text: slackEscapes.Replace(clip(line(m.title), slackHeader)), Blocks: blocks}
}

// postSlackHook sends a message to an incoming webhook. Messages there cannot be edited.
func (s *sender) postSlackHook(ctx context.Context, to *fsm.Notification, m *message) error {
	address, err := s.secret("Url", to.URL)
	if err != nil {
		return err
	}
	body, err := json.Marshal(slackFormat(m))
	if err != nil {
		return failed("the message cannot be written")
	}
	_, err = s.call(ctx, request{method: http.MethodPost, address: address, body: body})
	return err
}

// slackPassing are errors of Slack that pass by themselves.
var slackPassing = []string{"ratelimited", "rate_limited", "internal_error", "fatal_error", "request_timeout", "service_unavailable"}

// slackUnsure are errors after which, by Slack's own words, some aspect of the call may have succeeded.
var slackUnsure = []string{"internal_error", "fatal_error"}

// slackKnown are errors of Slack that somebody can correct. Messages name only these, because any other text in an
// answer may be confidential.
var slackKnown = []string{
	"account_inactive", "cant_update_message", "channel_not_found", "edit_window_closed", "invalid_auth", "invalid_blocks", "is_archived", "is_inactive",
	"message_not_found", "missing_scope", "msg_blocks_too_long", "msg_too_long", "no_permission", "not_authed", "not_in_channel", "restricted_action", "token_expired", "token_revoked",
}

// slackLost are errors that say that a message cannot be edited any more. is_inactive is about an archived channel, and
// channel_not_found about one that was deleted or that the bot has left.
var slackLost = []string{"cant_update_message", "channel_not_found", "edit_window_closed", "is_inactive", "message_not_found"}

// postSlack sends a message as a bot, or edits the earlier message about the same deployment. The reference is the
// channel's id and the message's time stamp.
func (s *sender) postSlack(ctx context.Context, to *fsm.Notification, m *message, reference string) (string, error) {
	formatted := slackFormat(m)
	formatted.Channel = to.Channel
	method := "/chat.postMessage"
	if channel, ts, known := strings.Cut(reference, ":"); known {
		formatted.Channel = channel
		formatted.TS = ts
		method = "/chat.update"
	}
	var answer struct {
		OK      bool   `json:"ok"`
		Error   string `json:"error"`
		Channel string `json:"channel"`
		TS      string `json:"ts"`
	}
	if err := s.slackCall(ctx, to, method, formatted, &answer); err != nil {
		if f, ok := errors.AsType[*failure](err); ok && reference != "" {
			f.unsure = false // the same edit twice is as good as once
		}
		return "", err
	}
	switch {
	case answer.OK:
		return answer.Channel + ":" + answer.TS, nil
	case reference != "" && slices.Contains(slackLost, answer.Error):
		return "", &failure{problem: "the message to edit is gone", gone: true}
	case slices.Contains(slackPassing, answer.Error):
		return "", &failure{problem: "Slack is not well, or busy", after: time.Second, unsure: reference == "" && slices.Contains(slackUnsure, answer.Error)}
	case slices.Contains(slackKnown, answer.Error):
		return "", &failure{problem: "Slack refuses it: " + answer.Error, final: true}
	default:
		return "", &failure{problem: "Slack refuses it", final: true}
	}
}

func (s *sender) slackCall(ctx context.Context, to *fsm.Notification, method string, message slackMessage, answer any) error {
	token, err := s.secret("Token", to.Token)
	if err != nil {
		return err
	}
	base := slackAPI
	if to.URL != "" {
		base, err = s.secret("Url", to.URL)
		if err != nil {
			return err
		}
	}
	body, err := json.Marshal(message)
	if err != nil {
		return failed("the message cannot be written")
	}
	content, err := s.call(ctx, request{
		method: http.MethodPost, address: strings.TrimSuffix(base, "/") + method, body: body,
		header: map[string]string{"Authorization": "Bearer " + token, "Content-Type": "application/json; charset=utf-8"},
	})
	if err != nil {
		return err
	}
	if json.Unmarshal(content, answer) != nil {
		return &failure{problem: "it does not answer as Slack does", unsure: true}
	}
	return nil
}
