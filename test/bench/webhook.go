package main

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const hookSecret = "a secret for measurements"

// webhook measures how long it takes from a signed webhook until every node serves the pushed commit. Each round sends
// the webhook to another node.
func webhook(ctx context.Context, b *bench) error {
	for _, s := range []size{{"http", 3, 1}, {"http", 3, 100}, {"http", 5, 1}} {
		err := b.deployed(ctx, "webhook", s, func(ctx context.Context, d *deploying, round int) (time.Duration, error) {
			to := d.cluster.Nodes[round%len(d.cluster.Nodes)]
			return d.triggered(ctx, s.layers-1, fmt.Sprintf("hooked-%d", round), func(*client.Client) error {
				return deliver(ctx, to, fmt.Sprint(round))
			})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// deliver sends the same request as GitHub after a push.
func deliver(ctx context.Context, to *harness.Node, id string) error {
	const body = `{"ref":"refs/heads/main"}`
	mac := hmac.New(sha256.New, []byte(hookSecret))
	mac.Write([]byte(body))
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+to.HTTP+"/webhooks/git", strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("X-GitHub-Event", "push")
	request.Header.Set("X-GitHub-Delivery", id)
	request.Header.Set("X-Hub-Signature-256", "sha256="+hex.EncodeToString(mac.Sum(nil)))
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	if err := drain(answer.Body); err != nil {
		return err
	}
	if answer.StatusCode != http.StatusAccepted {
		return fmt.Errorf("%s answers a webhook with %s", to.ID, answer.Status)
	}
	return nil
}
