package bytesize

import "testing"

func TestFormat(t *testing.T) {
	for bytes, want := range map[int64]string{
		0: "0 B", 1023: "1023 B", 10768: "10.5 KiB", 1<<20 - 1: "1 MiB", 512 << 20: "512 MiB", 4 << 30: "4 GiB", 1 << 52: "4096 TiB",
	} {
		if got := Format(bytes); got != want {
			t.Errorf("Format(%d) = %q, want %q", bytes, got, want)
		}
	}
}
