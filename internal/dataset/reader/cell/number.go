package cell

import (
	"bytes"
	"math"
	"strconv"
)

// Form says how a number is written. It is 0 for a text that is no number.
type Form uint8

// The bits of a Form.
const (
	Valid   Form = 1 << iota
	Whole        // its value is an integer of 64 bits
	Decimal      // it has a decimal mark or an exponent
	Grouped      // its thousands are separated
	Code         // as a number it would lose something, as 01061, +4930123 and 12E3 would
)

func isDigit(c byte) bool { return c-'0' < 10 }

func countDigits(text []byte) int {
	n := 0
	for n < len(text) && isDigit(text[n]) {
		n++
	}
	return n
}

// AppendNumber adds a trimmed text as a JSON number, without needless zeros. mark is the decimal mark, '.' or ','; the other
// one may separate thousands. If the text is no number, out is returned as it was.
func AppendNumber(out, text []byte, mark byte) ([]byte, Form) {
	begin := len(out)
	out, form, hasExponent := appendDigits(out, text, mark)
	if hasExponent || len(out)-begin > exactLength {
		return round(out, begin, form)
	}
	return out, form
}

// exactLength is the length up to which a number is written as it is.
const exactLength = 17

// AppendDecimal is Append for the type number, but keeps the digits that a float64 lacks.
func AppendDecimal(out, text []byte, mark byte) ([]byte, bool) {
	begin := len(out)
	out, fits := Append(out, "number", text, mark)
	if !fits || len(text) < exactLength {
		return out, fits
	}
	exact, form, _ := appendDigits(nil, bytes.TrimSpace(text), mark)
	if form == 0 || len(exact) <= exactLength {
		return out, true
	}
	return append(out[:begin], exact...), true
}

// appendDigits is AppendNumber without rounding.
func appendDigits(out, text []byte, mark byte) (_ []byte, _ Form, hasExponent bool) {
	begin := len(out)
	form := Valid | Whole
	plus := false
	switch {
	case len(text) == 0:
		return out, 0, false
	case text[0] == '-':
		out = append(out, '-')
		text = text[1:]
	case text[0] == '+':
		plus = true
		text = text[1:]
	case text[0] == "−"[0] && bytes.HasPrefix(text, []byte("−")):
		out = append(out, '-')
		text = text[len("−"):]
	}
	count := countDigits(text)
	whole := text[:count]
	text = text[count:]
	for len(whole) > 1 && whole[0] == '0' {
		whole = whole[1:]
		form |= Code
	}
	out = append(out, whole...)
	if count == 0 {
		out = append(out, '0')
	} else if count <= 3 && form&Code == 0 && whole[0] != '0' {
		for n := separator(text, mark); n > 0 && countDigits(text[n:]) == 3; n = separator(text, mark) {
			out = append(out, text[n:n+3]...)
			text = text[n+3:]
			form |= Grouped
		}
	}
	if len(text) > 0 && text[0] == mark {
		n := countDigits(text[1:])
		if fraction := bytes.TrimRight(text[1:1+n], "0"); len(fraction) > 0 {
			out = append(append(out, '.'), fraction...)
			form &^= Whole
		}
		text = text[1+n:]
		count += n
		form |= Decimal
	}
	if count == 0 || (len(text) > 0 && !isExponent(text)) {
		return out[:begin], 0, false
	}
	if form&Decimal == 0 && (plus || (len(text) > 0 && isDigit(text[1]))) {
		form |= Code
	}
	if len(text) > 0 {
		return append(out, text...), form&^Whole | Decimal, true
	}
	return out, form, false
}

// separator returns the length of the separator of thousands with which a text begins, or 0.
func separator(text []byte, mark byte) int {
	if len(text) < 4 || text[0] == mark {
		return 0
	}
	for _, sign := range [...]string{",", ".", " ", "'", "’", "\u00a0", "\u202f"} {
		if string(text[:len(sign)]) == sign {
			return len(sign)
		}
	}
	return 0
}

func isExponent(text []byte) bool {
	if len(text) < 2 || text[0]|0x20 != 'e' {
		return false
	}
	text = text[1:]
	if text[0] == '+' || text[0] == '-' {
		text = text[1:]
	}
	return len(text) > 0 && countDigits(text) == len(text)
}

// round replaces the number at out[begin:] by the shortest text for its value in 64 bits. Programs that write a fixed number
// of decimals turn 1234.5678 into 1234.567800000000034.
func round(out []byte, begin int, form Form) ([]byte, Form) {
	if form&Whole != 0 {
		if _, err := strconv.ParseInt(string(out[begin:]), 10, 64); err == nil {
			return out, form
		}
	}
	value, err := strconv.ParseFloat(string(out[begin:]), 64)
	if err != nil {
		return out[:begin], 0
	}
	form &^= Whole
	if value == math.Trunc(value) && math.Abs(value) <= 1<<53 {
		form |= Whole
	}
	if form&Decimal == 0 {
		form |= Code
	}
	return AppendFloat(out[:begin], value), form
}

// AppendFloat adds a finite number as encoding/json would.
func AppendFloat(out []byte, v float64) []byte {
	if magnitude := math.Abs(v); magnitude != 0 && (magnitude < 1e-6 || magnitude >= 1e21) {
		return strconv.AppendFloat(out, v, 'e', -1, 64)
	}
	return strconv.AppendFloat(out, v, 'f', -1, 64)
}
