package config

import (
	"maps"
	"net/mail"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
)

// Notification is a target of notifications. It is part of the shared settings, so it names secrets and never has their
// values.
type Notification struct {
	Type string
	// URL, Secret and Token are references, which the node that sends looks up.
	URL, Secret, Token Secret
	Channel            string
	Provider           string
	Server, Username   string
	From               string
	To                 []string
	Environments       []string
	Events             []string
	OnUnknown          string
}

// The types of targets.
const (
	notifyWebhook      = "webhook"
	notifySlack        = "slack"
	notifyTeams        = "teams"
	notifyMail         = "mail"
	notifyCommitStatus = "commit-status"
)

// reference accepts only ${NAME} or ${file:PATH}, because a secret itself would stay in the log of the cluster.
func reference() kind[Secret] {
	return kind[Secret]{name: "reference to a secret", example: `"${NAME}" or "${file:/etc/honua/secret}"`, quiet: true, parse: func(s string) (Secret, error) {
		if s != "" && (!strings.HasPrefix(s, "${") || strings.Index(s, "}") != len(s)-1 || strings.Count(s, "{") != 1) {
			return "", parseError("would be stored on every node; keep it in an environment variable or in a file")
		}
		return Secret(s), nil
	}}
}

func (n *Notification) describe(t *table) {
	one(t, "Type", oneOf(notifyWebhook, notifySlack, notifyTeams, notifyMail, notifyCommitStatus), &n.Type, derived("required"), "What kind of target it is.")
	one(t, "Url", reference(), &n.URL, preset{}, "The webhook URL. For commit-status and a Slack token: the API's URL, if it is not the default.")
	one(t, "Secret", reference(), &n.Secret, preset{}, "The key that signs webhooks (Standard Webhooks), or the password for mail.")
	one(t, "Token", reference(), &n.Token, preset{}, "The bot token of Slack, or the token that may set statuses of commits.")
	one(t, "Channel", plain(), &n.Channel, preset{}, "The channel of a Slack token, best by its id.")
	one(t, "Provider", oneOf("github", "gitlab", "gitea", "forgejo"), &n.Provider, derived("by the name of the host"), "The Git host whose commits get a status.")
	one(t, "Server", plain(), &n.Server, preset{}, "The mail server with its port, such as smtp.example.org:587.")
	one(t, "Username", plain(), &n.Username, derived("the e-mail address in From"), "The user name at the mail server.")
	one(t, "From", plain(), &n.From, preset{}, "The sender of mails.")
	list(t, "To", plain(), &n.To, "The recipients of mails.")
	list(t, "Environments", plain(), &n.Environments, "The environments whose events it gets. Default: all.")
	list(t, "Events", oneOf(fsm.EventNames()...), &n.Events, "The events that it gets. Default: all except captured and those of nodes and Git.")
	one(t, "OnUnknown", oneOf("resend", "skip"), &n.OnUnknown, defaultsTo("resend"),
		"Whether a message that may have arrived is sent again. A commit status is always corrected.")
}

// missing returns the required keys for this type of target that are not set.
func (n *Notification) missing() (keys []string) {
	need := func(key, value string) {
		if value == "" {
			keys = append(keys, key)
		}
	}
	switch n.Type {
	case notifyWebhook, notifyTeams:
		need("Url", n.URL.Reveal())
	case notifySlack:
		if n.Token == "" {
			need("Url", n.URL.Reveal())
		} else {
			need("Channel", n.Channel)
		}
	case notifyMail:
		need("Server", n.Server)
		need("From", n.From)
		need("To", strings.Join(n.To, ","))
	case notifyCommitStatus:
		need("Token", n.Token.Reveal())
	default:
		need("Type", n.Type)
	}
	return keys
}

func (c *Config) checkNotifications() (problems Problems) {
	for _, name := range slices.Sorted(maps.Keys(c.Notifications)) {
		n := c.Notifications[name]
		section := "Notifications." + name
		if !environmentName().MatchString(name) {
			problems = append(problems, c.problem(section, `%q cannot be a notification's name; use letters, digits, ".", "_" and "-", at most 63`, name))
		}
		for _, key := range n.missing() {
			problems = append(problems, c.problem(section+"."+key, "is required"))
		}
		for _, address := range append(slices.Clone(n.To), n.From) {
			if _, err := mail.ParseAddress(address); n.Type == notifyMail && address != "" && err != nil {
				problems = append(problems, c.problem(section, "%q is no mail address", address))
			}
		}
	}
	return problems
}

// warnNotifications warns about targets that name environments which do not exist.
func (c *Config) warnNotifications() {
	environments := c.GitOps.EnvironmentList()
	for _, name := range slices.Sorted(maps.Keys(c.Notifications)) {
		for _, wanted := range c.Notifications[name].Environments {
			if !slices.ContainsFunc(environments, func(e Environment) bool { return e.Name == wanted }) {
				c.Warnings = append(c.Warnings, c.problem("Notifications."+name+".Environments", "no environment %q is configured; it has no effect", wanted))
			}
		}
	}
}
