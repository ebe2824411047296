package connection

import (
	"slices"
	"testing"
)

func TestParseAddresses(t *testing.T) {
	tests := []struct {
		list string
		want []string
	}{
		{"127.0.0.1:7700", []string{"127.0.0.1:7700"}},
		{"a:1, b:2,,a:1", []string{"a:1", "b:2"}},
		{"node1", []string{"node1:7700"}},
		{":7710", []string{"127.0.0.1:7710"}},
		{"::1", []string{"[::1]:7700"}},
		{"[::1]", []string{"[::1]:7700"}},
		{"[::1]:1", []string{"[::1]:1"}},
		{"", nil},
		{" , ", nil},
		{"a:b:c", nil},
	}
	for _, test := range tests {
		got, err := ParseAddresses(test.list)
		if (err != nil) != (test.want == nil) || !slices.Equal(got, test.want) {
			t.Errorf("%q: %q, %v", test.list, got, err)
		}
	}
}
