//go:build unix

package harness

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// cliWithin is how long a command line may take.
const cliWithin = 90 * time.Second

// Result is the result of a command line.
type Result struct {
	Args   []string
	Out    string
	Err    string
	Code   int
	Took   time.Duration
	failed error
}

// CLI runs the command line against all nodes of the cluster.
func (c *Cluster) CLI(args ...string) Result {
	c.t.Helper()
	if c.options.Secure {
		return c.As(c.admin, args...)
	}
	return CLI(c.t, c.Addresses(), args...)
}

// ExplicitKeys returns the keys of a deployment's explicit reasons, as the command line shows them.
func (c *Cluster) ExplicitKeys(id string) (keys []string) {
	c.t.Helper()
	var shown struct {
		Review []struct {
			Key      string
			Explicit bool
		}
	}
	c.CLI("deployment", "show", id, "-o", "json").Expect(c.t, 0).Decode(c.t, &shown)
	for _, reason := range shown.Review {
		if reason.Explicit {
			keys = append(keys, reason.Key)
		}
	}
	return keys
}

// Accepting returns the arguments that name a deployment and accept its explicit reasons, followed by some flags.
func (c *Cluster) Accepting(id string, flags ...string) []string {
	c.t.Helper()
	args := []string{id}
	for _, key := range c.ExplicitKeys(id) {
		args = append(args, "--accept", key)
	}
	return append(args, flags...)
}

// Accept approves a deployment as a person does who has read its explicit reasons, and accepts them.
func (c *Cluster) Accept(id string, flags ...string) Result {
	c.t.Helper()
	return c.CLI(append([]string{"deployment", "approve"}, c.Accepting(id, flags...)...)...)
}

// CLIOf runs the command line of another build against all nodes of a cluster that needs no credentials.
func (c *Cluster) CLIOf(program string, args ...string) Result {
	c.t.Helper()
	return runProgram(c.t, program, []string{"HONUA_ADDRESS=" + strings.Join(c.Addresses(), ",")}, args...)
}

// CLI runs the command line against one node.
func (n *Node) CLI(args ...string) Result {
	n.t.Helper()
	return CLI(n.t, []string{n.GRPC}, args...)
}

// CLI runs the command line against the nodes at these addresses.
func CLI(t testing.TB, addresses []string, args ...string) Result {
	t.Helper()
	var env []string
	if len(addresses) > 0 {
		env = append(env, "HONUA_ADDRESS="+strings.Join(addresses, ","))
	}
	return runCLI(t, env, args...)
}

func runCLI(t testing.TB, env []string, args ...string) Result {
	t.Helper()
	return runProgram(t, Binary(t), env, args...)
}

func runProgram(t testing.TB, program string, env []string, args ...string) Result {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), cliWithin)
	defer cancel()
	command := exec.CommandContext(ctx, program, args...)
	command.Env = append(append(os.Environ(), "NO_COLOR=1"), env...)
	var out, complaints bytes.Buffer
	command.Stdout = &out
	command.Stderr = &complaints
	began := time.Now()
	err := command.Run()
	r := Result{Args: args, Out: out.String(), Err: complaints.String(), Code: command.ProcessState.ExitCode(), Took: time.Since(began)}
	if _, ok := errors.AsType[*exec.ExitError](err); err != nil && !ok {
		r.failed = err
	}
	return r
}

// Expect fails the test if the exit code is not the given one.
func (r Result) Expect(t testing.TB, code int) Result {
	t.Helper()
	if r.failed != nil || r.Code != code {
		t.Fatalf("honua %s: exit code %d, not %d (%v)\n%s%s", strings.Join(r.Args, " "), r.Code, code, r.failed, r.Out, r.Err)
	}
	return r
}

// Decode reads the output of a command as JSON.
func (r Result) Decode(t testing.TB, into any) {
	t.Helper()
	if err := json.Unmarshal([]byte(r.Out), into); err != nil {
		t.Fatalf("honua %s: %v in\n%s%s", strings.Join(r.Args, " "), err, r.Out, r.Err)
	}
}
