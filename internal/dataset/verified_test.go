package dataset

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
)

func TestVerifiedFileIsRefusedOnceItChanges(t *testing.T) {
	var files verifiedFiles
	const sound = "name,lon,lat"
	hash := fmt.Sprintf("%x", sha256.Sum256([]byte(sound)))
	for i, content := range []string{"name,lat,lon", sound, sound, "name,lat,lon", "name,lat,lon", sound + "\n", "", sound} {
		size, err := files.verify(strings.NewReader(content), hash)
		if isAccepted := err == nil && size == int64(len(content)); isAccepted != (content == sound) {
			t.Errorf("step %d: %q gives %d, %v", i, content, size, err)
		}
	}
}
