package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const proxiedReaders = 2000

// The arguments of both configurations are the host:port of the proxy and that of the node.
const (
	nginxProxy = `server {
  listen %s backlog=4096;
  proxy_http_version 1.1;
  proxy_set_header Connection close;
  proxy_set_header Host $http_host;
  proxy_set_header X-Forwarded-For $remote_addr;
  location / { proxy_pass http://%s; }
}`
	tcpProxy = `global
  maxconn 4000
listen honua
  mode tcp
  bind %s
  timeout connect 2s
  timeout client 11m
  timeout server 11m
  option httpchk GET /health/ready
  server node %s check inter 2s fall 1 on-marked-down shutdown-sessions
`
)

// busyProxies checks I33 for a leader whose readers, health checks and console all come from the address of a proxy.
func busyProxies(ctx context.Context, b *bench) error {
	return b.withLiveTable(ctx, func(t testing.TB, database string) {
		s := startBusySite(t, database, harness.Options{})
		port := harness.TakePorts(t).Base()
		nginx := &harness.Node{ID: "nginx", HTTP: fmt.Sprintf("127.0.0.1:%d", port)}
		haproxy := &harness.Node{ID: "haproxy", HTTP: fmt.Sprintf("127.0.0.1:%d", port+1)}
		harness.StartNginx(t, nginx.HTTP, fmt.Sprintf(nginxProxy, nginx.HTTP, s.Leader().HTTP))
		harness.StartProxy(t, haproxy.HTTP, fmt.Sprintf(tcpProxy, haproxy.HTTP, s.Leader().HTTP), "haproxy", "-f")
		for _, load := range readLoads() {
			if load.name == "small-pages" || load.name == "search" { // the first keeps the proxy busy, the second fills the queue
				b.operateThrough(ctx, s, nginx, load)
				b.operateThrough(ctx, s, haproxy, load)
			}
		}
	})
}

func (b *bench) operateThrough(ctx context.Context, s *busySite, proxy *harness.Node, load readLoad) {
	length := time.Duration(b.rounds) * busyRound
	term := s.Term()
	wait := s.read(proxy, load, proxiedReaders, length+busyRound)
	clock.Sleep(ctx, busyRound/2)
	probing, cancel := context.WithTimeout(ctx, length)
	defer cancel()
	var probes sync.WaitGroup
	var checks, rollbacks []float64
	var failedChecks, failedRollbacks float64
	probes.Go(func() {
		for clock.Sleep(probing, probeInterval) {
			took, ready := timeGet(ctx, proxy, "/health/ready")
			checks = append(checks, took)
			if !ready || took > 2000 { // HAProxy's default
				failedChecks++
			}
		}
	})
	for clock.Sleep(probing, probeInterval) {
		took, err := s.rollBackFromConsole(ctx, proxy)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			failedRollbacks++
		}
		rollbacks = append(rollbacks, took)
	}
	probes.Wait()
	name := "busy-proxies/" + proxy.ID + "/" + load.name
	b.add(name+"/served", "per-s", goal{}, wait().served)
	b.add(name+"/health-check", "ms", goal{}, checks...)
	b.add(name+"/rollback", "ms", goal{}, rollbacks...)
	b.add(name+"/failed-health-checks", "requests", never(), failedChecks)
	b.add(name+"/failed-rollbacks", "requests", never(), failedRollbacks)
	b.add(name+"/elections", "elections", never(), float64(s.Term()-term))
}

// rollBackFromConsole deploys a commit, and returns the milliseconds until a rollback from the console has undone it.
func (s *busySite) rollBackFromConsole(ctx context.Context, proxy *harness.Node) (float64, error) {
	before := s.AwaitSettled(busyEnvironment).GetDeployedCommit()
	s.commit()
	s.CLI("environment", "sync", busyEnvironment).Expect(s.t, 0)
	start := time.Now()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.scheme+proxy.HTTP+"/ui/api/DeploymentService/RollbackDeployment",
		strings.NewReader(`{"environment": "`+busyEnvironment+`", "reason": "a benchmark"}`))
	if err != nil {
		return 0, err
	}
	request.Close = true // the next one must get a new connection too
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		body, _ := io.ReadAll(response.Body)
		return 0, fmt.Errorf("the console responds with %s: %s", response.Status, body)
	}
	err = harness.Await(ctx, harness.DeployWithin, func() error {
		e, err := s.Environment(busyEnvironment)
		if err == nil && (e.GetOperation() != nil || e.GetDeployedCommit() != before) {
			err = fmt.Errorf("%s is served instead of %s, with the operation %v", e.GetDeployedCommit(), before, e.GetOperation())
		}
		return err
	})
	return milliseconds(time.Since(start)), err
}
