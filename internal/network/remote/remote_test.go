package remote

import "testing"

func TestHostAndClientOfAnAddress(t *testing.T) {
	for _, test := range []struct{ address, host, client string }{
		{"192.0.2.1:80", "192.0.2.1", "192.0.2.1"},
		{"192.0.2.2", "192.0.2.2", "192.0.2.2"},
		{"[::ffff:192.0.2.3]:80", "::ffff:192.0.2.3", "192.0.2.3"},
		{"[2001:db8:0:1:2:3:4:5]:80", "2001:db8:0:1:2:3:4:5", "2001:db8:0:1::"},
		{"[2001:db8::1%eth0]:1", "2001:db8::1%eth0", "2001:db8::"},
		{"2001:db8:0:2::9", "2001:db8:0:2::9", "2001:db8:0:2::"},
		{"@", "@", "@"},
	} {
		if got := Host(test.address); got != test.host {
			t.Errorf("Host(%q) = %q, want %q", test.address, got, test.host)
		}
		if got := Client(test.address); got != test.client {
			t.Errorf("Client(%q) = %q, want %q", test.address, got, test.client)
		}
	}
}
