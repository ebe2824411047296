package admission

import "testing"

func TestClientOfAnAddress(t *testing.T) {
	for address, want := range map[string]string{
		"192.0.2.1:80": "192.0.2.1", "192.0.2.2": "192.0.2.2", "[::ffff:192.0.2.3]:80": "192.0.2.3",
		"[2001:db8:0:1:2:3:4:5]:80": "2001:db8:0:1::", "2001:db8:0:2::9": "2001:db8:0:2::", "@": "@",
	} {
		if got := Client(WithClient(t.Context(), address)); got != want {
			t.Errorf("%s is the client %s, want %s", address, got, want)
		}
	}
}
