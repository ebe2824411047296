package sharedsettings

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The Raft state stores hashes of encoded settings, to detect whether a node's settings file was edited. A new release of
// the protobuf library may encode a message differently, so this test pins the bytes: the fields must be encoded in the
// order of their numbers.
func TestEncodingOfSettingsIsPinned(t *testing.T) {
	value := &pb.SettingsValue{
		Environments:   []*pb.EnvironmentValue{{Name: "b", Branch: "main", Policy: &pb.PolicyValue{}}, {Name: "a"}},
		PollIntervalMs: 300,
		RepositoryUrl:  "url",
	}
	const want = "\x0a\x03url" + "\x12\x0b\x0a\x01b\x12\x04main\x1a\x00" + "\x12\x03\x0a\x01a" + "\x18\xac\x02"
	if got := encode(value); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
