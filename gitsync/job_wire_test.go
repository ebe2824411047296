package gitsync

import (
	"bufio"
	"bytes"
	"testing"
)

func TestJobKeepsThePatternsOfEachRequest(t *testing.T) {
	sent := job{Requests: tasks(Request{DeployedData: "a\n\"b\"\n"}, Request{}, Request{DeployedData: "straße/*"})}
	var pipe bytes.Buffer
	if err := writeJob(&pipe, sent); err != nil {
		t.Fatal(err)
	}
	for length := range pipe.Len() {
		if _, err := readJob(bufio.NewReader(bytes.NewReader(pipe.Bytes()[:length]))); err == nil {
			t.Fatalf("a job that ends after %d bytes is accepted", length)
		}
	}
	got, err := readJob(bufio.NewReader(&pipe))
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"a\n\"b\"\n", "", "straße/*"} {
		if got.Requests[i].DeployedData != want || sent.Requests[i].DeployedData != want {
			t.Errorf("request %d: sent %q, got %q, want %q", i, sent.Requests[i].DeployedData, got.Requests[i].DeployedData, want)
		}
	}
}

func TestOnlyEqualPatternsCountAsDeployed(t *testing.T) {
	request := Request{DeployedData: "a\nb"}
	if !request.isDeployed([]string{"a", "b"}) {
		t.Error("the same patterns differ")
	}
	for _, patterns := range [][]string{nil, {"a"}, {"a", "c"}, {"a", "b", "c"}, {"a\nb"}} {
		if request.isDeployed(patterns) || (Request{}).isDeployed(patterns) {
			t.Errorf("%q count as deployed", patterns)
		}
	}
}
