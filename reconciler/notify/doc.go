// Package notify sends notifications about events to targets: webhooks, chats, mailboxes, and Git hosts, which show
// them as the statuses of commits.
//
// The replicated state has the events, and how many of them each target has received. The leader has one goroutine for
// each target. It does what Decide decides, and waits neither for other targets nor for deployments.
//
// A message is sent, and then recorded as delivered. If the leader dies in between, the next one sends the message
// again, with the same id. Some targets cannot recognise a repetition. For them, the leader records a claim before it
// sends, so that the next leader knows that the message may have arrived.
package notify
