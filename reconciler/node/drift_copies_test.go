package node

import "testing"

func TestOnlyACopyThatAMajorityContradictsHasDrifted(t *testing.T) {
	for name, test := range map[string]struct {
		peers []string
		want  string
	}{
		"edited here":         {[]string{"old", "old"}, "roads.gpkg differs from the file on b, c"},
		"edited elsewhere":    {[]string{"mine", "other"}, ""},
		"made on each node":   {[]string{"x", "y"}, ""},
		"nobody answers":      {[]string{"", ""}, ""},
		"half is no majority": {[]string{"old", "old", ""}, ""},
	} {
		peers := map[string]map[string]string{}
		for i, hash := range test.peers {
			peers["bcd"[i:i+1]] = map[string]string{"roads.gpkg": hash, "rivers.gpkg": "same"}
		}
		got := ""
		for _, d := range outvoted(map[string]string{"roads.gpkg": "mine", "rivers.gpkg": "same"}, peers) {
			got += d.Message
		}
		if got != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}
