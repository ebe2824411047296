package quantity

import "testing"

func TestFormats(t *testing.T) {
	for _, test := range [][2]string{
		{Number(999), "999"}, {Number(3_000_120), "3,000,120"}, {Number(-100), "-100"},
		{Distance(0.4), "under 1 m"}, {Distance(3.4), "3 m"}, {Distance(234), "230 m"}, {Distance(9940), "9,900 m"}, {Distance(8_412_000), "8,400 km"},
	} {
		if test[0] != test[1] {
			t.Errorf("got %q, want %q", test[0], test[1])
		}
	}
}

func TestBytes(t *testing.T) {
	for bytes, want := range map[int64]string{
		0: "0 B", 1023: "1023 B", 10768: "10.5 KiB", 1<<20 - 1: "1 MiB", 512 << 20: "512 MiB", 4 << 30: "4 GiB", 1 << 52: "4096 TiB",
	} {
		if got := Bytes(bytes); got != want {
			t.Errorf("Bytes(%d) = %q, want %q", bytes, got, want)
		}
	}
}
