package clockshift

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"slices"
)

// The addresses of what the patch adds. They are above any program's own segments, and below Go's heap.
const (
	pageSize      = 0x1000
	loaderAddress = 0x4000_0000
	pathAddress   = loaderAddress + 0x100
	offsetAddress = loaderAddress + 2*pageSize
)

// originalNow is the end of time.now in runtime/time_linux_amd64.s. It loads the wall clock into AX and DI, and the
// monotonic clock into CX and DX.
const originalNow = "\x48\x8b\x44\x24\x10" + // MOVQ 16(SP), AX
	"\x48\x8b\x7c\x24\x18" + // MOVQ 24(SP), DI
	"\x48\x8b\x0c\x24" + // MOVQ 0(SP), CX
	"\x48\x69\xc9\x00\xca\x9a\x3b" + // IMULQ $1000000000, CX
	"\x48\x8b\x54\x24\x08" // MOVQ 8(SP), DX

// shiftedNow does the same in fewer bytes, and adds the offset. It may pop, because time.now restores SP next.
func shiftedNow() []byte {
	code := "\x59\x5a\x58\x5f" + // POPQ CX, DX, AX, DI
		"\x48\x69\xc9\x00\xca\x9a\x3b" + // IMULQ $1000000000, CX
		"\x48\x03\x04\x25" + immediate(offsetAddress) // ADDQ offset, AX
	const nop = 0x90
	return append([]byte(code), bytes.Repeat([]byte{nop}, len(originalNow)-len(code))...)
}

// loader returns the code that maps the offset's file, and then starts the program. If that fails, the first reading of
// the clock crashes, so no test passes with a right clock by mistake.
func loader(entry uint64, offsetFile string) []byte {
	const systemCall = "\x0f\x05"
	code := "\xb8" + immediate(2) + // MOVL $SYS_open, AX
		"\xbf" + immediate(pathAddress) + // MOVL $path, DI
		"\x31\xf6" + // XORL SI, SI
		systemCall +
		"\x49\x89\xc0" + // MOVQ AX, R8
		"\xb8" + immediate(9) + // MOVL $SYS_mmap, AX
		"\xbf" + immediate(offsetAddress) + // MOVL $offset, DI
		"\xbe" + immediate(pageSize) + // MOVL $pageSize, SI
		"\xba" + immediate(1) + // MOVL $PROT_READ, DX
		"\x41\xba" + immediate(0x11) + // MOVL $(MAP_SHARED|MAP_FIXED), R10
		"\x45\x31\xc9" + // XORL R9, R9
		systemCall +
		"\xb8" + immediate(3) + // MOVL $SYS_close, AX
		"\x4c\x89\xc7" + // MOVQ R8, DI
		systemCall +
		"\xb8" + immediate(entry) + // MOVL $entry, AX
		"\xff\xe0" // JMP AX
	padding := make([]byte, pathAddress-loaderAddress-len(code))
	return slices.Concat([]byte(code), padding, []byte(offsetFile+"\x00"))
}

func immediate(value uint64) string {
	return string(binary.LittleEndian.AppendUint32(nil, uint32(value)))
}

// patch returns a program whose time.now adds the seconds in a file to the wall clock. It changes its argument.
func patch(program []byte, offsetFile string) ([]byte, error) {
	var header elf.Header64
	if _, err := binary.Decode(program, binary.LittleEndian, &header); err != nil {
		return nil, err
	}
	isSupported := bytes.HasPrefix(program, []byte(elf.ELFMAG)) && header.Machine == uint16(elf.EM_X86_64) && header.Type == uint16(elf.ET_EXEC)
	if !isSupported {
		return nil, errors.New("it is not a program for linux/amd64 with fixed addresses")
	}
	now := bytes.Index(program, []byte(originalNow))
	if now < 0 {
		return nil, errors.New("time.now has other instructions in this version of Go: update originalNow and shiftedNow")
	}
	copy(program[now:], shiftedNow())

	segments := make([]elf.Prog64, header.Phnum)
	if _, err := binary.Decode(program[header.Phoff:], binary.LittleEndian, segments); err != nil {
		return nil, err
	}
	// The table of segments cannot grow, so the loader takes the place of the note with the build id.
	note := slices.IndexFunc(segments, func(s elf.Prog64) bool { return s.Type == uint32(elf.PT_NOTE) })
	if note < 0 {
		return nil, errors.New("it has no segment to spare")
	}
	program = append(program, make([]byte, pageSize-len(program)%pageSize)...)
	code := loader(header.Entry, offsetFile)
	segments = append(slices.Delete(segments, note, note+1), elf.Prog64{
		Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Off: uint64(len(program)),
		Vaddr: loaderAddress, Paddr: loaderAddress, Filesz: uint64(len(code)), Memsz: uint64(len(code)), Align: pageSize,
	})
	header.Entry = loaderAddress
	_, headerErr := binary.Encode(program, binary.LittleEndian, header)
	_, segmentsErr := binary.Encode(program[header.Phoff:], binary.LittleEndian, segments)
	return append(program, code...), errors.Join(headerErr, segmentsErr)
}
