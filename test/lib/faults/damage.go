package faults

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
)

// Damage is a way in which a disk changes the content of a file.
type Damage string

// The ways in which files are damaged.
const (
	// Flip flips one bit.
	Flip Damage = "a flipped bit"
	// Zero replaces a block by zeros, as if it was never written.
	Zero Damage = "a block of zeros"
	// Cut removes the end of the file.
	Cut Damage = "a cut end"
	// Noise replaces a block by random bytes.
	Noise Damage = "a block of noise"
)

// Damages returns all of them.
func Damages() []Damage { return []Damage{Flip, Zero, Cut, Noise} }

// block is how many bytes of a file a disk damages at once.
const block = 512

// Spoil damages a file at a random place and says what it did. The content is
// always different afterwards. An empty file cannot be damaged.
func Spoil(path string, how Damage, random *rand.Rand) (string, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	if len(content) == 0 {
		return "", fmt.Errorf("%s is empty: it has nothing to damage", path)
	}
	spoilt, at := spoil(content, how, random)
	if bytes.Equal(spoilt, content) { // zeros were replaced by zeros
		how = Flip
		spoilt, at = spoil(content, how, random)
	}
	return fmt.Sprintf("%s at %d of %d", how, at, len(content)), os.WriteFile(path, spoilt, 0)
}

func spoil(content []byte, how Damage, random *rand.Rand) (spoilt []byte, at int) {
	at = random.IntN(len(content))
	if how == Cut {
		return content[:at], at
	}
	spoilt = bytes.Clone(content)
	if how == Flip {
		spoilt[at] ^= 1 << random.IntN(8)
		return spoilt, at
	}
	at -= at % block
	for i := at; i < min(at+block, len(spoilt)); i++ {
		spoilt[i] = 0
		if how == Noise {
			spoilt[i] = byte(random.IntN(256))
		}
	}
	return spoilt, at
}
