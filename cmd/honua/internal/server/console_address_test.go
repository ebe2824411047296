package server

import "testing"

func TestConsoleAddress(t *testing.T) {
	for listen, want := range map[string]string{
		":5080": "node1:5080", "10.0.0.1:5080": "node1:5080",
		"127.0.0.1:5080": "127.0.0.1:5080", "[::1]:5080": "[::1]:5080", "localhost:5080": "localhost:5080",
	} {
		if got := consoleAddress("node1:5000", listen); got != want {
			t.Errorf("%s: got %s, want %s", listen, got, want)
		}
	}
}
